package io.replog.http.follow;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import io.replog.node.api.Node.Watermarks;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class FanOutTest {
  private static final int MANY = FanOut.SMALL_ROUND_TASKS + 1;

  private final EmbeddedChannel channel = new EmbeddedChannel();
  private Watermarks log = new Watermarks(2, 1); // an append waits
  private final FanOut fanOut = new FanOut(channel.eventLoop(), () -> log);
  private final List<Integer> served = new ArrayList<>();

  @BeforeEach
  void stopTheClock() {
    channel.freezeTime();
  }

  @Test
  void fewStreamsNeedNoPauseAndOtherWorkRunsAfterASlice() {
    queue(FanOut.SMALL_ROUND_TASKS);
    channel.eventLoop().execute(() -> served.add(-1));
    channel.runPendingTasks();

    assertThat(served).hasSize(FanOut.SMALL_ROUND_TASKS + 1);
    assertThat(served.indexOf(-1)).isEqualTo(FanOut.SLICE_TASKS);
  }

  @Test
  void manyStreamsAreServedInOrderAfterAPause() {
    queue(MANY);
    channel.runPendingTasks();
    assertThat(served).isEmpty();

    channel.advanceTimeBy(50, TimeUnit.MILLISECONDS);
    channel.runPendingTasks();
    assertThat(served).hasSize(MANY).isSorted();
  }

  @Test
  void aBacklogSkipsThePause() {
    fanOut.hurry();
    queue(MANY);
    channel.runPendingTasks();

    assertThat(served).hasSize(MANY);
  }

  @Test
  void withoutWaitingAppendsOnlyARoundThatHasMetOneCausesAPause() {
    log = new Watermarks(2, 2);
    queue(MANY);
    channel.runPendingTasks();
    log = new Watermarks(3, 3);
    queue(MANY);
    fanOut.execute(() -> log = new Watermarks(4, 4));
    channel.runPendingTasks();
    assertThat(served).hasSize(2 * MANY);

    queue(MANY);
    channel.runPendingTasks();
    assertThat(served).hasSize(2 * MANY);
    channel.advanceTimeBy(50, TimeUnit.MILLISECONDS);
    channel.runPendingTasks();
    assertThat(served).hasSize(3 * MANY);
  }

  private void queue(int streams) {
    IntStream.range(0, streams).forEach(stream -> fanOut.execute(() -> served.add(stream)));
  }
}
