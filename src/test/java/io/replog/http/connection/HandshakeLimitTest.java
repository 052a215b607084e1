package io.replog.http.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import java.util.List;
import org.junit.jupiter.api.Test;

class HandshakeLimitTest {
  private final HandshakeLimit limit = new HandshakeLimit(16_000);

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
}
