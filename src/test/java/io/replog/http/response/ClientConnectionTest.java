package io.replog.http.response;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import java.nio.channels.ClosedChannelException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ClientConnectionTest {
  private final EmbeddedChannel channel = new EmbeddedChannel();
  private final ClientConnection connection = new ClientConnection(channel);
  private final List<Runnable> queued = new ArrayList<>();

  /** The framework would otherwise keep the request's buffers for ever. */
  @Test
  void skippedWorkStillCompletesItsResult() {
    List<String> done = new ArrayList<>();
    var result = connection.supply(queued::add, () -> done.add("work"));

    var _ = channel.close();
    queued.forEach(Runnable::run);

    assertThat(result.exceptionNow()).isInstanceOf(ClosedChannelException.class);
    assertThat(done).isEmpty();
  }

  /** The result may hold memory that only its receiver releases. */
  @Test
  void workThatHasBegunDeliversItsResult() {
    var result = connection.supply(queued::add, () -> channel.close().isDone());

    queued.forEach(Runnable::run);

    assertThat(result).isCompletedWithValue(true);
  }
}
