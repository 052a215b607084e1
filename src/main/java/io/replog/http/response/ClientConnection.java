package io.replog.http.response;

import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpRequestWrapper;
import io.micronaut.http.server.netty.NettyHttpRequest;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.ScheduledFuture;
import io.replog.http.tenant.FairQueueHandler;
import io.replog.http.tenant.RoundRobinExecutor;
import io.replog.http.tenant.Tenant;
import io.replog.node.api.Node.Cancellable;
import io.replog.trust.MutualTls;
import java.nio.channels.ClosedChannelException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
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
  private static final String TENANT = "replog.tenant";

  private final Channel channel;

  /** Null if the request has no authenticated tenant, so that the connection's tenant applies. */
  private final @Nullable Tenant tenant;

  /** Null if the connection is closed already. */
  private final @Nullable FairQueueHandler queue;

  public ClientConnection(Channel channel) {
    this(channel, null);
  }

  /** Creates the connection of a request whose token belongs to the given tenant. */
  public ClientConnection(Channel channel, @Nullable Tenant tenant) {
    this.tenant = tenant;
    this.channel = channel;
    this.queue = channel.pipeline().get(FairQueueHandler.class);
  }

  public static ClientConnection of(HttpRequest<?> request) {
    return new ClientConnection(
        nettyRequest(request).getChannelHandlerContext().channel(),
        request.getAttribute(TENANT, Tenant.class).orElse(null));
  }

  /**
   * Records the tenant that has sent a request. The connection's tenant can be another one, because
   * a client can pipeline a request with another token.
   */
  public static void setTenant(HttpRequest<?> request, Tenant tenant) {
    request.setAttribute(TENANT, tenant);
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
    SSLSession session = session(channel);
    return session != null && MutualTls.isNode(session);
  }

  /** Returns the TLS session of a connection, null if the connection is not encrypted. */
  public static @Nullable SSLSession session(Channel channel) {
    SslHandler tls = channel.pipeline().get(SslHandler.class);
    return tls == null ? null : tls.engine().getSession();
  }

  public Channel channel() {
    return channel;
  }

  /** Runs a short task on the connection's event loop, which also writes the response. */
  public void execute(Runnable task) {
    channel.eventLoop().execute(task);
  }

  /**
   * Runs a task on the event loop within the time slice of the connection's tenant, after the
   * earlier tasks of this method.
   */
  public void executeInTurn(Runnable task) {
    execute(queue == null ? task : () -> queue.execute(task));
  }

  /**
   * Runs a task on the event loop that hands work to the node, and charges this work to the tenant.
   * From any thread.
   *
   * @param costNanos the node's estimated time for the work
   * @param inTurn whether the task waits for the tenant's next time slice
   */
  public void handOver(Runnable task, long costNanos, boolean inTurn) {
    FairQueueHandler turns = queue;
    if (turns == null) {
      execute(task);
    } else if (!channel.eventLoop().inEventLoop()) {
      execute(() -> handOver(task, costNanos, inTurn));
    } else if (inTurn) {
      turns.executeCharged(() -> handOver(task, costNanos, false));
    } else {
      turns.charge(costNanos);
      execute(task);
    }
  }

  /**
   * Computes a result on an executor, charged to the connection's tenant. If the connection closes
   * first, skips the work and fails with {@link ClosedChannelException}: the framework releases a
   * request only when its response is complete.
   */
  public <T> CompletableFuture<T> supply(Executor executor, Supplier<T> work) {
    CompletableFuture<T> result = new CompletableFuture<>();
    AtomicBoolean isDecided = new AtomicBoolean();
    Cancellable closeListener =
        onClose(
            () -> {
              if (!isDecided.getAndSet(true)) {
                // in turn: a client can close thousands of connections at once
                executeInTurn(() -> result.completeExceptionally(new ClosedChannelException()));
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

  /**
   * Wraps an executor so that it charges tasks to the connection's tenant, and skips tasks that
   * start after the connection has closed.
   */
  public Executor whileOpen(Executor executor) {
    return task -> executor.execute(new RoundRobinExecutor.Task(tenant(), channel::isActive, task));
  }

  /** Like {@link #whileOpen}, for tasks that must run because they release memory. */
  public Executor charging(Executor executor) {
    return task -> executor.execute(new RoundRobinExecutor.Task(tenant(), () -> true, task));
  }

  /** Returns whether the client has sent a request without the token that this node requires. */
  public boolean isAnonymous() {
    return tenant().equals(Tenant.Unauthenticated.ANONYMOUS);
  }

  /** Returns the tenant of the request, or else of the connection. From any thread. */
  public Tenant tenant() {
    if (tenant != null) {
      return tenant;
    }
    return queue == null ? Tenant.Unauthenticated.NEW : queue.tenant();
  }

  /** Runs a short task on the event loop once after a delay. */
  public Cancellable after(Duration delay, Runnable task) {
    return cancelling(channel.eventLoop().schedule(task, delay.toMillis(), TimeUnit.MILLISECONDS));
  }

  /** Runs a short task on the event loop periodically. */
  Cancellable every(Duration period, Runnable task) {
    long ms = period.toMillis();
    return cancelling(channel.eventLoop().scheduleAtFixedRate(task, ms, ms, TimeUnit.MILLISECONDS));
  }

  /**
   * Calls back when the connection closes; at once if it is closed already. A client that shuts
   * down its sending side (a TCP half-close) counts as disconnected.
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
