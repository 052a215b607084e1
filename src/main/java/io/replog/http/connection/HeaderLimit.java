package io.replog.http.connection;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.DefaultHttpHeadersFactory;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpHeadersFactory;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.replog.http.response.ProblemResponses;
import org.jspecify.annotations.Nullable;

/**
 * Limits the headers of a request to {@link ProblemResponses#MAX_HEADERS}, and its trailers too.
 * Netty itself limits only their total bytes, but a header of five bytes takes more than a hundred
 * bytes of memory. Also limits the memory of the unfinished heads of all connections.
 *
 * <p>{@code ServerPipeline} passes one instance to the HTTP codec of each connection, and adds it
 * behind the codec. On the event loop only.
 */
public final class HeaderLimit extends ChannelInboundHandlerAdapter implements HttpHeadersFactory {
  private static final UnfinishedInputLimit UNFINISHED =
      new UnfinishedInputLimit(Runtime.getRuntime().maxMemory() / 64);

  /** The headers or trailers that the codec has begun and not passed on. */
  private @Nullable HttpHeaders unfinished;

  private int chargedBytes;

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    release(context);
    context.fireChannelRead(message);
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    int bytes = unfinished == null ? 0 : (int) MessageSize.ofHeaders(unfinished);
    if (bytes > chargedBytes) {
      UNFINISHED.charge(context.channel(), bytes - chargedBytes);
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
            if (size() == ProblemResponses.MAX_HEADERS) {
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
