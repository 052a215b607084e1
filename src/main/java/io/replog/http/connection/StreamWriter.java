package io.replog.http.connection;

import io.micronaut.buffer.netty.NettyReadBufferFactory;
import io.micronaut.core.io.buffer.ReadBuffer;
import io.netty.channel.Channel;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.LastHttpContent;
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

  private final PipeliningHandler handler;
  private final Channel channel;
  private boolean waitsForClient;

  StreamWriter(PipeliningHandler handler) {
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
    channel
        .eventLoop()
        .execute(
            () -> {
              handler.send(new DefaultHttpContent(NettyReadBufferFactory.toByteBuf(piece)));
              waitsForClient = true;
              resume();
            });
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
