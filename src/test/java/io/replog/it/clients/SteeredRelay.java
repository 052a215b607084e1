package io.replog.it.clients;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.replog.client.RawRequest;
import io.replog.it.harness.TestNode;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;

/** An HTTP proxy for one {@link ClientProgram}, whose steps say what happens to the requests. */
final class SteeredRelay implements AutoCloseable {
  private static final String NO_MASTER =
      "{\"type\":\"urn:replog:problem:not-active\",\"title\":\"No master\",\"status\":503}";

  private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  private final AtomicInteger reads = new AtomicInteger();
  private final AtomicInteger generation = new AtomicInteger();
  private final AtomicBoolean losesResponse = new AtomicBoolean();
  private final AtomicReference<Runnable> afterRead = new AtomicReference<>(() -> {});
  private volatile Duration delay = Duration.ZERO;
  private volatile boolean isStopped;
  private volatile int target;

  SteeredRelay(TestNode node) throws IOException {
    target = node.port();
    Thread.startVirtualThread(
        () -> {
          try {
            while (true) {
              Socket client = listener.accept();
              Thread.startVirtualThread(() -> serve(client));
            }
          } catch (IOException _) {
            // the test has closed the relay
          }
        });
  }

  URI url() {
    return TestNode.url(listener.getLocalPort());
  }

  int reads() {
    return reads.get();
  }

  void leadTo(TestNode node) {
    target = node.port();
  }

  /** Answers like a cluster without a master. */
  void stop() {
    isStopped = true;
  }

  void delayRequests(Duration time) {
    delay = time;
  }

  void loseNextResponse() {
    losesResponse.set(true);
  }

  /** Renames all producers from now on, so that the stream knows none of them. */
  void forgetProducers() {
    generation.incrementAndGet();
  }

  /** Runs an action before the client gets the response to its next read. */
  void afterNextRead(Runnable action) {
    afterRead.set(action);
  }

  private void serve(Socket client) {
    try (client) {
      RawRequest request = RawRequest.read(new BufferedInputStream(client.getInputStream()));
      Thread.sleep(delay);
      String response = isStopped ? refusal() : forward(request);
      if (request.head().startsWith("GET /v1/stream/")) {
        reads.incrementAndGet();
        afterRead.getAndSet(() -> {}).run();
      }
      if (!request.head().startsWith("POST") || !losesResponse.getAndSet(false)) {
        client.getOutputStream().write(response.getBytes(ISO_8859_1));
      }
    } catch (IOException | InterruptedException _) {
      // the client sees a lost response
    }
  }

  /** Over HTTP/1.0, the response has a length, and ends with the connection. */
  private String forward(RawRequest request) throws IOException {
    String head =
        request
            .head()
            .replaceFirst(" HTTP/1.1\r", " HTTP/1.0\r")
            .replaceFirst("(?i)\nproducer-id: *", "$0" + generation.get() + "-")
            // a receipt ends with the producer's id
            .replaceFirst("replog-receipt=[^& ]*", generation.get() == 0 ? "$0" : "$0AAAA");
    try (Socket node = new Socket(listener.getInetAddress(), target)) {
      node.getOutputStream().write((head + request.body()).getBytes(ISO_8859_1));
      return new String(node.getInputStream().readAllBytes(), ISO_8859_1)
          .replaceFirst("^HTTP/1.0(.*)", "HTTP/1.1$1\r\nConnection: close");
    }
  }

  private static String refusal() {
    return "HTTP/1.1 503 Unavailable\r\nContent-Type: application/problem+json\r\n"
        + ("Content-Length: " + NO_MASTER.length() + "\r\nConnection: close\r\n\r\n" + NO_MASTER);
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
