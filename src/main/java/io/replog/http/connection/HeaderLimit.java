package io.replog.http.connection;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.DefaultHttpHeadersFactory;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpHeadersFactory;
import io.netty.handler.codec.http.HttpObjectDecoder;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.TooLongHttpLineException;
import io.replog.http.problem.Problem;
import io.replog.http.problem.Problem.Kind;
import io.replog.http.tenant.RoundRobinExecutor.Source;
import org.jspecify.annotations.Nullable;

/**
 * Limits the headers of a request to {@value #MAX_HEADERS}, and its trailers too. Netty itself
 * limits only their total bytes, but a header of five bytes takes more than a hundred bytes of
 * memory. Also limits the memory of the unfinished heads of all connections.
 *
 * <p>{@code ServerPipeline} passes one instance to the HTTP codec of each connection, and adds it
 * behind the codec. On the event loop only.
 */
public final class HeaderLimit extends ChannelInboundHandlerAdapter implements HttpHeadersFactory {
  /** Longest request line, in bytes: Netty's default, which this server does not change. */
  private static final int MAX_LINE_BYTES = HttpObjectDecoder.DEFAULT_MAX_INITIAL_LINE_LENGTH;

  /** Maximum number of request headers. Browsers and proxies send fewer than 40. */
  private static final int MAX_HEADERS = 100;

  /**
   * Maximum length of all headers, in bytes: Netty's default, which this server does not change.
   */
  private static final int MAX_HEADER_BYTES = HttpObjectDecoder.DEFAULT_MAX_HEADER_SIZE;

  private static final UnfinishedInputLimit UNFINISHED =
      new UnfinishedInputLimit(Runtime.getRuntime().maxMemory() / 64);

  /** The request line and all headers; the codec rejects a longer head. */
  private static final int MAX_HEAD_BYTES = 12 << 10;

  private final Source source;

  /** The headers or trailers that the codec has begun and not passed on. */
  private @Nullable HttpHeaders unfinished;

  private int chargedBytes;
  private int lastInputBytes;

  /** An upper bound of the input that the codec has received for the unfinished head. */
  private int headBytes;

  /** Creates the limit of one connection, whose client has the given address. */
  public HeaderLimit(Source source) {
    this.source = source;
  }

  /** Returns the response to a head that the codec has rejected for this cause. */
  static Problem problemOf(Throwable cause) {
    return switch (cause) {
      case TooLongHttpLineException _ ->
          new Problem(
                  Kind.URI_TOO_LONG,
                  "the request line may have at most %d bytes".formatted(MAX_LINE_BYTES))
              .with("allowed", MAX_LINE_BYTES);
      case TooLongHttpHeaderException _ ->
          new Problem(
                  Kind.HEADERS_TOO_LARGE,
                  "a request may have at most %d headers with %d bytes in total"
                      .formatted(MAX_HEADERS, MAX_HEADER_BYTES))
              .with("allowed", MAX_HEADER_BYTES);
      default -> Problem.invalid("the request line or a header is not valid HTTP/1.1 (RFC 9112)");
    };
  }

  /**
   * Returns the handler that belongs in front of the codec. The codec keeps the request line and
   * the last header to itself, so only the input shows their size.
   */
  public ChannelHandler inputCounter() {
    return new ChannelInboundHandlerAdapter() {
      @Override
      public void channelRead(ChannelHandlerContext context, Object input) {
        lastInputBytes = input instanceof ByteBuf bytes ? bytes.readableBytes() : 0;
        headBytes = Math.min(headBytes + lastInputBytes, MAX_HEAD_BYTES);
        context.fireChannelRead(input);
      }
    };
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    release(context);
    headBytes = Math.min(lastInputBytes, MAX_HEAD_BYTES); // the next head may begin in this input
    context.fireChannelRead(message);
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    int bytes = unfinished == null ? 0 : headBytes + MessageSize.HEADER_BYTES * unfinished.size();
    if (bytes > chargedBytes) {
      UNFINISHED.charge(context.channel(), source, bytes - chargedBytes);
      chargedBytes = bytes;
    }
    context.fireChannelReadComplete();
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext context) {
    release(context);
  }

  private void release(ChannelHandlerContext context) {
    unfinished = null;
    if (chargedBytes > 0) {
      chargedBytes = 0;
      UNFINISHED.release(context.channel());
    }
  }

  @Override
  public HttpHeaders newHeaders() {
    DefaultHttpHeadersFactory checks = DefaultHttpHeadersFactory.headersFactory();
    unfinished =
        new DefaultHttpHeaders(checks.getNameValidator(), checks.getValueValidator()) {
          @Override
          public HttpHeaders add(CharSequence name, Object value) {
            if (size() == MAX_HEADERS) {
              throw new TooLongHttpHeaderException("too many headers");
            }
            return super.add(name, value);
          }
        };
    return unfinished;
  }

  @Override
  public HttpHeaders newEmptyHeaders() {
    return newHeaders();
  }
}
