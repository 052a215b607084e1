package io.replog.core;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class FrameCheckerTest {
  private static final Hash ORIGIN = HashChain.origin(new UUID(1, 2));

  private final HashChain chain = new HashChain();
  private final FrameChecker checker = new FrameChecker(0, ORIGIN);

  private Frame frame(Hash previous, long sequence, long epoch, long timestamp, String... texts) {
    List<byte[]> payloads = List.of(texts).stream().map(text -> text.getBytes(UTF_8)).toList();
    return FrameCodec.encode(chain, previous, sequence, epoch, timestamp, null, payloads);
  }

  private void assertRejected(Frame frame, String why) {
    long sequence = checker.sequence();
    Hash hash = checker.hash();
    assertThatThrownBy(() -> checker.check(frame))
        .isInstanceOf(DamagedFrameException.class)
        .hasMessageContaining(why);
    assertThat(checker.sequence()).isEqualTo(sequence);
    assertThat(checker.hash()).isEqualTo(hash);
  }

  @Test
  void acceptsFramesThatContinueTheLog() throws DamagedFrameException {
    Frame one = frame(ORIGIN, 1, 1, 100, "a", "b");
    Frame two = frame(one.last().hash(), 3, 1, 100, "c");
    Frame three = frame(two.last().hash(), 4, 2, 200, "d");
    checker.all(one.bytes());
    checker.check(two);
    checker.check(three);
    assertThat(checker.sequence()).isEqualTo(4);
    assertThat(checker.hash()).isEqualTo(three.last().hash());
  }

  @Test
  void rejectsAGapADuplicateAndABrokenHashChain() throws DamagedFrameException {
    Frame one = frame(ORIGIN, 1, 1, 100, "a");
    assertRejected(frame(ORIGIN, 2, 1, 100, "b"), "sequence 2 instead of 1");
    checker.check(one);
    assertRejected(one, "sequence 1 instead of 2");
    assertRejected(frame(ORIGIN, 2, 1, 100, "b"), "hash of entry 2");
  }

  @Test
  void rejectsDecreasingEpochsAndTimestamps() throws DamagedFrameException {
    Frame one = frame(ORIGIN, 1, 5, 100, "a");
    checker.check(one);
    assertRejected(frame(one.last().hash(), 2, 4, 100, "b"), "epoch 4");
    assertRejected(frame(one.last().hash(), 2, 5, 99, "b"), "timestamp 99");
  }
}
