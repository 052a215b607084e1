package io.replog.http.append;

import io.micronaut.http.HttpResponse;
import io.replog.http.connection.ConnectionDrain;
import io.replog.http.problem.Problem.Kind;
import io.replog.http.settings.HttpSettings;
import io.replog.node.api.Node;
import jakarta.inject.Singleton;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Decides how long an append waits for a master to lead. {@link AppendExchange} repeats only an
 * append that no master has taken, so it needs no key. A held append occupies its connection and
 * the memory of its body, which both have limits. Thread-safe.
 */
@Singleton
final class AppendHold {
  private static final Duration MIN_PAUSE = Duration.ofMillis(20);
  private static final Duration MAX_PAUSE = Duration.ofMillis(200);

  private final Duration limit;
  private final ConnectionDrain drain;
  private boolean hasMaster;
  private long masterLostAtNanos = System.nanoTime();

  AppendHold(Node node, HttpSettings settings, ConnectionDrain drain) {
    this.limit = settings.proxy().hold();
    this.drain = drain;
    if (limit.isPositive()) {
      var _ = node.onClusterChange(() -> observe(node));
      observe(node);
    }
  }

  /** Returns whether this node is about to step down, and may then have to forward an append. */
  boolean expectsTakeover() {
    return drain.hasBegun();
  }

  /**
   * Returns the time until the next attempt, or null if the client gets this response. In an outage
   * that has outlasted the limit, clients get the refusal at once.
   *
   * @param timeout the client's own limit
   */
  @Nullable Duration pauseAfter(
      HttpResponse<?> response, long beganNanos, @Nullable Duration timeout) {
    // a master that has stepped down may have more clients than it can forward for at once
    boolean isCrowded = drain.hasBegun() && Kind.OVERLOADED.matches(response);
    if (!Kind.NOT_ACTIVE.matches(response) && !Kind.NOT_MASTER.matches(response) && !isCrowded) {
      return null;
    }
    long waited = System.nanoTime() - beganNanos;
    boolean isOver =
        Math.max(waited, nanosWithoutMaster()) >= limit.toNanos()
            || (timeout != null && Duration.ofNanos(waited).compareTo(timeout) >= 0);
    return isOver
        ? null
        : Duration.ofNanos(Math.clamp(waited / 4, MIN_PAUSE.toNanos(), MAX_PAUSE.toNanos()));
  }

  private synchronized void observe(Node node) {
    if (hasMaster) {
      masterLostAtNanos = System.nanoTime();
    }
    hasMaster = node.cluster().active() != null;
  }

  private synchronized long nanosWithoutMaster() {
    return hasMaster ? 0 : System.nanoTime() - masterLostAtNanos;
  }
}
