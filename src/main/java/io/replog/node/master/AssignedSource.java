package io.replog.node.master;

import io.replog.core.NodeStatus;
import io.replog.node.api.ClusterView;
import io.replog.node.membership.MasterContext;
import io.replog.node.replicator.PeerSession;
import io.replog.replication.PeerMessage.ReplicaStatus;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Spreads the standbys over the secondaries, for {@link StandbyCatchUp}. In the order of their ids,
 * the standbys take the secondaries in turn. A standby moves to its secondary once that is current.
 * It still leaves a source that is slow or behind, and then stays away for a while.
 *
 * <p>No safety rule relies on this class. On the node's thread only.
 */
final class AssignedSource {
  private static final int HEARTBEATS_TO_STAY_AWAY = 120;

  private final MasterContext context;

  /** The longest log that the sources had reported at the last heartbeat. */
  private long knownEnd = Long.MAX_VALUE;

  /** The assigned secondary, if the standby was subscribed to it at the last heartbeat. */
  private @Nullable PeerSession used;

  private int heartbeatsToStayAway;

  AssignedSource(MasterContext context) {
    this.context = context;
  }

  /**
   * Called at every heartbeat. Returns the secondary to which the standby should move now, if any.
   *
   * @param sources the secondaries from which the standby may copy
   */
  @Nullable PeerSession tick(List<PeerSession> sources, @Nullable PeerSession subscription) {
    PeerSession assigned = assigned(sources);
    boolean hasLeft = used != null && used == assigned && subscription != used;
    heartbeatsToStayAway =
        hasLeft ? HEARTBEATS_TO_STAY_AWAY : Math.max(0, heartbeatsToStayAway - 1);
    used = assigned == subscription ? assigned : null;
    // the status of the subscription is newer than the others, which answer the last heartbeat
    long end = sources.stream().mapToLong(AssignedSource::lastSequence).max().orElse(knownEnd);
    long needed = Math.min(knownEnd, end);
    knownEnd = end;
    if (assigned == null || subscription == null || used != null || heartbeatsToStayAway > 0) {
      return null;
    }
    return lastSequence(assigned) >= needed && canReplace(assigned, subscription) ? assigned : null;
  }

  /** The standby has subscribed to the secondary that {@link #tick} has returned. */
  void onMoved(PeerSession assigned) {
    used = assigned;
  }

  private @Nullable PeerSession assigned(List<PeerSession> sources) {
    List<PeerSession> ordered =
        sources.stream().sorted(Comparator.comparing(PeerSession::node)).toList();

    ClusterView.Active active = context.active();
    if (ordered.isEmpty() || active == null) {
      return null;
    }
    long standbysBefore =
        context.otherMasters().alive().stream()
            .filter(node -> !node.equals(active.node()))
            .filter(node -> node.compareTo(context.config().id()) < 0)
            .count();
    return ordered.get((int) (standbysBefore % ordered.size()));
  }

  private boolean canReplace(PeerSession assigned, PeerSession subscription) {
    ReplicaStatus status = assigned.replicaStatus();
    ReplicaStatus present = subscription.replicaStatus();
    return status != null
        && present != null
        && status.logEpoch() == present.logEpoch()
        && status.start().before() <= context.localLog().lastSequence()
        && assigned.status() == NodeStatus.HEALTHY
        && !assigned.isSlowSource();
  }

  private static long lastSequence(PeerSession source) {
    ReplicaStatus status = source.replicaStatus();
    return status == null ? 0 : status.lastSequence();
  }
}
