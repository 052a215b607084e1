package io.replog.http.response;

import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpRequestWrapper;
import io.micronaut.http.server.netty.NettyHttpRequest;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelOption;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AttributeKey;
import io.netty.util.concurrent.ScheduledFuture;
import io.replog.node.api.Node.Cancellable;
import io.replog.trust.Caller;
import io.replog.trust.MutualTls;
import java.nio.channels.ClosedChannelException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * The connection of a client. Controllers run tasks and timers on its event loop, and learn when it
 * closes. Uses Netty directly, because Micronaut reports a closed connection only while it writes a
 * response.
 */
public final class ClientConnection {
  /** The sender of the newest request. The framework has one request of a connection at a time. */
  public static final AttributeKey<Caller> CALLER = AttributeKey.valueOf("replog-caller");

  private static final AttributeKey<Boolean> IS_NODE = AttributeKey.valueOf("replog-is-node");
  private static final AttributeKey<Boolean> IS_LET_GO = AttributeKey.valueOf("replog-let-go");
  private static final AttributeKey<@Nullable Runnable> END_OF_WAIT =
      AttributeKey.valueOf("replog-end-of-wait");

  private static final WriteBufferWaterMark SMALL_UNSENT_OUTPUT =
      new WriteBufferWaterMark(1 << 10, 2 << 10);

  // Linux doubles these sizes.
  private static final int SEND_BUFFER_BYTES = 64 << 10;
  private static final int SMALL_SEND_BUFFER_BYTES = 12 << 10;
  private static final int LARGE_SEND_BUFFER_BYTES = 512 << 10;
  private static final int MAX_LARGE_SEND_BUFFERS = 32;

  /** For the whole process, because the kernel's buffers count toward its container's memory. */
  private static final Semaphore LARGE_SEND_BUFFERS = new Semaphore(MAX_LARGE_SEND_BUFFERS);

  private static final AttributeKey<Integer> SEND_BUFFER =
      AttributeKey.valueOf("replog-send-buffer");

  private final Channel channel;

  private final boolean acceptsGzip;

  public ClientConnection(Channel channel) {
    this(channel, false);
  }

  private ClientConnection(Channel channel, boolean acceptsGzip) {
    this.channel = channel;
    this.acceptsGzip = acceptsGzip;
  }

  public static ClientConnection of(HttpRequest<?> request) {
    return new ClientConnection(
        nettyRequest(request).getChannelHandlerContext().channel(),
        GzipChunks.isAccepted(request.getHeaders().getAll("Accept-Encoding")));
  }

  /** Returns the protocol version of a request. Micronaut reports HTTP/1.0 as HTTP/1.1. */
  public static HttpVersion version(HttpRequest<?> request) {
    return nettyRequest(request).getNativeRequest().protocolVersion();
  }

  private static NettyHttpRequest<?> nettyRequest(HttpRequest<?> request) {
    HttpRequest<?> inner = request;
    while (inner instanceof HttpRequestWrapper<?> wrapper) {
      inner = wrapper.getDelegate();
    }
    return (NettyHttpRequest<?>) inner;
  }

  /** Returns whether the client authenticated as a node of this cluster with mutual TLS. */
  public boolean isNode() {
    Boolean known = channel.attr(IS_NODE).get();
    if (known == null) { // the session throws an exception for each client without a certificate
      SSLSession session = session(channel);
      known = session != null && MutualTls.isNode(session);
      channel.attr(IS_NODE).set(known);
    }
    return known;
  }

  /** Returns the sender of the newest request. */
  public Caller caller() {
    return Objects.requireNonNullElse(channel.attr(CALLER).get(), Caller.ANONYMOUS);
  }

  /** Returns the TLS session of a connection, null if the connection is not encrypted. */
  public static @Nullable SSLSession session(Channel channel) {
    SslHandler tls = channel.pipeline().get(SslHandler.class);
    return tls == null ? null : tls.engine().getSession();
  }

  /** Returns whether the request asks for a compressed response. */
  public boolean acceptsGzip() {
    return acceptsGzip;
  }

  public Channel channel() {
    return channel;
  }

  /** Makes the connection keep little output, in the node and the kernel, if its client stalls. */
  public void useSmallBuffers() {
    channel.config().setWriteBufferWaterMark(SMALL_UNSENT_OUTPUT);
  }

  /**
   * Sets the size of the kernel's send buffer, unless it is set. Without a size, each client that
   * stops reading keeps 4 MiB in the kernel. A size ends the kernel's tuning for good, so a
   * replication link must never get one. On the event loop only.
   */
  public void limitSendBuffer() {
    if (!channel.hasAttr(SEND_BUFFER) && channel.isActive()) {
      setSendBuffer(hasSmallBuffers() ? SMALL_SEND_BUFFER_BYTES : SEND_BUFFER_BYTES);
    }
  }

