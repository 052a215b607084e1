package io.replog.node.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.AppendRequest;
import io.replog.core.Refusal;
import io.replog.core.WriteConcern;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

class AppendQueueLimitTest {
  private static final int MIB = 1 << 20;

  private final AppendQueueLimit appendQueue = new AppendQueueLimit(0);

  private static AppendRequest of(List<byte[]> messages) {
    return new AppendRequest(messages, new WriteConcern.All(), true, null, null, null);
  }

  private static AppendRequest ofSize(int bytes) {
    return of(List.of(new byte[bytes]));
  }

  @Test
  void refusesAppendsAboveTheMaximumNumber() {
    for (int i = 0; i < AppendQueueLimit.MAX_APPENDS; i++) {
      assertThat(appendQueue.refusalIfFull(null)).isNull();
      assertThat(appendQueue.enter(ofSize(100))).isNull();
    }
    Refusal.Overloaded refusal = new Refusal.Overloaded(AppendQueueLimit.MAX_APPENDS);
    assertThat(appendQueue.refusalIfFull(null)).isEqualTo(refusal);
    assertThat(appendQueue.enter(ofSize(100))).isEqualTo(refusal);

    appendQueue.leave(ofSize(100));

    assertThat(appendQueue.refusalIfFull(null)).isNull();
    assertThat(appendQueue.enter(ofSize(100))).isNull();
  }

  @Test
  void aTokenLeavesPlacesForOtherTokens() {
    AppendRequest greedy = ofSize(100).ofToken("greedy");
    for (int i = 0; i < AppendQueueLimit.MAX_APPENDS * 3 / 4; i++) {
      assertThat(appendQueue.enter(greedy)).isNull();
    }
    assertThat(appendQueue.enter(greedy)).isInstanceOf(Refusal.Overloaded.class);
    appendQueue.leave(greedy);
    assertThat(appendQueue.enter(greedy)).isNull();

    assertThat(appendQueue.refusalIfFull("greedy")).isNotNull();
    assertThat(appendQueue.refusalIfFull("web")).isNull();
    assertThat(appendQueue.enter(ofSize(100).ofToken("web"))).isNull();
  }

  @Test
  void limitsTheMemoryOfLongAppendsAndStillAcceptsShortOnes() {
    Refusal.AppendQueueFull refusal = new Refusal.AppendQueueFull(12 * MIB);
    for (int i = 0; i < 11; i++) {
      assertThat(appendQueue.enter(ofSize(MIB))).isNull();
    }
    assertThat(appendQueue.enter(ofSize(MIB))).isEqualTo(refusal);
    assertThat(appendQueue.enter(ofSize(100))).isNull();

    appendQueue.leave(ofSize(MIB));

    assertThat(appendQueue.enter(ofSize(MIB))).isNull();
    assertThat(appendQueue.enter(ofSize(MIB))).isEqualTo(refusal);
  }

  @Test
  void countsTheMemoryOfEmptyMessages() {
    AppendRequest batch = of(Collections.nCopies(100_000, new byte[0]));
    for (int i = 0; i < 3; i++) {
      assertThat(appendQueue.enter(batch)).isNull();
    }
    assertThat(appendQueue.enter(batch)).isInstanceOf(Refusal.AppendQueueFull.class);
  }

  @Test
  void acceptsTheLongestAppendWithTheSmallestHeap() {
    assertThat(appendQueue.enter(of(Collections.nCopies(8, new byte[MIB])))).isNull();
  }
}
