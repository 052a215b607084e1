package io.replog.http.admin;

import io.replog.core.NodeRole;
import io.replog.core.NodeStatus;
import io.replog.node.api.ClusterView;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * The readiness of a master behind a Kubernetes Service, which leads only to ready pods. A standby
 * becomes ready when it has copied the log, so that a rolling upgrade waits for the copy. A master
 * that has the log stays ready while nobody leads, so that clients can still read and ask why.
 */
public final class ServiceReadiness {
  /** A restarted master has this long to lead before it becomes ready for reads alone. */
  private static final Duration TIME_TO_LEAD = Duration.ofSeconds(10);

  private final LongSupplier nanoClock;
  private final BooleanSupplier hasPreferredPeer;
  private long startedAtNanos;
  private boolean hasStartedWithLog;
  private boolean wasReady;

  /** The end of the secondaries' logs when this standby first knew them. */
  private long sequenceToCopy = Long.MAX_VALUE;

  /**
   * @param hasPreferredPeer whether the Service has another master that will stay in it
   */
  public ServiceReadiness(LongSupplier nanoClock, BooleanSupplier hasPreferredPeer) {
    this.hasPreferredPeer = hasPreferredPeer;
    this.nanoClock = nanoClock;
  }

  /** Records that the node has found the log of a cluster on its disk. */
  public synchronized void onStartedWithLog() {
    hasStartedWithLog = true;
    startedAtNanos = nanoClock.getAsLong();
  }

  /**
   * @param takesAppends whether the node leads, or knows the master that does
   */
  synchronized boolean isReady(ClusterView view, boolean takesAppends) {
    if (takesAppends) {
      long end =
          view.nodes().stream()
              .filter(node -> node.voting() && node.status() == NodeStatus.HEALTHY)
              .mapToLong(ClusterView.Secondary::lastSequence)
              .max()
              .orElse(Long.MAX_VALUE);
      sequenceToCopy = Math.min(sequenceToCopy, end);
      wasReady |= view.role() == NodeRole.MASTER || view.lastSequence() >= sequenceToCopy;
    }
    wasReady |=
        hasStartedWithLog && nanoClock.getAsLong() - startedAtNanos >= TIME_TO_LEAD.toNanos();
    boolean hasBetterPeer =
        view.readOnlyReason() == ClusterView.ReadOnlyReason.LOG_DAMAGED
            && view.masters().stream().anyMatch(other -> other.status() == NodeStatus.HEALTHY);
    boolean isCutOff =
        !takesAppends
            && view.nodes().stream().noneMatch(node -> node.status() == NodeStatus.HEALTHY);
    return wasReady && !hasBetterPeer && !(isCutOff && hasPreferredPeer.getAsBoolean());
  }
}
