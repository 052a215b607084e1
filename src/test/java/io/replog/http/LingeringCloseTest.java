package io.replog.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.netty.channel.socket.SocketChannel;
import io.replog.config.HttpLimits;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/**
 * The kernel has taken the whole response, and the client has not read it, when the node closes.
 */
class LingeringCloseTest {
  private static final Duration NEVER = Duration.ofHours(1);
  private static final String MESSAGE = "m".repeat(20_000);

  @Test
  void aClientThatReadsLateGetsTheWholeResponse() throws IOException {
    try (Api api = start(NEVER)) {
      try (Socket client = request(api)) {
        await().until(((SocketChannel) api.newestConnection())::isOutputShutdown);
        assertThat(api.newestConnection().isOpen()).as("it counts toward the limits").isTrue();

        assertThat(client.getInputStream().readAllBytes()).asString(US_ASCII).contains(MESSAGE);
      }
      await().until(() -> !api.newestConnection().isOpen());
    }
  }

  @Test
  void theNodeDiscardsTheResponseOfAClientThatDoesNotRead() throws IOException {
    try (Api api = start(Duration.ofSeconds(1));
        Socket client = request(api)) {
      await().until(() -> !api.newestConnection().isOpen());

      assertThatThrownBy(client.getInputStream()::readAllBytes).isInstanceOf(SocketException.class);
    }
  }

  private static Api start(Duration slowReaderTimeout) {
    return Api.limited(new HttpLimits(10, 10, NEVER, NEVER, slowReaderTimeout));
  }

  private static Socket request(Api api) throws IOException {
    api.node.append(MESSAGE);
    Socket client = new Socket();
    client.setReceiveBufferSize(2048);
    client.setSoTimeout(30_000);
    client.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), api.port()));
    String request = "GET /messages HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";
    client.getOutputStream().write(request.getBytes(US_ASCII));
    assertThat(client.getInputStream().read()).isEqualTo('H');
    return client;
  }
}
