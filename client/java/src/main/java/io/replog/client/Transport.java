package io.replog.client;

import io.replog.tls.StrictSslContext;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.channels.UnresolvedAddressException;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateExpiredException;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.Nullable;

/**
 * Sends HTTP requests to one node. It uses the JDK's HTTP client because every command has to start
 * it: this takes a fifth of the CPU time that the server's HTTP client needs.
 */
final class Transport implements AutoCloseable {
  static final String READINESS = "/health/readiness";

  private static final int MAX_PROBLEM = 1 << 18;

  /** Longest response that is read at once, in bytes. A command starts with 48 MiB of heap. */
  private static final int MAX_BODY = 4 << 20;

  /** Callers take these for facts about a stream or the log, which only a node knows. */
  private static final Set<Integer> VERDICTS = Set.of(404, 409, 410, 412);

  /** With these, a proxy refuses a request without passing it on. */
  private static final Map<Integer, String> PROXY_REFUSALS =
      Map.of(
          413, "The request is too large for a proxy", 429, "A proxy limits the rate of requests");

  private static final Duration MAX_RETRY_AFTER = Duration.ofDays(1);

  /** A node sends a comment at this interval on a live stream without events. */
  private static final long HEARTBEAT_MILLIS = 10_000;

  /** A node allows the body of a request this long. */
  private static final Duration MAX_UPLOAD = Duration.ofSeconds(60);

  private static final long LONG_UPLOAD_BYTES = 1 << 20;

  /** The cause of a failure before the request left: the client was closed, or the call ended. */
  static final class NotSent extends Exception {}

  private final URI url;
  private final String base;
  private final Duration connectTimeout;
  private final Duration bodyTimeout;
  private final CurrentCredentials credentials;
  private final Membership membership;
  private final HttpClient http;
  private final SharedWrites writes;
  private volatile boolean isClosed;

  /** The JDK's client uses the selector that was the default when it was built. */
  private final @Nullable ProxySelector proxies = ProxySelector.getDefault();

  Transport(URI url, Limits limits, Credentials credentials) {
    this(url, limits, new CurrentCredentials(() -> credentials), new Membership());
  }

