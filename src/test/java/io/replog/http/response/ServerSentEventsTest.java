package io.replog.http.response;

import static io.replog.http.response.ChunkSource.LONG_READ;
import static io.replog.http.response.ChunkSource.NOTHING_YET;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ServerSentEventsTest {
  private final EmbeddedChannel channel = new EmbeddedChannel();

  @Test
  void noHeartbeatInterruptsAnEventThatWaitsForALongRead() throws IOException {
    var stream =
        open("data: first".getBytes(UTF_8), LONG_READ, " half\n\n".getBytes(UTF_8), NOTHING_YET);

    assertThat(afterHeartbeatInterval(stream)).asString(UTF_8).isEqualTo("data: first");
    assertThat(afterHeartbeatInterval(stream)).isSameAs(LONG_READ);
    assertThat(afterHeartbeatInterval(stream)).asString(UTF_8).isEqualTo(" half\n\n");
    assertThat(afterHeartbeatInterval(stream)).asString(UTF_8).isEqualTo(":\n\n");
  }

  private ServerSentEvents open(byte[]... chunks) throws IOException {
    var connection = new ClientConnection(channel);
    var stream =
        new ServerSentEvents(
            List.of(chunks).iterator()::next, connection, new OpenResponses(), () -> {});
    stream.opened(new ChunkPublisher(stream, connection, Runnable::run));
    assertThat(stream.next()).asString(UTF_8).isEqualTo(": ok\n\n");
    return stream;
  }

  private byte @Nullable [] afterHeartbeatInterval(ServerSentEvents stream) throws IOException {
    channel.advanceTimeBy(10, TimeUnit.SECONDS);
    channel.runScheduledPendingTasks();
    return stream.next();
  }
}
