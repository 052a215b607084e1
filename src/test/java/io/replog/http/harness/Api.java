package io.replog.http.harness;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.micronaut.context.ApplicationContext;
import io.micronaut.http.server.netty.NettyServerCustomizer;
import io.micronaut.inject.qualifiers.Qualifiers;
import io.micronaut.jackson.core.tree.JsonNodeTreeCodec;
import io.micronaut.runtime.server.EmbeddedServer;
import io.micronaut.web.router.Router;
import io.netty.channel.Channel;
import io.replog.cli.cluster.TemporaryDirectory;
import io.replog.config.HttpLimits;
import io.replog.http.access.AccessSettings;
import io.replog.http.request.StreamPath;
import io.replog.http.route.RouteTable;
import io.replog.http.settings.AllowedHosts;
import io.replog.http.settings.ProxyTimeouts;
import io.replog.http.settings.Timeouts;
import io.replog.replication.http.PeerHttp;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.json.JsonFactory;

/**
 * A real HTTP server with a {@link FakeNode}, whose log is in a temporary directory, and a simple
 * client for it.
 */
public final class Api implements AutoCloseable {
  private static final Duration TOO_LONG = Duration.ofSeconds(20);
  public static final Duration BRIEF = Duration.ofMillis(400);
  static final ProxyTimeouts PATIENT = new ProxyTimeouts(TOO_LONG, TOO_LONG, Duration.ZERO);

  static final AllowedHosts LOOPBACK =
      new AllowedHosts(
          true, List.of(), List.of("127.0.0.1"), URI.create("http://127.0.0.1"), List.of());

  public final FakeNode node;
  private final Path directory;
  private final EmbeddedServer server;
  private volatile Channel newestConnection;
  private volatile HttpClient client = newClient();

  private Api(boolean faults, URI tracing) {
    this(faults, tracing, HttpLimits.DEFAULT, LOOPBACK, PATIENT, Map.of());
  }

  private Api(
      boolean faults,
      URI tracing,
      HttpLimits limits,
      AllowedHosts hosts,
      ProxyTimeouts proxy,
      Map<String, Object> more,
      Object... further) {
    this(
        new FakeNodeContext(faults, tracing, limits, hosts, proxy, new PeerHttp(null))
            .properties(more)
            .singletons(further)
            .start());
  }

  /** Takes over a started {@link FakeNodeContext}. */
  public Api(ApplicationContext context) {
    directory = context.getBean(Path.class);
    node = context.getBean(FakeNode.class);
    server = context.getBean(EmbeddedServer.class);
    context
        .getBean(NettyServerCustomizer.Registry.class)
        .register(
            new NettyServerCustomizer() {
              @Override
              public NettyServerCustomizer specializeForChannel(Channel channel, ChannelRole role) {
                newestConnection = channel;
                return this;
              }
            });
    server.start();
    node.rememberDefaults();
  }

  /** Returns the server's end of the connection that it has accepted last. */
  public Channel newestConnection() {
    return newestConnection;
  }

  public static Api start() {
    return new Api(true, null);
  }

  /** A server that sends its spans to this collector. */
  public static Api tracing(URI endpoint) {
    return new Api(true, endpoint);
  }

  /** A server with access checks. */
  public static Api guarded(AccessSettings access) {
    return guarded(access, HttpLimits.DEFAULT);
  }

  public static Api guarded(AccessSettings access, HttpLimits limits) {
    return new Api(true, null, limits, LOOPBACK, PATIENT, Map.of(), access, access.tls());
  }

  /** A server with access checks that reaches other nodes with its certificate. */
  public static Api member(AccessSettings access, Duration hold) {
    var timeouts = new ProxyTimeouts(TOO_LONG, TOO_LONG, hold);
    var peers = new PeerHttp(access.tls());
    return new Api(
        new FakeNodeContext(true, null, HttpLimits.DEFAULT, LOOPBACK, timeouts, peers)
            .properties(Map.of("endpoints.health.details-visible", "AUTHENTICATED"))
            .singletons(access, access.tls())
            .start());
  }

