package io.replog.http.connection;

import static java.util.Objects.requireNonNull;

import io.micronaut.http.MutableHttpResponse;
import io.micronaut.http.netty.NettyMutableHttpResponse;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.EmptyHttpHeaders;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.util.AsciiString;
import io.replog.http.problem.Problem;
import io.replog.http.problem.Problem.Kind;
import io.replog.http.problem.ProblemException;
import io.replog.http.request.StreamPath;
import io.replog.http.route.Label;
import io.replog.replication.http.StreamBody;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One request and its response. {@link PipeliningHandler} passes the request to the exchange, and
 * sends the response after those of earlier requests. All methods run on the connection's event
 * loop.
 */
public abstract class Exchange {
  /**
   * A header with the length of a {@link StreamBody}. The last response of a connection has it as
   * {@code Content-Length}, and others have chunks. HTTP/1.0 has no chunks, and after {@code
   * Connection: close}, the {@code fetch} of Node.js takes chunks that break off for a whole body.
   */
  public static final String STREAMED_LENGTH = "Replog-Streamed-Length";

  private static final Logger LOG = LoggerFactory.getLogger(Exchange.class);
  private static final int MS_PER_SECOND = 1000;
  private static final byte[] NO_BODY = {};
  private static volatile AsciiString date = AsciiString.EMPTY_STRING;
  private static volatile long dateSecond;

  /** Decides who answers a request. */
  public interface Router {
    /** Returns whether a request may begin while earlier ones wait for their responses. */
    boolean mayOverlap(HttpRequest request);

    /** Returns the exchange of a well-formed request whose head has arrived. */
    Exchange route(HttpRequest request);

    /** Returns who counts the responses of the connection. */
    ResponseWatch watch();

    /** Notes that a client gets a 503. Returns whether the node lets go of that client. */
    default boolean letsGoAfterRefusal() {
      return false;
    }
  }

  final long beganNanos = System.nanoTime();
  private final HttpVersion version;
  private final boolean keepAlive;
  private final boolean isHead;
  private final boolean isOfStream;
  private Label label = Label.OTHER;
  private ConnectionLimit.Use use = ConnectionLimit.Use.IDLE;
  private @Nullable String allowedOrigin;
  private @Nullable AsciiString cluster;
  private @Nullable PipeliningHandler handler;
  private @Nullable MutableHttpResponse<?> response;
  private @Nullable StreamWriter stream;
  private boolean isSent;

  protected Exchange(HttpRequest request) {
    this.version =
        request.protocolVersion().equals(HttpVersion.HTTP_1_0)
                && request.decoderResult().isSuccess()
            ? HttpVersion.HTTP_1_0
            : HttpVersion.HTTP_1_1;
    this.keepAlive = version.isKeepAliveDefault() && HttpUtil.isKeepAlive(request);
    this.isHead = request.method().equals(HttpMethod.HEAD);
    // anywhere in the target, so that no spelling of a path shows a stream without a sandbox
    this.isOfStream =
        request.uri().contains(StreamPath.PREFIX) || request.uri().contains(StreamPath.LIFETIMES);
  }

  /** Returns an exchange that has its response already, and discards the body. */
  public static Exchange answered(HttpRequest request, MutableHttpResponse<?> response) {
    Exchange exchange = new Exchange(request) {};
    exchange.response = response;
    return exchange;
  }

  /** Like {@link #answered}, for the last request of its connection. */
  public static Exchange rejected(HttpRequest request, MutableHttpResponse<?> response) {
    return answered(request, response.header(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE));
  }

  /**
   * Records the sender of the request.
   *
   * @param allowedOrigin the origin of a web page that may read the response, or null
   */
  public final Exchange from(ConnectionLimit.Use use, @Nullable String allowedOrigin) {
    this.use = use;
    this.allowedOrigin = allowedOrigin;
    return this;
  }

  /** Sets the response's {@link ClusterHeader}; null for none. */
  public final Exchange inCluster(@Nullable AsciiString id) {
    this.cluster = id;
    return this;
  }

  /** Sets the label with which the response counts. */
  public final Exchange countedAs(Label label) {
    this.label = label;
    return this;
  }

  /**
   * Takes the head of the request, then each part of its body. The caller releases the part.
   *
   * @throws ProblemException to reject the request
   */
  protected void receive(HttpObject part) {}

  /**
   * Returns whether the next request of the connection has to wait. Call {@link #resume} after a
   * change.
   */
  protected boolean blocksNext() {
    return false;
  }

  /** Returns whether the response may show the log. */
  protected boolean mayRead() {
    return false;
  }

  /** Answers with what is known now, because the client may have left. */
  protected void endWait() {}

  /** Releases all resources, because the response is complete or the connection is closed. */
  protected void release() {}

