package io.replog.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Supplier;

/**
 * Two nodes with one list of messages or JSON numbers. They recognize repetitions by key and by
 * producer, as a master does, and suffer the faults that a seed chooses.
 */
final class FlakyCluster implements AutoCloseable {
  enum Fault {
    LOST_REQUEST,
    LOST_ANSWER,
    /** The request arrives after a later one. */
    LATE_REQUEST,
    OVERLOAD,
    SLOW_COPIES,
    TAKEOVER_THAT_KEEPS,
    TAKEOVER_THAT_ROLLS_BACK
  }

  final List<String> log = new ArrayList<>();
  final Set<Fault> seen = EnumSet.noneOf(Fault.class);
  final Map<String, Long> producers = new HashMap<>();
  int batches;

  private final Map<String, Integer> keys = new HashMap<>();
  private final List<HttpServer> nodes = new ArrayList<>();
  private final List<Supplier<Reply>> late = new ArrayList<>();
  private final SplittableRandom random;
  private final double faultRate;
  private int master;

  @SuppressWarnings("ArrayRecordComponent")
  private record Reply(int status, String body, String... headers) {}

  FlakyCluster(long seed, double faultRate) throws IOException {
    this.random = new SplittableRandom(seed);
    this.faultRate = faultRate;
    for (int i = 0; i < 2; i++) {
      int node = i;
      nodes.add(HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0));
      nodes.getLast().createContext("/", exchange -> handle(node, exchange));
      nodes.getLast().start();
    }
  }

  URI url(int node) {
    return URI.create("http://127.0.0.1:" + nodes.get(node).getAddress().getPort());
  }

  private synchronized void handle(int node, HttpExchange exchange) throws IOException {
    try (exchange) {
      String body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
      Reply reply = node == master ? withFault(exchange, body) : new Reply(421, "{}");
      if (reply != null) {
        String type = reply.status < 300 ? "application/json" : "application/problem+json";
        exchange.getResponseHeaders().add("Content-Type", type);
        for (int i = 0; i < reply.headers.length; i += 2) {
          exchange.getResponseHeaders().add(reply.headers[i], reply.headers[i + 1]);
        }
        String text = StubNode.typed(type, reply.body);
        exchange.sendResponseHeaders(reply.status, text.isEmpty() ? -1 : text.length());
        exchange.getResponseBody().write(text.getBytes(UTF_8));
      }
    }
  }

  /** Returns null to close the connection. */
  private Reply withFault(HttpExchange exchange, String body) throws IOException {
    String key = exchange.getRequestHeaders().getFirst("Idempotency-Key");
    String id = exchange.getRequestHeaders().getFirst("Producer-Id");
    String seq = exchange.getRequestHeaders().getFirst("Producer-Seq");
    Json json = key == null ? null : Json.read(body);
    List<String> items =
        json == null
            ? List.of(body.substring(1, body.length() - 1).split(",", -1))
            : json.text("message") == null ? json.texts("messages") : List.of(json.text("message"));
    Supplier<Reply> write =
        () -> key == null ? produce(id, Long.parseLong(seq), items) : append(key, items);
    if (random.nextDouble() >= faultRate) {
      Reply reply = write.get();
      if (random.nextBoolean() && !late.isEmpty()) {
        var _ = late.removeFirst().get();
      }
      return reply;
    }
    Fault fault = Fault.values()[random.nextInt(Fault.values().length)];
    seen.add(fault);
    int first = keys.getOrDefault(key, log.size() + 1);
    Reply unconfirmed =
        key == null ? new Reply(504, "{}") : new Reply(202, "{\"sequence\":" + first + "}");
    return switch (fault) {
      case LOST_REQUEST -> null;
      case OVERLOAD -> new Reply(503, "{}");
      case LATE_REQUEST -> {
        late.add(write);
        yield null;
      }
      case LOST_ANSWER, SLOW_COPIES -> {
        var _ = write.get();
        yield fault == Fault.SLOW_COPIES ? unconfirmed : null;
      }
      case TAKEOVER_THAT_KEEPS -> {
        var _ = write.get();
        master ^= 1;
        yield new Reply(504, "{}");
      }
      case TAKEOVER_THAT_ROLLS_BACK -> {
        master ^= 1;
        yield unconfirmed;
      }
    };
  }

  private Reply append(String key, List<String> messages) {
    if (keys.putIfAbsent(key, log.size() + 1) == null) {
      log.addAll(messages);
      batches++;
    }
    int first = keys.get(key);
    return new Reply(
        201,
        "{\"firstSequence\":%d,\"lastSequence\":%d}".formatted(first, first + messages.size() - 1));
  }

  private Reply produce(String id, long seq, List<String> values) {
    long expected = producers.getOrDefault(id, 0L);
    if (seq > expected) {
      return new Reply(409, "{}", "Producer-Expected-Seq", "" + expected);
    }
    if (seq == expected) {
      producers.put(id, seq + 1);
      log.addAll(values);
      batches++;
    }
    return new Reply(seq == expected ? 200 : 204, "", "Stream-Next-Offset", "" + log.size());
  }

  @Override
  public void close() {
    nodes.forEach(node -> node.stop(0));
  }
}
