package io.replog.node.membership;

import io.replog.node.local.BootstrapMode;
import io.replog.node.replicator.PeerSession;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a master that has lost its directory from acknowledging appends into a second log, if its
 * secondaries register themselves. Such a master cannot ask them before it founds a cluster, so it
 * learns of the first log only when they register (docs/internals/membership.md, <i>Bootstrap</i>).
 *
 * <p>On the node's thread only.
 */
public final class SecondLogGuard {
  /** A secondary without a master registers every second, and each time makes three attempts. */
  private static final Duration TIME_TO_REGISTER = Duration.ofSeconds(2);

  private final MasterContext context;

  /** The ids of removed secondaries of another cluster. They register again while they run. */
  private final Set<String> removed = new HashSet<>();

  private long startedNanos;

  SecondLogGuard(MasterContext context) {
    this.context = context;
  }

  /** Called once the node accepts registrations. */
  public void onStarted() {
    startedNanos = context.loop().nanoTime();
  }

  /** Returns whether writes must wait, because a secondary with the first log may yet show it. */
  public boolean awaitsSecondaries() {
    if (!mayBeSecondLog()) {
      return false;
    }
    long overdue = context.loop().nanoTime() - startedNanos - TIME_TO_REGISTER.toNanos();
    return overdue < context.config().detection().unhealthy().toNanos()
        && refusal() == null
        && (overdue < 0
            || context.secondaries().all().stream()
                .anyMatch(session -> !session.hasReported() && !session.wasInOtherCluster()));
  }

  /** Returns why this master takes no writes, or null. */
  public @Nullable String refusal() {
    if (!mayBeSecondLog() || context.secondaries().all().isEmpty()) {
      return null;
    }
    List<String> foreign =
        context.secondaries().all().stream()
            .filter(PeerSession::wasInOtherCluster)
            .map(PeerSession::node)
            .filter(node -> !removed.contains(node))
            .sorted()
            .toList();
    return foreign.isEmpty()
        ? null
        : ("this master has begun a new log, but these secondaries have the log of another cluster:"
                + " %s. To continue that log, start the master with its earlier data directory, or"
                + " with an empty one and --join. To keep the new log, start it with --new-cluster,"
                + " or stop and remove these secondaries")
            .formatted(String.join(", ", foreign));
  }

  /** Returns whether the first configuration must wait, because it ends this guard for good. */
  boolean holdsFirstConfiguration() {
    return awaitsSecondaries() || refusal() != null;
  }

  /** Called when an operator removes a secondary. */
  void onRemoval(String node) {
    if (context.secondaries().byNode(node).filter(PeerSession::wasInOtherCluster).isPresent()) {
      removed.add(node);
    }
  }

  /** The first configuration comes with the first voting secondary. */
  private boolean mayBeSecondLog() {
    return context.state().membership().committed().version() == 0
        && !context.hasDeclaredMembers()
        && context.config().bootstrap() != BootstrapMode.FORCED;
  }
}