  public static Api limited(HttpLimits limits) {
    return new Api(true, null, limits, LOOPBACK, PATIENT, Map.of());
  }

  /** A server with configured host names, and the timeouts of the product. */
  public static Api named(AllowedHosts hosts) {
    return new Api(
        new FakeNodeContext(true, null, HttpLimits.DEFAULT, hosts, PATIENT, new PeerHttp(null))
            .timeouts(Timeouts.DEFAULT)
            .start());
  }

  /**
   * A server with the default timeouts for requests to other nodes; the other servers wait much
   * longer.
   */
  public static Api impatient() {
    return new Api(true, null, HttpLimits.DEFAULT, LOOPBACK, ProxyTimeouts.DEFAULT, Map.of());
  }

  /** A server for a test that waits until one of its {@link Timeouts} ends. */
  public static Api brief() {
    return new Api(new FakeNodeContext().timeouts(new Timeouts(BRIEF, BRIEF, BRIEF)).start());
  }

  /** A server whose appends wait for a master to lead. */
  public static Api holding(Duration limit) {
    var timeouts = new ProxyTimeouts(TOO_LONG, TOO_LONG, limit);
    return new Api(true, null, HttpLimits.DEFAULT, LOOPBACK, timeouts, Map.of());
  }

  /** A server that reaches other nodes with this client. */
  public static Api withPeers(PeerHttp peers) {
    return new Api(
        new FakeNodeContext(true, null, HttpLimits.DEFAULT, LOOPBACK, PATIENT, peers).start());
  }

  public static Api withoutFaults() {
    return new Api(false, null);
  }

  public ThreadPoolExecutor threads(String name) {
    return (ThreadPoolExecutor)
        server.getApplicationContext().getBean(ExecutorService.class, Qualifiers.byName(name));
  }

  public <T> T bean(Class<T> type) {
    return server.getApplicationContext().getBean(type);
  }

  public int port() {
    return server.getPort();
  }

  /** Returns method and path template of every route that the server serves. */
  public Set<String> routes() {
    return Stream.concat(
            RouteTable.ROUTES.stream()
                .filter(route -> !route.handler().isController())
                .map(route -> route.method() + " " + route.path()),
            controllerRoutes())
        .collect(Collectors.toSet());
  }

  /** Like {@link #routes}, for the controllers alone, without the framework's HEAD routes. */
  public Stream<String> controllerRoutes() {
    return bean(Router.class)
        .uriRoutes()
        .map(
            route ->
                route.getHttpMethodName()
                    + " "
                    + StreamPath.documented(route.getUriMatchTemplate().toPathString()))
        .filter(route -> !route.startsWith("HEAD "));
  }

  /** A response: status, headers, and the body as text and as JSON. */
  public record Answer(int status, HttpResponse<String> response) {
    public String body() {
      return response.body();
    }

    public String header(String name) {
      return response.headers().firstValue(name).orElse(null);
    }

    public String type() {
      return header("Content-Type");
    }

    public Map<String, Object> json() {
      return Api.json(body());
    }

    /** Checks that the response is a valid problem and returns the name of its type. */
    public String problem() {
      if (!"application/problem+json".equals(type())) {
        throw new AssertionError(status + " of type " + type() + ": " + body());
      }
      Map<String, Object> json = json();
      if (!json.get("status").equals(status)
          || json.get("title").toString().isEmpty()
          || json.get("detail").toString().isEmpty()) {
        throw new AssertionError(body());
      }
      return json.get("type").toString().replaceFirst("^urn:replog:problem:", "");
    }
  }

  /** Parses one object with nothing after it. */
  @SuppressWarnings("unchecked")
  public static Map<String, Object> json(String text) {
    try (JsonParser parser = new JsonFactory().createParser(ObjectReadContext.empty(), text)) {
      parser.nextToken();
      Object value = JsonNodeTreeCodec.getInstance().readTree(parser).getValue();
      if (parser.nextToken() == null) {
        return (Map<String, Object>) value;
      }
    } catch (IOException | JacksonException e) {
      throw new AssertionError("not JSON: " + text, e);
    }
    throw new AssertionError("more than one JSON value: " + text);
  }

