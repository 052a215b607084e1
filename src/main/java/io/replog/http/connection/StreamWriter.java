package io.replog.http.connection;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.micronaut.buffer.netty.NettyReadBufferFactory;
import io.micronaut.core.io.buffer.ReadBuffer;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.LastHttpContent;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscription;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.BaseSubscriber;

/**
 * Sends the streamed response of an {@link Exchange}, one piece after the other as the client takes
 * them. The publisher may signal on any thread.
 */
final class StreamWriter extends BaseSubscriber<ReadBuffer> {
  private static final Logger LOG = LoggerFactory.getLogger(StreamWriter.class);
  private static final int LINE_END = '\r' << 8 | '\n';

  private final PipeliningHandler handler;
  private final Channel channel;
  private boolean waitsForClient;

  /** Null unless the response has chunks. */
  private final @Nullable ChannelHandlerContext beforeCodec;

  StreamWriter(PipeliningHandler handler, boolean hasChunks) {
    this.beforeCodec =
        hasChunks ? handler.context().pipeline().context(HttpServerCodec.class) : null;
    this.handler = handler;
    this.channel = handler.context().channel();
  }

  /** Requests the next piece if the client has taken the last one. On the event loop only. */
  void resume() {
    if (waitsForClient && channel.isWritable()) {
      waitsForClient = false;
      request(1);
    }
  }

  @Override
  protected void hookOnSubscribe(Subscription subscription) {
    request(1);
  }

  @Override
  protected void hookOnNext(ReadBuffer piece) {
    if (channel.eventLoop().inEventLoop()) {
      send(piece);
    } else {
      channel.eventLoop().execute(() -> send(piece));
    }
  }

  private void send(ReadBuffer piece) {
    ByteBuf bytes = NettyReadBufferFactory.toByteBuf(piece);
    if (beforeCodec != null && bytes.isReadable()) {
      var _ = beforeCodec.writeAndFlush(framed(bytes));
    } else {
      handler.send(new DefaultHttpContent(bytes));
    }
    waitsForClient = true;
    resume();
  }

  /** Returns an HTTP chunk in one buffer. Netty's encoder would write three. */
  private ByteBuf framed(ByteBuf bytes) {
    String length = Integer.toHexString(bytes.readableBytes());
    ByteBuf chunk = channel.alloc().ioBuffer(length.length() + bytes.readableBytes() + 4);
    chunk.writeCharSequence(length, US_ASCII);
    chunk.writeShort(LINE_END).writeBytes(bytes).writeShort(LINE_END);
    bytes.release();
    return chunk;
  }

  @Override
  protected void hookOnComplete() {
    channel.eventLoop().execute(() -> handler.send(LastHttpContent.EMPTY_LAST_CONTENT));
  }

  @Override
  protected void hookOnError(Throwable failure) {
    LOG.warn("a response ends early to={}: {}", channel.remoteAddress(), failure.toString());
    channel.eventLoop().execute(handler::cutOff);
  }
}
