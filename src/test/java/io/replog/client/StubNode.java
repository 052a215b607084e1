package io.replog.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;
import java.util.function.Function;

/** An HTTP server that returns prepared responses and records the requests. */
public final class StubNode implements AutoCloseable {
  /** A received request. */
  public record Request(String line, Map<String, List<String>> headers, String body) {
    public String header(String name) {
      return headers.getOrDefault(name, List.of("")).getFirst();
    }
  }

  /** A response that a test computes from its request. */
  record Response(int status, String type, String body, Map<String, String> headers) {}

  private record Answer(
      int status,
      String type,
      String body,
      Map<String, String> headers,
      boolean cut,
      CompletableFuture<?> due) {}

  private static final CompletableFuture<?> AT_ONCE = CompletableFuture.completedFuture(null);

  private final HttpServer server;
  private final BlockingQueue<Answer> answers = new LinkedBlockingQueue<>();
  private final Map<String, Answer> answersByPath = new ConcurrentHashMap<>();
  private final List<Request> requests = new CopyOnWriteArrayList<>();

  private volatile Function<Request, Response> computed;

  public StubNode() {
    this(0, _ -> {});
  }

  /** Listens at a port, and has its responses before the first request. */
  StubNode(int port, Consumer<StubNode> prepare) {
    try {
      var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
      server = HttpServer.create(address, 512); // the default backlog drops a burst of connections
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
    server.createContext("/", this::handle);
    prepare.accept(this);
    server.start();
  }

  public URI url() {
    return URI.create("http://127.0.0.1:" + server.getAddress().getPort());
  }

  /** Prepares a response to the next request; several requests get their responses in order. */
  public StubNode answers(int status, String type, String body) {
    return answers(status, type, body, Map.of());
  }

  public StubNode answers(int status, String type, String body, Map<String, String> headers) {
    answers.add(new Answer(status, type, body, headers, false, AT_ONCE));
    return this;
  }

  /** Prepares a response to all requests of one path, or of one path with its query. */
  public StubNode answersTo(String path, int status, String type, String body) {
    answersByPath.put(path, new Answer(status, type, body, Map.of(), false, AT_ONCE));
    return this;
  }

  /** Prepares a response that the node sends when {@code due} is complete. */
  public StubNode answersOnce(CompletableFuture<?> due, int status, String type, String body) {
    answers.add(new Answer(status, type, body, Map.of(), false, due));
    return this;
  }

  /** Prepares a response whose connection breaks after this part of the body. */
  public StubNode breaksOffAfter(int status, String type, String body) {
    answers.add(new Answer(status, type, body, Map.of(), true, AT_ONCE));
    return this;
  }

  /**
   * Computes the response to each request for which none is prepared; null closes the connection.
   */
  void computes(Function<Request, Response> responses) {
    computed = responses;
  }

  public boolean hasPreparedAnswers() {
    return !answers.isEmpty();
  }

  public List<Request> requests() {
    return requests;
  }

  private void handle(HttpExchange exchange) throws IOException {
    var request =
        new Request(
            exchange.getRequestMethod() + " " + exchange.getRequestURI(),
            Map.copyOf(exchange.getRequestHeaders()),
            new String(exchange.getRequestBody().readAllBytes(), UTF_8));
    requests.add(request);
    URI target = exchange.getRequestURI();
    Answer answer = answersByPath.getOrDefault("" + target, answersByPath.get(target.getPath()));
    if (answer == null) {
      answer = answers.poll();
    }
    Response own = answer == null && computed != null ? computed.apply(request) : null;
    if (own != null) {
      answer = new Answer(own.status(), own.type(), own.body(), own.headers(), false, AT_ONCE);
    }
    if (answer == null) {
      exchange.close(); // no response is prepared: close the connection
      return;
    }
    answer.due().join();
    byte[] body = typed(answer.type(), answer.body()).getBytes(UTF_8);
    exchange.getResponseHeaders().add("Content-Type", answer.type());
    answer.headers().forEach((name, value) -> exchange.getResponseHeaders().add(name, value));
    exchange.sendResponseHeaders(answer.status(), body.length + (answer.cut() ? 1000 : 0));
    exchange.getResponseBody().write(body);
    exchange.getResponseBody().flush();
    exchange.close();
  }

  /** Gives a problem without a type one of replog, so that a client takes it for a node's. */
  static String typed(String type, String body) {
    return type.equals("application/problem+json") && !body.contains("\"type\"")
        ? body.replaceFirst(
            "\\{", "{\"type\":\"urn:replog:problem:\"" + (body.equals("{}") ? "" : ","))
        : body;
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
