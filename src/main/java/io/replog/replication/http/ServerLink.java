package io.replog.replication.http;

import io.micronaut.buffer.netty.NettyReadBufferFactory;
import io.micronaut.core.io.buffer.ReadBuffer;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.reactivestreams.Subscriber;
import org.reactivestreams.Subscription;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The server end of a stream: reads the body of the request and publishes the body of the response.
 */
final class ServerLink extends HttpLink implements Publisher<ReadBuffer> {
  private static final Logger LOG = LoggerFactory.getLogger(ServerLink.class);

  private final Channel channel;
  private final Duration openTimeout;
  private final NettyReadBufferFactory buffers;
  private final Consumer<ServerLink> whenEnded;
  private volatile @Nullable Subscriber<? super ReadBuffer> response;

  // only accessed on the event loop
  private long demand;
  private boolean draining;

  /**
   * @param openTimeout time until the peer must have sent its hello
   * @param whenEnded called once when the link ends
   */
  ServerLink(
      Channel channel, Duration openTimeout, long queueLimitBytes, Consumer<ServerLink> whenEnded) {
    super(channel.eventLoop(), queueLimitBytes);
    this.channel = channel;
    this.openTimeout = openTimeout;
    this.buffers = NettyReadBufferFactory.of(channel.alloc());
    this.whenEnded = whenEnded;
    setChannel(channel);
  }

  /** Starts to read. Must be called on the event loop after the handler is set. */
  void read(Publisher<ReadBuffer> request) {
    var _ =
        channel
            .closeFuture()
            .addListener((ChannelFutureListener) done -> end("the peer closed the connection"));
    deadline(openTimeout, this::onHelloTimeout);
    request.subscribe(new Request());
  }

  /**
   * The server's timeout for request bodies does not apply to streams, so this class must close a
   * stream without a hello.
   */
  private void onHelloTimeout() {
    long ms = openTimeout.toMillis();
    LOG.info(
        "closed a replication link without a hello from={} afterMs={}",
        channel.remoteAddress(),
        ms);
    end("no hello within " + ms + " ms");
  }

  @Override
  public void subscribe(Subscriber<? super ReadBuffer> subscriber) {
    response = subscriber;
    subscriber.onSubscribe(
        new Subscription() {
          @Override
          public void request(long count) {
            if (loop.inEventLoop()) {
              addDemand(count);
            } else {
              loop.execute(() -> addDemand(count));
            }
          }

          @Override
          public void cancel() {
            response = null;
            end("the peer closed the connection");
          }
        });
  }

  private void addDemand(long count) {
    demand = demand + count < 0 ? Long.MAX_VALUE : demand + count;
    drain();
  }

  @Override
  void drain() {
    Subscriber<? super ReadBuffer> subscriber = response;
    if (subscriber == null || draining || !channel.isActive()) {
      return;
    }
    draining = true;
    while (demand > 0) {
      ByteBuf piece = outbox.next(channel.alloc(), 0, 0);
      if (piece == null) {
        break;
      }
      demand--;
      int count = piece.readableBytes();
      subscriber.onNext(buffers.adapt(piece));
      outbox.written(count);
    }
    draining = false;
  }

  @Override
  void onHello() {
    cancelDeadline();
  }

  @Override
  void onEnd() {
    whenEnded.accept(this);
  }

  private final class Request implements Subscriber<ReadBuffer> {
    /**
     * Requests everything at once. There is no need for backpressure, because the event loop
     * handles each piece before it reads the next one.
     */
    @Override
    public void onSubscribe(Subscription subscription) {
      subscription.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(ReadBuffer piece) {
      ByteBuf bytes = NettyReadBufferFactory.toByteBuf(piece);
      try {
        received(bytes);
      } finally {
        bytes.release();
      }
    }

    @Override
    public void onError(Throwable cause) {
      end("connection lost: " + cause.getMessage());
    }

    @Override
    public void onComplete() {
      end("the peer ended the link");
    }
  }
}