  private void setSendBuffer(int bytes) {
    channel.attr(SEND_BUFFER).set(bytes);
    channel.config().setOption(ChannelOption.SO_SNDBUF, bytes);
  }

  /** Returns true after {@link #useSmallBuffers}. */
  public boolean hasSmallBuffers() {
    return channel.config().getWriteBufferHighWaterMark() == SMALL_UNSENT_OUTPUT.high();
  }

  /**
   * Gives the connection a large send buffer until it closes, if one is free. A round trip carries
   * at most one buffer. On the event loop only.
   *
   * @param isEndless such responses leave half of the buffers to those that end
   */
  void tryLargeSendBuffer(boolean isEndless) {
    if (channel.isActive()
        && (!isEndless || LARGE_SEND_BUFFERS.availablePermits() > MAX_LARGE_SEND_BUFFERS / 2)
        && !(channel.hasAttr(SEND_BUFFER)
            && channel.attr(SEND_BUFFER).get() == LARGE_SEND_BUFFER_BYTES)
        && LARGE_SEND_BUFFERS.tryAcquire()) {
      channel.closeFuture().addListener(_ -> LARGE_SEND_BUFFERS.release());
      setSendBuffer(LARGE_SEND_BUFFER_BYTES);
    }
  }

  /** Runs a short task on the connection's event loop, which also writes the response. */
  public void execute(Runnable task) {
    channel.eventLoop().execute(task);
  }

  /**
   * Computes a result on an executor. If the connection closes first, skips the work and fails with
   * {@link ClosedChannelException}: the framework releases a request only when its response is
   * complete.
   */
  public <T> CompletableFuture<T> supply(Executor executor, Supplier<T> work) {
    CompletableFuture<T> result = new CompletableFuture<>();
    AtomicBoolean isDecided = new AtomicBoolean();
    Cancellable closeListener =
        onClose(
            () -> {
              if (!isDecided.getAndSet(true)) {
                execute(() -> result.completeExceptionally(new ClosedChannelException()));
              }
            });
    whileOpen(executor)
        .execute(
            () -> {
              closeListener.close();
              if (!isDecided.getAndSet(true)) {
                var _ = result.completeAsync(work, Runnable::run);
              }
            });
    return result;
  }

  /** Wraps an executor so that it skips tasks that start after the connection has closed. */
  public Executor whileOpen(Executor executor) {
    return task ->
        executor.execute(
            () -> {
              if (channel.isActive()) {
                task.run();
              }
            });
  }

  /** Ends the wait of a request, on the event loop: after a delay, or at {@link #endWait}. */
  public Cancellable after(Duration delay, Runnable end) {
    var timer = channel.eventLoop().schedule(end, delay.toMillis(), TimeUnit.MILLISECONDS);
    channel.attr(END_OF_WAIT).set(end);
    return () -> {
      timer.cancel(false);
      channel.attr(END_OF_WAIT).compareAndSet(end, null);
    };
  }

  /** Makes a long poll answer now. On the event loop only. */
  public void endWait() {
    Runnable end = channel.attr(END_OF_WAIT).getAndSet(null);
    if (end != null) {
      end.run();
    }
  }

  /**
   * Ends the connection after the next response that can say so, because another node may serve the
   * client better. From any thread.
   */
  public void letGo() {
    channel.attr(IS_LET_GO).set(true);
  }

  /** Returns true after {@link #letGo}. */
  public static boolean isLetGo(Channel channel) {
    return channel.hasAttr(IS_LET_GO);
  }

  /** Takes a half-close for a disconnection, until the result is closed. On the event loop only. */
  public Cancellable closeAtEndOfInput() {
    Boolean before = channel.config().getOption(ChannelOption.ALLOW_HALF_CLOSURE);
    channel.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, false);
    if (channel instanceof DuplexChannel socket && socket.isInputShutdown()) {
      var _ = channel.close();
    }
    return () -> channel.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, before);
  }

  /** Runs a short task on the event loop after a delay. */
  public Cancellable schedule(Duration delay, Runnable task) {
    return cancelling(channel.eventLoop().schedule(task, delay.toMillis(), TimeUnit.MILLISECONDS));
  }

  /** Runs a short task on the event loop periodically. */
  public Cancellable every(Duration period, Runnable task) {
    long ms = period.toMillis();
    return cancelling(channel.eventLoop().scheduleAtFixedRate(task, ms, ms, TimeUnit.MILLISECONDS));
  }

  /**
   * Calls back when the connection closes; at once if it is closed already.
   *
   * @return removes the callback. Callers must close it after the response, because the connection
   *     stays open for further requests
   */
  public Cancellable onClose(Runnable callback) {
    ChannelFutureListener listener = future -> callback.run();
    channel.closeFuture().addListener(listener);
    return () -> channel.closeFuture().removeListener(listener);
  }

  private static Cancellable cancelling(ScheduledFuture<?> timer) {
    return () -> timer.cancel(false);
  }
}
