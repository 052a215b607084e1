package io.replog.http.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class UnfinishedInputLimitTest {
  private final UnfinishedInputLimit limit = new UnfinishedInputLimit(16_000);

  private EmbeddedChannel begin(int bytes) {
    EmbeddedChannel channel = new EmbeddedChannel();
    limit.charge(channel, bytes);
    return channel;
  }

  @Test
  void theLargestUnfinishedHandshakeMakesRoom() {
    EmbeddedChannel finished = begin(15_500);
    limit.release(finished);
    var all = List.of(finished, begin(600), begin(15_000), begin(600));

    all.forEach(EmbeddedChannel::runPendingTasks);

    assertThat(all).extracting(EmbeddedChannel::isOpen).containsExactly(true, true, false, true);
  }

  @Test
  void stalledHandshakesMakeRoomForALargerNewOne() {
    List<EmbeddedChannel> stalled = Stream.generate(() -> begin(500)).limit(32).toList();
    var observed = List.of(stalled.getFirst(), begin(1200));

    observed.forEach(EmbeddedChannel::runPendingTasks);

    assertThat(observed).extracting(EmbeddedChannel::isOpen).containsExactly(false, true);
  }
}
