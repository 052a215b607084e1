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
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Predicate;

/** An HTTP proxy whose test says what happens to the requests. */
final class SteeredRelay implements AutoCloseable {
  private static final String NO_MASTER =
      "{\"type\":\"urn:replog:problem:not-active\",\"title\":\"No master\",\"status\":503}";

  private static final String TIMEOUT =
      "HTTP/1.1 504 Timeout\r\nContent-Length: 0\r\nConnection: close\r\n\r\n";
  private static final String NOT_FOUND =
      "HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\nConnection: close\r\n\r\n";
  private static final Duration SLOW = Duration.ofMillis(150);

  /** What happens to a request. */
  enum Fate {
    PASS,
    PASS_SLOWLY,
    LOSE_REQUEST,
    /** Closes the connection, and forwards the request after a later one. */
    FORWARD_LATE,
    LOSE_RESPONSE,
    CUT_RESPONSE,
    /** Forwards the request, and answers with a proxy's 504. */
    TIME_OUT
  }

  private final ServerSocket listener = new ServerSocket(0, 500, InetAddress.getLoopbackAddress());
  private final Queue<RawRequest> late = new ConcurrentLinkedQueue<>();
  private final AtomicInteger reads = new AtomicInteger();
  private final AtomicInteger generation = new AtomicInteger();
  private final AtomicBoolean losesResponse = new AtomicBoolean();
  private final AtomicReference<Runnable> afterRead = new AtomicReference<>(() -> {});
  private volatile Function<RawRequest, Fate> fates = _ -> Fate.PASS;
  private volatile Duration delay = Duration.ZERO;
  private volatile Predicate<String> isDropped = _ -> false;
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

  /** Answers 404 to each request that begins with this method and path. */
  void dropRoute(String route) {
    isDropped = head -> head.startsWith(route);
  }

  void delayRequests(Duration time) {
    delay = time;
  }

  void loseNextResponse() {
    losesResponse.set(true);
  }

  /** Lets a function choose the fate of each request. Many threads call it at once. */
  void steer(Function<RawRequest, Fate> choice) {
    fates = choice;
  }

  /** Returns when no request with the fate {@link Fate#FORWARD_LATE} is left or under way. */
  synchronized void forwardLateRequests() {
    for (RawRequest request = late.poll(); request != null; request = late.poll()) {
      try {
        forward(request);
      } catch (IOException _) {
        // the node is down, so the request is lost
      }
    }
  }

  /** Renames the producer of each plain request from now on, so that no stream knows it. */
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
      Fate fate = fates.apply(request);
      Thread.sleep(fate == Fate.PASS_SLOWLY ? SLOW : delay);
      if (fate == Fate.FORWARD_LATE) {
        late.add(request);
      }
      if (fate == Fate.FORWARD_LATE || fate == Fate.LOSE_REQUEST) {
        return;
      }
      String response = isStopped ? refusal() : forward(request);
      if (request.head().startsWith("GET /v1/stream/")) {
        reads.incrementAndGet();
        afterRead.getAndSet(() -> {}).run();
      }
      if (!request.head().startsWith("POST") || !losesResponse.getAndSet(false)) {
        client.getOutputStream().write(deliveredPart(response, fate).getBytes(ISO_8859_1));
      }
    } catch (IOException | InterruptedException _) {
      // the client sees a lost response
    }
    forwardLateRequests();
  }

  private static String deliveredPart(String response, Fate fate) {
    return switch (fate) {
      case LOSE_RESPONSE -> "";
      case CUT_RESPONSE -> response.substring(0, response.length() * 9 / 10);
      case TIME_OUT -> TIMEOUT;
      default -> response;
    };
  }

  /** Over HTTP/1.0, the response has a length, and ends with the connection. */
  private String forward(RawRequest request) throws IOException {
    if (isDropped.test(request.head())) {
      return NOT_FOUND;
    }
    String head =
        request
            .head()
            .replaceFirst(" HTTP/1.1\r", " HTTP/1.0\r")
            .replaceFirst("(?i)\nproducer-id: *", "$0" + "x".repeat(generation.get()))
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
