package io.replog.http.connection;

import static java.util.Objects.requireNonNull;

import io.micronaut.runtime.graceful.GracefulShutdownCapable;
import io.micronaut.runtime.graceful.GracefulShutdownConfiguration;
import io.netty.channel.Channel;
import jakarta.inject.Singleton;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Moves the clients of a stopping node elsewhere without failing a request. To close an idle
 * connection can cross the client's next request, so busy clients first get {@code Connection:
 * close} with a response. Thread-safe.
 */
@Singleton
public final class ConnectionDrain implements GracefulShutdownCapable {
  /** Longer than a relay runs. Later, a client may get its address. */
  private static final Duration RELAY_TIME = Duration.ofSeconds(30);

  private record Relay(InetAddress address, long endNanos) {}

  private final Duration gracePeriod;
  private final Set<PipeliningHandler> open = ConcurrentHashMap.newKeySet();
  private volatile List<PipeliningHandler> earlier = List.of();
  private volatile boolean hasBegun;
  private volatile @Nullable Relay relay;
  private volatile @Nullable Channel listener;

  public ConnectionDrain(GracefulShutdownConfiguration shutdown) {
    gracePeriod = shutdown.getGracePeriod();
  }

  /** Records the channel that accepts the server's connections. */
  public void onListening(Channel channel) {
    listener = channel;
  }

  /** Tracks a connection until it closes. On its event loop only. */
  public void add(Channel channel, PipeliningHandler handler) {
    open.add(handler);
    channel.closeFuture().addListener(_ -> open.remove(handler));
    Relay from = relay;
    boolean isRelayed =
        from != null
            && System.nanoTime() - from.endNanos() < 0
            && channel.remoteAddress() instanceof InetSocketAddress remote
            && from.address().equals(remote.getAddress());
    if (hasBegun || isRelayed) {
      handler.closeAfterNextRequest();
    }
  }

  /** Keeps no connection that comes through the {@link ConnectionRelay} of a stopping node. */
  public void expectRelay(InetAddress address) {
    relay = new Relay(address, System.nanoTime() + RELAY_TIME.toNanos());
  }

  /** From now on each response to a client ends its connection. */
  public void begin() {
    hasBegun = true;
    earlier = List.copyOf(open);
    earlier.forEach(one -> one.context().executor().execute(one::closeAfterNextRequest));
  }

  public boolean hasBegun() {
    return hasBegun;
  }

  /** Gives all further connections to a relay instead of the server. */
  public void divert(ConnectionRelay to) {
    requireNonNull(listener).pipeline().addFirst(to);
  }

  /** Closes the connections from before {@link #begin}, each after its last response. */
  public void closeIdle() {
    earlier.forEach(one -> one.context().executor().execute(one::closeWhenIdle));
  }

  /**
   * Resets the connections that are still open after the grace period of the server's stop. The
   * framework would wait another 15 s for a client that sends or reads slowly.
   */
  @Override
  public CompletionStage<?> shutdownGracefully() {
    CompletableFuture.delayedExecutor(gracePeriod.toNanos(), TimeUnit.NANOSECONDS)
        .execute(() -> open.forEach(one -> LingeringClose.abort(one.context().channel())));
    return CompletableFuture.completedStage(null);
  }

  /** Returns whether every connection has had its last response. */
  public boolean isComplete() {
    return open.stream().allMatch(PipeliningHandler::isFinished);
  }

  /** Like {@link #isComplete}, but for the connections of other nodes, whose links do not end. */
  public boolean isCompleteForClients() {
    return open.stream().allMatch(one -> one.isFinished() || one.servesNode());
  }
}
