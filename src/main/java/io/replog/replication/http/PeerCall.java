package io.replog.replication.http;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultLastHttpContent;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.LastHttpContent;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/**
 * One request of {@link PeerHttp} and its response. The call reads the body only as fast as its
 * subscriber takes it. Any thread may call the public methods; callbacks must not block.
 */
public final class PeerCall {
  private static final String HANDLER = "call";
  private static final int PART_BYTES = 32 << 10;

  /** So much of a response counts as progress. A node that only trickles must not hold a call. */
  private static final int PROGRESS_BYTES = 8 << 10;

  private static final Duration UPLOAD_CHECK = Duration.ofMillis(500);

  /**
   * BoringSSL's names for the alerts that only a handshake sends. In TLS 1.3 the client ends its
   * handshake, and sends the request, before the server has checked the client's certificate.
   */
  private static final Pattern CERTIFICATE_REJECTED =
      Pattern.compile("ALERT_\\w*(CERTIFICATE|UNKNOWN_CA|DECRYPT_ERROR)");

  private final HttpRequest request;
  private final Consumer<Channel> pool;
  private final CompletableFuture<HttpResponse> head = new CompletableFuture<>();
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private final Sinks.Many<byte[]> parts = Sinks.many().unicast().onBackpressureBuffer();
  private volatile boolean hasBegun;

  // On the loop only
  private @Nullable ByteBuf unsent;
  private @Nullable Channel channel;
  private int queuedBytes;
  private int bytesSinceProgress;
  private @Nullable SilenceTimer silence;
  private @Nullable SilenceTimer silenceBeforeHead;

  PeerCall(HttpRequest request, byte[] body, Consumer<Channel> pool) {
    this.request = request;
    this.unsent = Unpooled.wrappedBuffer(body);
    this.pool = pool;
  }

  /** Completes with the status and the headers of the response. */
  public CompletableFuture<HttpResponse> head() {
    return head;
  }

  /** Returns the body for one subscriber. A cancellation aborts the call. */
  public Flux<byte[]> body() {
    return parts
        .asFlux()
        .doOnNext(part -> onLoop(() -> countQueued(-part.length)))
        .doOnCancel(this::cancel);
  }

  /**
   * Collects the body, in place of {@link #body}. Aborts the call if it fails.
   *
   * @param onGrowth gets the length so far; may throw to fail the result
   */
  @SuppressWarnings("NullAway") // only an empty Mono gives null, and this one has a value
  public CompletableFuture<byte[]> collect(long maxBytes, IntConsumer onGrowth) {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    return body()
        .handle(
            (part, result) -> {
              if (all.size() + part.length > maxBytes) {
                result.error(new IOException("the response has more than " + maxBytes + " bytes"));
              } else {
                onGrowth.accept(all.size() + part.length);
                all.writeBytes(part);
              }
            })
        .then(Mono.fromSupplier(all::toByteArray))
        .toFuture();
  }

  /**
   * Fails the call with a {@link TimeoutException} once neither the request nor the response has
   * advanced for this time, unless the call waits for its own subscriber. The first limit stays.
   */
  public PeerCall limitSilence(Duration time) {
    onLoop(
        () -> {
          if (silence == null) {
            silence = newTimer(time, () -> onSilence(time));
          }
        });
    return this;
  }

  /** Like {@link #limitSilence}, but the response's body may take any time. */
  public void limitSilenceBeforeHead(Duration time) {
    onLoop(() -> silenceBeforeHead = newTimer(time, this::requireHead));
  }

  /** Fails the call unless the response begins within this time, even if the request advances. */
  public void headWithin(Duration time) {
    onLoop(() -> newTimer(time, this::requireHead));
  }

  private SilenceTimer newTimer(Duration time, Runnable task) {
    SilenceTimer timer = new SilenceTimer(PeerHttp.LOOP, time, task);
    onEnd(timer::cancel);
    return timer;
  }

  private void onSilence(Duration time) {
    if (queuedBytes < PART_BYTES) {
      timeOut();
    } else {
      silence = null;
      limitSilence(time);
    }
  }

  private void requireHead() {
    if (!head.isDone()) {
      timeOut();
    }
  }

  private void timeOut() {
    abort(new TimeoutException("no complete response in time"));
  }

  private void onProgress() {
    bytesSinceProgress = 0;
    if (silence != null) {
      silence.onProgress();
    }
    if (silenceBeforeHead != null) {
      silenceBeforeHead.onProgress();
    }
  }

