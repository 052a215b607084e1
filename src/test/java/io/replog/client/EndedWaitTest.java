package io.replog.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An interrupt and {@link ReplogClient#close} end a call to a silent node, and its connection. */
@Timeout(120)
class EndedWaitTest {
  private static final Duration NEVER = Duration.ofHours(1);

  @ParameterizedTest
  @CsvSource({
    "interrupt, write, head",
    "interrupt, write, body",
    "interrupt, read, head",
    "interrupt, read, body",
    "close, write, head",
    "close, write, body",
    "close, read, head",
    "close, read, body"
  })
  void aWaitEndsAndLeavesNoSocket(String end, String kind, String missing) throws Exception {
    try (ServerSocket node = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        ReplogClient client =
            new ReplogClient(
                URI.create("http://127.0.0.1:" + node.getLocalPort()),
                new Limits(NEVER, NEVER, NEVER, 4))) {
      var call =
          new FutureTask<>(
              () -> catchThrowableOfType(ClientException.class, () -> call(kind, client)));
      Thread thread = Thread.ofPlatform().daemon().start(call);
      try (Socket socket = node.accept()) {
        RawRequest.read(socket.getInputStream());
        if (missing.equals("body")) {
          String head = "HTTP/1.1 201 Created\r\nContent-Length: 9\r\n\r\n{";
          socket.getOutputStream().write(head.getBytes(UTF_8));
        }
        Runnable ending = end.equals("close") ? client::close : thread::interrupt;
        ending.run();

        assertThat(call.get().isOutcomeUnknown()).isEqualTo(kind.equals("write"));
        assertThat(isClosedByClient(socket)).isTrue();
      }
    }
  }

  private static void call(String kind, ReplogClient client) throws ClientException {
    if (kind.equals("write")) {
      client.append(Append.of("a").withKey("k"));
    } else {
      client.stream("a").follow("-1", _ -> true);
    }
  }

  private static boolean isClosedByClient(Socket socket) throws IOException {
    socket.setSoTimeout(100_000);
    try {
      return socket.getInputStream().read() < 0;
    } catch (SocketException reset) {
      return true;
    }
  }
}
