package io.replog.http.forward;

import io.micronaut.http.HttpResponse;
import io.replog.core.NodeRole;
import io.replog.http.connection.ConnectionDrain;
import io.replog.http.problem.Problem.Kind;
import io.replog.http.response.ClientConnection;
import io.replog.http.settings.HttpSettings;
import io.replog.node.api.Node;
import jakarta.inject.Singleton;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Lets a request wait for a master to lead. Only a request that no master has taken is repeated, so
 * it needs no key. A held request occupies its connection and the memory of its body, which both
 * have limits. Thread-safe.
 */
@Singleton
public final class RequestHold {
  private static final Duration MIN_PAUSE = Duration.ofMillis(20);
  private static final Duration MAX_PAUSE = Duration.ofMillis(200);

  private final Node node;
  private final Duration limit;
  private final ConnectionDrain drain;
  private boolean hasMaster;
  private long masterLostAtNanos = System.nanoTime();

  RequestHold(Node node, HttpSettings settings, ConnectionDrain drain) {
    this.node = node;
    this.limit = settings.proxy().hold();
    this.drain = drain;
    if (limit.isPositive()) {
      var _ = node.onClusterChange(this::observe);
      observe();
    }
  }

  /** Returns whether this node is a standby, or is about to step down and then has to forward. */
  public boolean mayNeedAnotherMaster() {
    return node.mayHandOver() || node.role() == NodeRole.STANDBY || drain.hasBegun();
  }

  /**
   * Schedules another attempt on the event loop, or returns false if the client gets this response.
   * In an outage that has outlasted the limit, clients get the refusal at once.
   *
   * @param timeout the client's own limit
   */
  public boolean retries(
      HttpResponse<?> response,
      long beganNanos,
      @Nullable Duration timeout,
      ClientConnection connection,
      Runnable attempt) {
    // a master that has stepped down may have more clients than it can forward for at once
    boolean isCrowded = drain.hasBegun() && Kind.OVERLOADED.matches(response);
    if (!Kind.NOT_ACTIVE.matches(response) && !Kind.NOT_MASTER.matches(response) && !isCrowded) {
      return false;
    }
    long waited = System.nanoTime() - beganNanos;
    boolean isOver =
        Math.max(waited, nanosWithoutMaster()) >= limit.toNanos()
            || (timeout != null && Duration.ofNanos(waited).compareTo(timeout) >= 0);
    if (!isOver) {
      long pause = Math.clamp(waited / 4, MIN_PAUSE.toNanos(), MAX_PAUSE.toNanos());
      var _ = connection.channel().eventLoop().schedule(attempt, pause, TimeUnit.NANOSECONDS);
    }
    return !isOver;
  }

  private synchronized void observe() {
    if (hasMaster) {
      masterLostAtNanos = System.nanoTime();
    }
    hasMaster = node.cluster().active() != null;
  }

  private synchronized long nanosWithoutMaster() {
    return hasMaster ? 0 : System.nanoTime() - masterLostAtNanos;
  }
}