  Transport(URI url, Limits limits, CurrentCredentials credentials, Membership membership) {
    this.membership = membership;
    this.url = url;
    this.base = url.toString().replaceFirst("/+$", "");
    this.connectTimeout = limits.connect();
    this.bodyTimeout = limits.answer();
    this.credentials = credentials;
    HttpClient.Builder builder =
        HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).connectTimeout(connectTimeout);
    if (!ReplogClient.isHttps(url)) {
      builder.sslParameters(new SSLParameters()); // or the JDK would set up TLS to get its defaults
    }
    this.http =
        builder.sslContext(StrictSslContext.following(() -> credentials.get().tls())).build();
    this.writes = new SharedWrites(this, limits.shareRequests());
  }

  URI url() {
    return url;
  }

  SharedWrites writes() {
    return writes;
  }

  URI resolve(String pathAndQuery) {
    return URI.create(base + pathAndQuery);
  }

  HttpRequest.Builder request(String pathAndQuery, String accept) {
    var request = HttpRequest.newBuilder(resolve(pathAndQuery)).header("Accept", accept);
    // the question about readiness means this node, whatever its cluster
    String cluster = pathAndQuery.equals(READINESS) ? null : membership.nameFor(url);
    return cluster == null ? request : request.header(Membership.HEADER, cluster);
  }

  /**
   * Sends a request and waits for the head of the response. The caller must close the body. After a
   * 401 or a failed handshake, no node has executed the request, so it is sent once more if the
   * supplier has other credentials.
   *
   * @param timeout the timeout for the head, beside the time for the upload; null: no timeout
   */
  HttpResponse<InputStream> send(HttpRequest.Builder request, @Nullable Duration timeout)
      throws UnreachableException, LostAnswerException {
    if (isClosed) {
      throw closedFailure();
    }
    Credentials used = credentials.get();
    HttpResponse<InputStream> response;
    try {
      response = sendOnce(request, used, timeout);
    } catch (LostAnswerException e) {
      if (!(e.getCause() instanceof SSLHandshakeException) || !renewAuthorities(used, e)) {
        throw e;
      }
      used = credentials.get();
      response = sendOnce(request, used, timeout);
    }
    return response.statusCode() == 401 && renewToken(used, response)
        ? sendOnce(request, credentials.get(), timeout)
        : response;
  }

  /** Returns whether the next handshake has another context. */
  private boolean renewAuthorities(Credentials used, LostAnswerException failure)
      throws LostAnswerException {
    try {
      return !Objects.equals(credentials.renew(used).tls(), used.tls());
    } catch (RuntimeException e) {
      var both = new LostAnswerException(failure.getMessage() + notRenewed(e), failure.getCause());
      both.addSuppressed(e);
      throw both;
    }
  }

  /** Returns whether there is another token. If it returns false, the refusal stays open. */
  private boolean renewToken(Credentials used, HttpResponse<InputStream> refusal)
      throws UnreachableException {
    try {
      if (Objects.equals(credentials.renew(used).token(), used.token())) {
        return false;
      }
    } catch (RuntimeException e) {
      close(refusal);
      throw new UnreachableException(url, "it refuses the token (HTTP 401)" + notRenewed(e), e);
    }
    close(refusal);
    return true;
  }

  private static String notRenewed(RuntimeException e) {
    return "; cannot renew the credentials: " + (e.getMessage() == null ? e : e.getMessage());
  }

  private HttpResponse<InputStream> sendOnce(
      HttpRequest.Builder plain, Credentials used, @Nullable Duration timeout)
      throws UnreachableException, LostAnswerException {
    HttpRequest.Builder request =
        used.token() == null
            ? plain
            : plain.copy().header("Authorization", "Bearer " + used.token());
    try (var call = new HttpCall(http, request.build())) {
      var head = timeout == null ? call.awaitHead() : awaitHead(call, timeout);
      head.headers().firstValue(Membership.HEADER).ifPresent(name -> membership.onNamed(url, name));
      return head;
    } catch (HttpConnectTimeoutException e) {
      throw new UnreachableException(
          url, "no connection within " + connectTimeout.toSeconds() + " s" + atProxy(), e);
    } catch (ConnectException e) {
      throw new UnreachableException(url, reason(e) + atProxy(), e);
    } catch (HttpTimeoutException e) {
      throw new LostAnswerException(url, "no response before the timeout", e);
    } catch (IOException e) {
      throw lostAnswer(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new LostAnswerException(url, "interrupted", e);
    }
  }

  /**
   * Gives a long upload more time if its node answers another request shortly before the timeout.
   * The buffers of the system hide the progress of the upload itself.
   */
  private HttpResponse<InputStream> awaitHead(HttpCall call, Duration timeout)
      throws IOException, InterruptedException {
    if (call.uploadBytes() <= LONG_UPLOAD_BYTES) {
      return call.awaitHead(timeout);
    }
    long beganNanos = System.nanoTime();
    if (!call.endsWithin(timeout.minus(bodyTimeout))
        && isSilent()
        && !call.endsWithin(Duration.ZERO)) {
      throw new HttpTimeoutException("the node is silent");
    }
    return call.awaitHead(timeout.plus(MAX_UPLOAD).minusNanos(System.nanoTime() - beganNanos));
  }

  private boolean isSilent() throws InterruptedException {
    try (var probe = new HttpCall(http, request("/health/liveness", "*/*").build())) {
      close(probe.awaitHead(bodyTimeout));
      return false;
    } catch (IOException noAnswer) {
      return true;
    }
  }

  /** Names the proxy, if the client connects to one instead of the node. */
  private String atProxy() {
    Proxy proxy = proxies == null ? Proxy.NO_PROXY : proxies.select(url).getFirst();
    return proxy.type() == Proxy.Type.HTTP && proxy.address() instanceof InetSocketAddress address
        ? " at the proxy " + address.getHostString() + ":" + address.getPort()
        : "";
  }

  /** Sends a {@code GET}, and fails unless its status is 200. The caller must close the body. */
  HttpResponse<InputStream> get(String pathAndQuery, String accept) throws ClientException {
    return expect(200, request(pathAndQuery, accept));
  }

  /** Gets a JSON object, and {@linkplain #parse parses} it. */
  <T> T get(String pathAndQuery, BiFunction<Json, String, @Nullable T> reader)
      throws ClientException {
    HttpResponse<InputStream> response = get(pathAndQuery, "application/json");
    return parse(response, body(response), reader);
  }

  /**
   * Gets a JSON object, which may have a message of 1 MiB with its escapes.
   *
   * @param timeout null for {@link Limits#answer}
   */
  Json json(String path, @Nullable Duration timeout) throws ClientException {
    HttpResponse<InputStream> response =
        send(request(path, "application/json"), timeout == null ? bodyTimeout : timeout);
    if (response.statusCode() != 200) {
      throw errorFrom(response);
    }
    String body = new String(bytes(response, 2 * MAX_BODY), StandardCharsets.UTF_8);
    return parse(response, body, (json, text) -> json);
  }

  /** Sends a request that a node answers at once, and fails unless it gets this status. */
  HttpResponse<InputStream> expect(int status, HttpRequest.Builder request) throws ClientException {
    HttpResponse<InputStream> response = send(request, bodyTimeout);
    if (response.statusCode() != status) {
      throw errorFrom(response);
    }
    return response;
  }

  /**
   * Reads the complete body as text.
   *
   * @throws BadAnswerException if it is longer than 4 MiB
   */
  String body(HttpResponse<InputStream> response) throws LostAnswerException, BadAnswerException {
    return new String(bytes(response, MAX_BODY), StandardCharsets.UTF_8);
  }

  /** Reads the complete body. Fails if it is longer than the limit. */
  byte[] bytes(HttpResponse<InputStream> response, int maxBytes)
      throws LostAnswerException, BadAnswerException {
    byte[] bytes = read(response, maxBytes + 1);
    if (bytes.length > maxBytes) {
      throw badAnswer(response, "the response is longer than " + (maxBytes >> 20) + " MiB");
    }
    return bytes;
  }

  /** Reads the beginning of a body and closes the body. */
  private byte[] read(HttpResponse<InputStream> response, int maxBytes) throws LostAnswerException {
    try (InputStream body = new SilenceLimit(response.body(), bodyTimeout.toMillis())) {
      return body.readNBytes(maxBytes);
    } catch (IOException e) {
      throw lostAnswer(e);
    }
  }

  /** Runs a short task after a time, unless the caller completes the result before. */
  static CompletableFuture<Boolean> after(long millis, Runnable task) {
    var timer = new CompletableFuture<Boolean>().orTimeout(millis, TimeUnit.MILLISECONDS);
    var _ =
        timer.exceptionally(
            timeout -> {
              task.run();
              return false;
            });
    return timer;
  }

  /**
   * Returns a body of any length. A read fails if the node stays silent for three times {@link
   * Limits#answer}, because TCP does not report a paused process or a host that has lost power.
   */
  InputStream stream(HttpResponse<InputStream> response) {
    boolean isLive =
        response.headers().firstValue("Content-Type").orElse("").startsWith("text/event-stream");
    long millis = 3 * Math.max(bodyTimeout.toMillis(), isLive ? HEARTBEAT_MILLIS : 0);
    return new SilenceLimit(response.body(), millis);
  }

  /** Closes the body of a response, which ends a read of another thread. */
  static void close(HttpResponse<InputStream> response) {
    close(response.body());
  }

  static void close(InputStream body) {
    try {
      body.close();
    } catch (IOException e) {
      // nobody reads the response any more
    }
  }

  /** Converts an error response to an exception. */
  ClientException errorFrom(HttpResponse<InputStream> response) throws LostAnswerException {
    ClientException error = errorInBody(response);
    error.setRetryAfter(
        response.headers().firstValue("Retry-After").map(Transport::pauseOf).orElse(null));
    return error;
  }

  /** Parses seconds or a date. Returns null for other text, which HTTP lets a client ignore. */
  static @Nullable Duration pauseOf(String retryAfter) {
    try {
      double millis =
          retryAfter.matches("\\d+(\\.\\d+)?")
              ? 1000 * Double.parseDouble(retryAfter)
              : (double)
                  (DateTimeFormatter.RFC_1123_DATE_TIME
                          .parse(retryAfter, Instant::from)
                          .toEpochMilli()
                      - System.currentTimeMillis());
      return Duration.ofMillis(Math.clamp((long) millis, 0L, MAX_RETRY_AFTER.toMillis()));
    } catch (DateTimeException e) {
      return null;
    }
  }

  private ClientException errorInBody(HttpResponse<InputStream> response)
      throws LostAnswerException {
    String text = new String(read(response, MAX_PROBLEM), StandardCharsets.UTF_8);
    String type = response.headers().firstValue("Content-Type").orElse("");
    int status = response.statusCode();
    String why = type.isEmpty() ? "the response is empty" : "the response has the type " + type;
    if (type.startsWith("application/problem+json") && status >= 300) {
      try {
        Json document = Json.read(text);
        Problem problem = Problem.of(document, status);
        if (Problem.isOfNode(document)
            || !(mayFollowForwarding(status) || VERDICTS.contains(status))) {
          return CommitRefusedException.orPlain(document, problem);
        }
        why = "another server says: " + problem.title();
      } catch (IOException e) {
        why = "the error response is not JSON";
      }
    }
    String refusal = PROXY_REFUSALS.get(status);
    if (refusal != null) {
      return new ProblemException(new Problem(status, "", refusal, null, Map.of()));
    }
    return mayFollowForwarding(status)
        ? LostAnswerException.ofProxy(url, status)
        : badAnswer(response, why);
  }

  /** Returns whether a proxy may send this status although it has passed the request on. */
  private static boolean mayFollowForwarding(int status) {
    return status == 408 || status == 499 || (status >= 500 && status != 501 && status != 505);
  }

  /**
   * Parses a JSON object.
   *
   * @param reader returns null if the object is not the expected document
   * @throws BadAnswerException if the text is not JSON or not the expected document
   */
  <T> T parse(HttpResponse<?> response, String text, BiFunction<Json, String, @Nullable T> reader)
      throws BadAnswerException {
    try {
      T value = reader.apply(Json.read(text), text);
      if (value != null) {
        return value;
      }
    } catch (IOException e) {
      // reported below
    }
    throw badAnswer(response, "the response is not the expected JSON");
  }

  BadAnswerException badAnswer(HttpResponse<?> response, String why) {
    return new BadAnswerException(url, response.statusCode(), why);
  }

  LostAnswerException lostAnswer(IOException e) {
    String why = e.getMessage();
    if (e instanceof HttpTimeoutException && why != null) {
      return new LostAnswerException(url, why, e);
    }
    for (Throwable cause = e; cause != null; cause = cause.getCause()) {
      if (cause instanceof CertificateExpiredException) {
        return new LostAnswerException(
            url, "its certificate has expired (" + cause.getMessage() + ")", e);
      }
    }
    return new LostAnswerException(
        url, "the connection was closed" + (why == null ? "" : " (" + why + ")"), e);
  }

  private static String reason(ConnectException e) {
    for (Throwable cause = e; cause != null; cause = cause.getCause()) {
      if (cause instanceof UnresolvedAddressException) {
        return "no such host";
      }
    }
    String message = e.getMessage();
    return message == null ? "connection refused" : message.toLowerCase(java.util.Locale.ROOT);
  }

  static LostAnswerException closedFailure() {
    return new LostAnswerException("the client is closed, so nothing was sent", new NotSent());
  }

  @Override
  public void close() {
    isClosed = true;
    http.shutdownNow();
  }
}
