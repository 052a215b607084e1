package io.replog.client;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.ThrowingConsumer;

@Timeout(60)
class HostileServerTest {
  @Tag("slow")
  @Test
  void aBodyThatNeverEndsTimesOut() throws IOException {
    assertTimesOut(ReplogClient::cluster);
  }

  @Tag("slow")
  @Test
  void aListThatStallsTimesOut() throws IOException {
    assertTimesOut(client -> client.read(new Read(1, null, null), entry -> {}));
  }

  private static void assertTimesOut(ThrowingConsumer<ReplogClient> request) throws IOException {
    var limits = new Limits(Duration.ofSeconds(20), Duration.ofSeconds(3), Duration.ZERO, 1);
    try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        var client =
            new ReplogClient(
                URI.create("http://localhost:" + server.getLocalPort()),
                limits,
                Credentials.NONE)) {
      var asked =
          CompletableFuture.runAsync(
              () ->
                  assertThatThrownBy(() -> request.accept(client))
                      .hasMessageContaining("no complete response"),
              Thread.ofVirtual()::start);
      try (Socket socket = server.accept()) {
        var _ = socket.getInputStream().read();
        socket
            .getOutputStream()
            .write(
                "HTTP/1.1 200 OK\r\nContent-Type: application/x-ndjson\r\nContent-Length: 9\r\n\r\n{"
                    .getBytes(US_ASCII));
        asked.join();
      }
    }
  }

  @Test
  void anEventOfManyLinesHasALimit() throws ClientException {
    try (StubNode node = new StubNode();
        var transport = new Transport(node.url(), Limits.DEFAULT, Credentials.NONE)) {
      node.answers(200, "text/event-stream", ("data:" + "a".repeat(1 << 20) + "\n").repeat(8));
      try (var events = new RecordStream(transport, transport.send(Request.of("GET", "/"), null))) {
        assertThatThrownBy(events::nextEvent).hasMessageContaining("longer than 7 MiB");
      }
    }
  }
}