  /**
   * Sets the response, unless there is one. Its body is a byte array, a {@link StreamBody} or null.
   */
  protected final void respond(MutableHttpResponse<?> given) {
    if (response == null) {
      response = given;
      onResponse(given.code());
      resume();
    }
  }

  /** Called once, whoever has made the response. */
  protected void onResponse(int status) {}

  /** Responds with the problem of a {@link ProblemException}, or with 500. */
  protected final void fail(Throwable failure) {
    if ((failure instanceof CompletionException ? failure.getCause() : failure)
        instanceof ProblemException rejection) {
      respond(rejection.problem().response());
    } else {
      LOG.error("a request has failed", failure);
      respond(
          new Problem(Kind.INTERNAL_ERROR, "see the log output of this node for the cause")
              .response());
    }
  }

  protected final void resume() {
    handler().advance();
  }

  final PipeliningHandler handler() {
    return requireNonNull(handler);
  }

  final void attach(PipeliningHandler owner) {
    handler = owner;
  }

  final Label label() {
    return label;
  }

  final ConnectionLimit.Use use() {
    return use;
  }

  final boolean isAnswered() {
    return response != null;
  }

  /** Returns whether the connection closes after the response. */
  final boolean isLast() {
    return !keepAlive
        || (response != null && "close".equals(response.getHeaders().get("Connection")));
  }

  /** Sends what there is of the response. Returns whether it has sent a whole response. */
  final boolean send() {
    if (stream != null) {
      stream.resume();
    }
    if (response == null || isSent) {
      return false;
    }
    isSent = true;
    NettyMutableHttpResponse<?> head = (NettyMutableHttpResponse<?>) response;
    var headers = head.getNettyHeaders().set(HttpHeaderNames.DATE, date());
    if (response.body() instanceof StreamBody body) {
      headers
          .remove(HttpHeaderNames.CONTENT_LENGTH)
          .set(HttpHeaderNames.TRANSFER_ENCODING, HttpHeaderValues.CHUNKED);
      var start = new DefaultHttpResponse(version, head.getNettyHttpStatus(), headers);
      handler().send(start);
      stream = new StreamWriter(handler(), HttpUtil.isTransferEncodingChunked(start));
      body.pieces().subscribe(stream);
      return false;
    }
    byte[] body = isHead ? NO_BODY : Objects.requireNonNullElse((byte[]) response.body(), NO_BODY);
    if (!isHead && !head.getNettyHttpStatus().equals(HttpResponseStatus.NOT_MODIFIED)) {
      headers.setInt(HttpHeaderNames.CONTENT_LENGTH, body.length);
    }
    handler()
        .send(
            new DefaultFullHttpResponse(
                version,
                head.getNettyHttpStatus(),
                Unpooled.wrappedBuffer(body),
                headers,
                EmptyHttpHeaders.INSTANCE));
    return true;
  }

  /** Adapts the head of the response to the client. Returns whether the connection stays open. */
  final boolean prepare(HttpResponse head, boolean mayStayOpen) {
    boolean staysOpen = mayStayOpen && HttpUtil.isKeepAlive(head);
    String length = head.headers().get(STREAMED_LENGTH);
    if (length != null) {
      head.headers().remove(STREAMED_LENGTH);
    }
    if (length != null && !staysOpen) {
      head.headers()
          .remove(HttpHeaderNames.TRANSFER_ENCODING)
          .set(HttpHeaderNames.CONTENT_LENGTH, length);
    }
    if (version.equals(HttpVersion.HTTP_1_0)) { // has no chunks
      head.headers().remove(HttpHeaderNames.TRANSFER_ENCODING);
    } else if (!staysOpen && HttpUtil.isKeepAlive(head)) {
      HttpUtil.setKeepAlive(head, false);
    } else if (staysOpen && isHead) { // without this header, undici closes the connection
      head.headers().set(HttpHeaderNames.CONNECTION, HttpHeaderValues.KEEP_ALIVE);
    }
    if (cluster != null) {
      head.headers().set(ClusterHeader.NAME, cluster);
    }
    if (allowedOrigin != null) {
      Cors.allow(head.headers(), allowedOrigin, isOfStream);
    }
    if (isOfStream) {
      Cors.confine(head.headers());
    }
    return staysOpen;
  }

  final void close() {
    if (stream != null) {
      stream.cancel();
    }
    release();
  }

  /** Returns the current time for the header {@code Date}. Formats it once a second. */
  private static AsciiString date() {
    long second = System.currentTimeMillis() / MS_PER_SECOND;
    if (second != dateSecond) {
      date =
          AsciiString.of(
              DateTimeFormatter.RFC_1123_DATE_TIME.format(
                  Instant.ofEpochSecond(second).atOffset(ZoneOffset.UTC)));
      dateSecond = second;
    }
    return date;
  }
}