  /** Runs a task when the whole response has arrived or the call has failed. */
  public void onEnd(Runnable task) {
    var _ = ended.thenRun(task);
  }

  /** After a failure, false means that the other node cannot have acted on the request. */
  public boolean hasBegun() {
    return hasBegun;
  }

  /** Fails the call and closes its connection, unless the call has ended. */
  public void cancel() {
    abort(new IOException("this node has canceled the request"));
  }

  void abort(Throwable why) {
    onLoop(
        () -> {
          if (ended.complete(null)) {
            unsent = null;
            if (channel != null) {
              var _ = channel.close();
            }
            head.completeExceptionally(why);
            parts.tryEmitError(why);
          }
        });
  }

  /** Takes a connection over. The handler of its last call has watched it while it was idle. */
  void attach(Channel connection) {
    channel = connection;
    if (connection.pipeline().get(HANDLER) != null) {
      connection.pipeline().remove(HANDLER);
    }
    connection.pipeline().addLast(HANDLER, new Inbound());
    if (ended.isDone()) {
      var _ = connection.close();
    }
  }

  void send() {
    if (channel != null && !ended.isDone()) {
      var _ = channel.write(request);
      if (unsent != null && unsent.readableBytes() > PROGRESS_BYTES) {
        var upload = SendQueues.watch(channel, UPLOAD_CHECK, this::onProgress);
        onEnd(() -> upload.cancel(false));
      }
      sendPart(channel);
    }
  }

  /** One part at a time, because Netty copies what it gets into direct memory. */
  private void sendPart(Channel connection) {
    ByteBuf rest = unsent;
    if (rest == null) {
      return;
    }
    boolean isLast = rest.readableBytes() <= PART_BYTES;
    boolean hasBytes = rest.isReadable();
    unsent = isLast ? null : rest;
    hasBegun = isLast; // a node acts only on a complete request
    connection
        .writeAndFlush(
            isLast
                ? new DefaultLastHttpContent(rest)
                : new DefaultHttpContent(rest.readRetainedSlice(PART_BYTES)))
        .addListener(
            written -> {
              if (!written.isSuccess()) {
                if (hasBytes) { // the other node has not got the end of the body
                  hasBegun = false;
                }
                abort(written.cause());
              } else if (!isLast) {
                onProgress();
                PeerHttp.LOOP.execute(() -> sendPart(connection));
              }
            });
  }

  private void countQueued(int bytes) {
    bytesSinceProgress += Math.max(0, bytes);
    if (bytesSinceProgress >= PROGRESS_BYTES || queuedBytes >= PART_BYTES) {
      onProgress(); // the other node could send nothing while the queue was full
    }
    queuedBytes += bytes;
    if (channel != null && !ended.isDone()) {
      channel.config().setAutoRead(queuedBytes < PART_BYTES);
    }
  }

  private static void onLoop(Runnable task) {
    if (PeerHttp.LOOP.inEventLoop()) {
      task.run();
    } else {
      PeerHttp.LOOP.execute(task);
    }
  }

  private final class Inbound extends SimpleChannelInboundHandler<HttpObject> {
    @Override
    protected void channelRead0(ChannelHandlerContext context, HttpObject part) throws IOException {
      if (ended.isDone() || part.decoderResult().isFailure()) {
        throw new IOException("the response is not valid HTTP", part.decoderResult().cause());
      }
      if (part instanceof HttpResponse response) {
        head.complete(response);
      }
      if (part instanceof HttpContent content && content.content().isReadable()) {
        countQueued(content.content().readableBytes());
        parts.tryEmitNext(ByteBufUtil.getBytes(content.content()));
      }
      if (part instanceof LastHttpContent && ended.complete(null)) {
        if (unsent == null && HttpUtil.isKeepAlive(head.resultNow())) {
          context.channel().config().setAutoRead(true);
          pool.accept(context.channel());
        } else {
          unsent = null;
          var _ = context.close();
        }
        parts.tryEmitComplete();
      }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      abort(new IOException("the other node has closed the connection"));
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      if (!head.isDone()
          && cause.getCause() instanceof SSLException alert
          && CERTIFICATE_REJECTED.matcher(String.valueOf(alert.getMessage())).find()) {
        hasBegun = false;
      }
      abort(cause);
      var _ = context.close();
    }
  }
}
