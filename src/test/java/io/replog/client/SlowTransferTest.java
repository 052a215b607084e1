package io.replog.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A transfer that makes progress may take longer than the client's timeouts. */
@Tag("slow")
@Timeout(120)
class SlowTransferTest {
  private static final Duration LIMIT = Duration.ofSeconds(3);

  @Test
  void aPageThatTricklesArrivesInOneAttempt() throws Exception {
    try (ServerSocket node = listen();
        ReplogClient client = clientOf(node)) {
      var page =
          new FutureTask<>(
              () -> client.stream("s", new Failover(Duration.ZERO, List.of())).pageAt("-1"));
      Thread.startVirtualThread(page);
      try (Socket socket = node.accept()) {
        RawRequest.read(socket.getInputStream());
        write(socket, "HTTP/1.1 200 OK\r\nStream-Next-Offset: 1\r\nContent-Length: 40\r\n\r\n");
        for (int i = 0; i < 40; i++) {
          Thread.sleep(LIMIT.dividedBy(30));
          write(socket, "x");
        }
        assertThat(page.get().text()).hasSize(40);
      }
    }
  }

  @Test
  void aLongUploadGetsMoreTimeOnlyAtANodeThatAnswers() throws Exception {
    Append append = Append.of("x".repeat(1 << 20)).withTimeout(Duration.ofMillis(100));
    try (StubNode node = new StubNode();
        var client =
            new ReplogClient(
                node.url(),
                new Limits(Duration.ofMinutes(1), Duration.ofMinutes(1), Duration.ZERO, 1))) {
      var late = new CompletableFuture<Boolean>().completeOnTimeout(true, 2, TimeUnit.SECONDS);
      node.answersTo("/health/liveness", 200, "application/json", "{}");
      node.answersOnce(late, 201, "application/json", "{\"sequence\":1}");
      assertThat(client.append(append).lastSequence()).isOne();
    }
    try (ServerSocket silent = listen();
        ReplogClient client = clientOf(silent)) {
      assertThatThrownBy(() -> client.append(append))
          .isInstanceOf(LostAnswerException.class)
          .hasRootCauseMessage("the node is silent");
    }
  }

  @Test
  void aLateHeadEndsTheRequestAndClosesItsConnection() throws Exception {
    try (ServerSocket silent = listen();
        ReplogClient client = clientOf(silent)) {
      assertThatThrownBy(client::cluster)
          .isInstanceOf(LostAnswerException.class)
          .hasMessageContaining("no response before the timeout");
      try (Socket socket = silent.accept()) {
        assertThat(socket.getInputStream().readAllBytes()).asString().startsWith("GET /cluster");
      }
    }
  }

  private static ServerSocket listen() throws Exception {
    return new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
  }

  private static ReplogClient clientOf(ServerSocket node) {
    return new ReplogClient(
        URI.create("http://127.0.0.1:" + node.getLocalPort()),
        new Limits(Duration.ofMinutes(1), LIMIT, Duration.ZERO, 1));
  }

  private static void write(Socket socket, String text) throws Exception {
    socket.getOutputStream().write(text.getBytes(UTF_8));
  }
}