  public Answer get(String path, String... headers) {
    return send(request(path, headers).GET().build());
  }

  public Answer delete(String path) {
    return send(request(path).DELETE().build());
  }

  public Answer put(String path, String json) {
    return send(
        request(path, "Content-Type", "application/json")
            .PUT(BodyPublishers.ofString(json))
            .build());
  }

  public Answer post(String path, String json, String... headers) {
    return post(path, "application/json", json.getBytes(UTF_8), headers);
  }

  public Answer post(String path, String type, byte[] body, String... headers) {
    return send(
        request(path, headers)
            .header("Content-Type", type)
            .POST(BodyPublishers.ofByteArray(body))
            .build());
  }

  public Answer send(HttpRequest request) {
    return later(request)
        .orTimeout(TOO_LONG.toSeconds(), java.util.concurrent.TimeUnit.SECONDS)
        .join();
  }

  public CompletableFuture<Answer> later(HttpRequest request) {
    return client
        .sendAsync(request, BodyHandlers.ofString())
        .thenApply(response -> new Answer(response.statusCode(), response));
  }

  /** Returns the body as a stream. */
  public InputStream stream(String path, String... headers)
      throws IOException, InterruptedException {
    return client.send(request(path, headers).build(), BodyHandlers.ofInputStream()).body();
  }

  public HttpRequest.Builder request(String path, String... headers) {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port() + path));
    for (int i = 0; i < headers.length; i += 2) {
      request.header(headers[i], headers[i + 1]);
    }
    return request;
  }

  public HttpRequest append(String json) {
    return request("/messages", "Content-Type", "application/json")
        .POST(BodyPublishers.ofString(json))
        .build();
  }

  /** Opens a TCP connection, for requests that an HTTP client would not send. */
  public Socket connect() throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), port());
    socket.setSoTimeout((int) TOO_LONG.toMillis());
    return socket;
  }

  /**
   * Sends raw bytes and returns everything that the server sends until it closes the connection.
   */
  public String raw(byte[] request) throws IOException {
    try (Socket socket = connect()) {
      socket.getOutputStream().write(request);
      socket.getOutputStream().flush();
      return new String(socket.getInputStream().readAllBytes(), UTF_8);
    }
  }

  /** Reads {@code count} responses with a Content-Length. */
  public static List<String> answers(Socket socket, int count) throws IOException {
    InputStream in = socket.getInputStream();
    List<String> answers = new ArrayList<>();
    while (answers.size() < count) {
      StringBuilder head = new StringBuilder();
      while (head.indexOf("\r\n\r\n") < 0) {
        int next = in.read();
        if (next < 0) {
          throw new AssertionError("the connection ends after " + answers);
        }
        head.append((char) next);
      }
      String lower = head.toString().toLowerCase(Locale.ROOT);
      int at = lower.indexOf("content-length: ");
      int length =
          at < 0 ? 0 : Integer.parseInt(lower.substring(at + 16, lower.indexOf("\r\n", at)));
      answers.add(head + new String(in.readNBytes(length), UTF_8));
    }
    return answers;
  }

  private static HttpClient newClient() {
    return HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  }

  /**
   * Ends the client's connections, and undoes the changes of a test to the node. Returns false if
   * only a new server can.
   */
  boolean reset() {
    client.shutdownNow();
    client = newClient();
    return server.isRunning() && node.reset();
  }

  public void stopServer() {
    server.getApplicationContext().close();
  }

  @Override
  public void close() {
    stopServer();
    client.shutdownNow();
    node.close();
    TemporaryDirectory.delete(directory, new PrintWriter(System.err, true, UTF_8));
  }

  public static List<?> list(Object value) {
    return (List<?>) value;
  }
}
