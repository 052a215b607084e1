package io.replog.client;

import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateExpiredException;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiFunction;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;

/**
 * Sends HTTP requests to one node, and converts its failures and error responses. Every request of
 * the client passes {@link #send}. Thread-safe.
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
  private final String basePath;

  /** The end of the request line, and the headers that never change. */
  private final String afterTarget;

  private final Duration connectTimeout;
  private final Duration bodyTimeout;
  private final CurrentCredentials credentials;
  private final Membership membership;
  private final Connections connections;
  private final SharedWrites writes;
  private final TraceSupport traceSupport = new TraceSupport();

  Transport(URI url, Limits limits, Credentials credentials) {
    this(url, limits, new CurrentCredentials(() -> credentials), new Membership());
  }

  Transport(URI url, Limits limits, CurrentCredentials credentials, Membership membership) {
    this.membership = membership;
    this.url = url;
    this.basePath =
        Objects.toString(URI.create(url.toASCIIString()).getRawPath(), "").replaceFirst("/+$", "");
    this.connections = new Connections(url);
    this.afterTarget =
        " HTTP/1.1\r\nHost: " + connections.authority() + "\r\nUser-Agent: replog-java\r\n";
    this.connectTimeout = limits.connect();
    this.bodyTimeout = limits.answer();
    this.credentials = credentials;
    this.writes = new SharedWrites(this, limits.shareRequests());
  }

  URI url() {
    return url;
  }

  TraceSupport traceSupport() {
    return traceSupport;
  }

  SharedWrites writes() {
    return writes;
  }

  /**
   * Sends a request and waits for the head of the response. The caller must close the body. After a
   * 401 or a failed handshake, no node has executed the request, so it is sent once more if the
   * supplier has other credentials.
   *
   * @param timeout the timeout for the head, beside the time for the upload; null: no timeout
   */
  Response send(Request request, @Nullable Duration timeout)
      throws UnreachableException, LostAnswerException {
    if (connections.isClosed()) {
      throw closedFailure();
    }
    Credentials used = credentials.get();
    Response response;
    try {
      response = sendOnce(request, used, timeout);
    } catch (LostAnswerException e) {
      if (!(e.getCause() instanceof SSLHandshakeException) || !renewAuthorities(used, e)) {
        throw e;
      }
      used = credentials.get();
      response = sendOnce(request, used, timeout);
    }
    return response.status() == 401 && renewToken(used, response)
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
  private boolean renewToken(Credentials used, Response refusal) throws UnreachableException {
    try {
      if (Objects.equals(credentials.renew(used).token(), used.token())) {
        return false;
      }
    } catch (RuntimeException e) {
      refusal.close();
      throw new UnreachableException(url, "it refuses the token (HTTP 401)" + notRenewed(e), e);
    }
    refusal.close();
    return true;
  }

  private static String notRenewed(RuntimeException e) {
    return "; cannot renew the credentials: " + (e.getMessage() == null ? e : e.getMessage());
  }

  private Response sendOnce(Request request, Credentials used, @Nullable Duration timeout)
      throws UnreachableException, LostAnswerException {
    String rest = headOf(request, used);
    try {
      if (Thread.currentThread().isInterrupted()) { // an interrupted caller sends nothing
        throw TimedSocket.interrupted();
      }
      Connection idle = connections.takeIdle();
      if (idle != null) {
        try {
          return exchange(idle, request, rest, timeout);
        } catch (IOException e) {
          if (!request.isSafe()
              || !idle.mayHaveBeenStale()
              || e instanceof InterruptedIOException) {
            throw e;
          }
        }
      }
      Duration limit =
          timeout != null && timeout.compareTo(connectTimeout) < 0 ? timeout : connectTimeout;
      return exchange(connections.open(used.tls(), limit), request, rest, timeout);
    } catch (IOException e) {
      throw lostAnswer(e);
    }
  }

  /** Returns the head of a request from its path on. */
  private String headOf(Request request, Credentials used) {
    var head = new StringBuilder(512).append(basePath).append(request.target());
    head.append(afterTarget).append(request.headers());
    // the question about readiness means this node, whatever its cluster
    String cluster = request.target().equals(READINESS) ? null : membership.nameFor(url);
    if (cluster != null) {
      Request.appendHeader(head, Membership.HEADER, cluster);
    }
    if (used.token() != null) {
      head.append("Authorization: Bearer ").append(used.token()).append("\r\n");
    }
    if (!request.isSafe()) {
      head.append("Content-Length: ").append(request.length()).append("\r\n");
    }
    return head.append("\r\n").toString();
  }

  private Response exchange(
      Connection connection, Request request, String rest, @Nullable Duration timeout)
      throws IOException {
    String head = request.method() + " " + connection.targetPrefix() + rest;
    Response response = null;
    try {
      response =
          timeout == null || request.length() <= LONG_UPLOAD_BYTES
              ? connection.exchange(head, request, timeout)
              : upload(connection, head, request, timeout);
    } finally {
      if (response == null) {
        connection.close();
      }
    }
    String cluster = response.header(Membership.HEADER);
    if (!cluster.isEmpty()) {
      membership.onNamed(url, cluster);
    }
    return response.limitingSilence(bodyTimeout);
  }

  /**
   * Gives a long upload more time if its node answers another request shortly before the timeout.
   * The buffers of the system hide the progress of the upload itself.
   */
  private Response upload(Connection connection, String head, Request request, Duration timeout)
      throws IOException {
    Thread probe =
        Thread.startVirtualThread(
            () -> {
              try {
                Thread.sleep(timeout.minus(bodyTimeout));
                sendOnce(
                        new Request("GET", "/health/liveness", "*/*"),
                        credentials.get(),
                        bodyTimeout)
                    .close();
              } catch (InterruptedException answered) {
                // the upload has ended
              } catch (ClientException noAnswer) {
                connection.abortWaitFor(request, new SocketTimeoutException("the node is silent"));
              }
            });
    try {
      return connection.exchange(head, request, timeout.plus(MAX_UPLOAD));
    } finally {
      probe.interrupt();
    }
  }

  /** Sends a {@code GET}, and fails unless its status is 200. The caller must close the body. */
  Response get(String pathAndQuery, String accept) throws ClientException {
    return expect(200, new Request("GET", pathAndQuery, accept));
  }

  /** Gets a JSON object, and {@linkplain #parse parses} it. */
  <T> T get(String pathAndQuery, BiFunction<Json, String, @Nullable T> reader)
      throws ClientException {
    Response response = get(pathAndQuery, "application/json");
    return parse(response, body(response), reader);
  }

  /**
   * Gets a JSON object, which may have a message of 1 MiB with its escapes.
   *
   * @param timeout null for {@link Limits#answer}
   */
  Json json(String path, @Nullable Duration timeout) throws ClientException {
    Response response = send(Request.of("GET", path), timeout == null ? bodyTimeout : timeout);
    if (response.status() != 200) {
      throw errorFrom(response);
    }
    String body = new String(bytes(response, 2 * MAX_BODY), StandardCharsets.UTF_8);
    return parse(response, body, (json, text) -> json);
  }

  /** Sends a request that a node answers at once, and fails unless it gets this status. */
  Response expect(int status, Request request) throws ClientException {
    Response response = send(request, bodyTimeout);
    if (response.status() != status) {
      throw errorFrom(response);
    }
    return response;
  }

  /**
   * Reads the complete body as text.
   *
   * @throws BadAnswerException if it is longer than 4 MiB
   */
  String body(Response response) throws LostAnswerException, BadAnswerException {
    return new String(bytes(response, MAX_BODY), StandardCharsets.UTF_8);
  }

  /** Reads the complete body. Fails if it is longer than the limit. */
  byte[] bytes(Response response, int maxBytes) throws LostAnswerException, BadAnswerException {
    String encoding = response.header("Content-Encoding");
    if (response.length() != 0 && !encoding.isEmpty() && !encoding.equalsIgnoreCase("identity")) {
      response.close();
      throw badAnswer(response, "the response has an encoding that the client has not asked for");
    }
    byte[] bytes = read(response, response.length() > maxBytes ? 0 : maxBytes + 1);
    if (Math.max(bytes.length, response.length()) > maxBytes) {
      throw badAnswer(response, "the response is longer than " + (maxBytes >> 20) + " MiB");
    }
    return bytes;
  }

  /** Reads the beginning of a body and closes the body. */
  private byte[] read(Response response, int maxBytes) throws LostAnswerException {
    long length = response.length();
    try (response) {
      return response.readNBytes(length < 0 ? maxBytes : (int) Math.min(length, maxBytes));
    } catch (IOException e) {
      throw lostAnswer(e);
    }
  }

  /**
   * Returns a body of any length. A read fails if the node stays silent for three times {@link
   * Limits#answer}, because TCP does not report a paused process or a host that has lost power.
   */
  InputStream stream(Response response) {
    boolean isLive = response.header("Content-Type").startsWith("text/event-stream");
    long millis = 3 * Math.max(bodyTimeout.toMillis(), isLive ? HEARTBEAT_MILLIS : 0);
    return response.limitingSilence(Duration.ofMillis(millis));
  }

  /** Converts an error response to an exception. */
  ClientException errorFrom(Response response) throws LostAnswerException {
    ClientException error = errorInBody(response);
    String pause = response.header("Retry-After");
    error.setRetryAfter(pause.isEmpty() ? null : pauseOf(pause));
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

  private ClientException errorInBody(Response response) throws LostAnswerException {
    String text = new String(read(response, MAX_PROBLEM), StandardCharsets.UTF_8);
    String type = response.header("Content-Type");
    int status = response.status();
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
  <T> T parse(Response response, String text, BiFunction<Json, String, @Nullable T> reader)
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

  BadAnswerException badAnswer(Response response, String why) {
    return new BadAnswerException(url, response.status(), why);
  }

  LostAnswerException lostAnswer(IOException e) {
    String why = e.getMessage();
    if (e instanceof SocketTimeoutException && why != null) {
      return new LostAnswerException(url, why, e);
    } else if (e instanceof InterruptedIOException) {
      return new LostAnswerException(url, "interrupted", new InterruptedException());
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

  static LostAnswerException closedFailure() {
    return new LostAnswerException("the client is closed, so nothing was sent", new NotSent());
  }

  @Override
  public void close() {
    connections.close();
  }
}
