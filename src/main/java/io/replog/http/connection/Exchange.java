package io.replog.http.connection;

import io.micronaut.http.MutableHttpResponse;
import io.micronaut.http.netty.NettyMutableHttpResponse;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.EmptyHttpHeaders;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpMessage;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.replog.http.problem.Problem;
import io.replog.http.request.AppendHeaders;
import io.replog.http.request.RequestBody;
import io.replog.http.response.MemoryLimit.Share;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A request whose response is not complete. {@link PipeliningHandler} keeps one exchange for each
 * such request, so that the responses leave in order. The subclasses, in {@code DirectAppends},
 * answer appends in front of the framework (Micronaut). All methods run on the event loop of the
 * connection.
 */
public class Exchange {
  /** Stands for every request that the framework answers with a short response. */
  static final Exchange FRAMEWORK = new Exchange();

  /**
   * Stands for every request that the framework may answer with a long response or with much work.
   * Further requests of the connection wait for this response.
   */
  public static final Exchange LONG_RESPONSE = new Exchange();

  /**
   * Stands for every other request whose body a reader thread may parse. Further requests of the
   * connection wait for its short response, because they could overtake such an append.
   */
  static final Exchange LONG_REQUEST = new Exchange();

  private static final String STREAM = "application/vnd.replog.stream";
  private static final int MS_PER_SECOND = 1000;
  private static volatile String date = "";
  private static volatile long dateSecond;

  private @Nullable FullHttpResponse response;
  private long reservedBytes;

  /**
   * Decides which requests are answered in front of the framework. {@code DirectAppends} implements
   * this.
   */
  @FunctionalInterface
  public interface Factory {
    /**
     * Returns the exchange of a request whose headers have arrived; null if the framework answers
     * it.
     *
     * @param frameworkIdle whether the framework has answered all earlier requests of the
     *     connection
     */
    @Nullable Exchange create(HttpRequest request, Channel channel, boolean frameworkIdle);
  }

  /** Returns whether the body of a request or response has the media type of replication. */
  public static boolean isReplicationStream(HttpMessage head) {
    return head.headers().get(HttpHeaderNames.CONTENT_TYPE, "").startsWith(STREAM);
  }

  /** Returns whether a request has both the path and the media type of replication. */
  public static boolean opensReplicationStream(HttpRequest request) {
    return request.uri().equals("/replicate") && isReplicationStream(request);
  }

  /** Returns the exchange that stands for a request that the framework answers. */
  static Exchange ofFramework(HttpRequest request) {
    if (!HttpMethod.POST.equals(request.method())
        || request.headers().contains(AppendHeaders.PREFER)) {
      return LONG_RESPONSE;
    }
    return mayHaveLongBody(request) && !opensReplicationStream(request) ? LONG_REQUEST : FRAMEWORK;
  }

  /** Returns whether a request's body is chunked, or long enough for a reader thread. */
  static boolean mayHaveLongBody(HttpRequest request) {
    return request.decoderResult().isSuccess()
        && (HttpUtil.isTransferEncodingChunked(request)
            || HttpUtil.getContentLength(request, 0L) >= RequestBody.MIN_BYTES_FOR_READER_THREAD);
  }

  /** Returns a request that is rejected. Its connection closes after the response. */
  static Exchange rejected(Problem problem) {
    Exchange exchange = new Exchange();
    exchange.respond(problem.response().header(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE));
    return exchange;
  }

  final boolean isDirect() {
    return !equals(FRAMEWORK) && !equals(LONG_RESPONSE) && !equals(LONG_REQUEST);
  }

  /**
   * Takes a part of the request's body. {@link PipeliningHandler} releases the buffer afterwards.
   */
  protected void receive(ByteBuf part) {}

  /**
   * Begins to answer the request, whose body is complete.
   *
   * @param loop the connection's event loop
   * @param onResponse sends the response; to be called after {@link #respond}
   */
  protected void answer(EventLoop loop, Runnable onResponse) {}

  /** Stops waiting for the response, because the client has disconnected. */
  protected void cancel() {}

  /**
   * Reserves the memory of a response that waits for earlier ones. Returns whether the response
   * fits.
   */
  final boolean tryReserve(Share memory) {
    long bytes = MessageSize.of(Objects.requireNonNull(response));
    reservedBytes = memory.tryReserve(bytes) ? bytes : 0;
    return reservedBytes > 0;
  }

  final long reservedBytes() {
    return reservedBytes;
  }

  final void release(Share memory) {
    if (reservedBytes > 0) {
      memory.release(reservedBytes);
    }
  }

  final @Nullable FullHttpResponse response() {
    return response;
  }

  /**
   * Sets the response, whose body is a byte array. {@link PipeliningHandler} sends it after the
   * responses to earlier requests.
   */
  protected final void respond(MutableHttpResponse<?> given) {
    byte[] body = Objects.requireNonNull((byte[]) given.body());
    NettyMutableHttpResponse<?> head = (NettyMutableHttpResponse<?>) given;
    response =
        new DefaultFullHttpResponse(
            HttpVersion.HTTP_1_1,
            head.getNettyHttpStatus(),
            Unpooled.wrappedBuffer(body),
            head.getNettyHeaders()
                .set(HttpHeaderNames.DATE, date())
                .set(HttpHeaderNames.CONTENT_LENGTH, body.length),
            EmptyHttpHeaders.INSTANCE);
  }

  /** Returns the current time for the header {@code Date}. Formats it once a second. */
  private static String date() {
    long second = System.currentTimeMillis() / MS_PER_SECOND;
    if (second != dateSecond) {
      date =
          DateTimeFormatter.RFC_1123_DATE_TIME.format(
              Instant.ofEpochSecond(second).atOffset(ZoneOffset.UTC));
      dateSecond = second;
    }
    return date;
  }
}
