package io.replog.node.stream;

import io.replog.core.NodeStatus;
import io.replog.node.api.ClusterView;
import io.replog.node.membership.MasterContext;
import io.replog.node.replicator.PeerSession;

/**
 * Delays the end of TTLs for the nodes that a working master does not hear, because their clients
 * may be using streams. Such a node refuses these reads after half a TTL, so a dead node does not
 * delay an expiry for ever. Times are those of the {@link StreamClock}. On the node's thread only.
 */
final class SilentNodes {
  private final MasterContext context;
  private final long silenceMillis;

  /** When the last of the silent nodes fell silent. */
  private long sinceMillis;

  /** The last heartbeat with a silent node, and the end of the log then. */
  private long seenMillis;

  private long seenSequence;
  private boolean isAnySilent;

  SilentNodes(MasterContext context, long silenceMillis) {
    this.context = context;
    this.silenceMillis = silenceMillis;
  }

  /**
   * Called at every heartbeat at which the master has a quorum.
   *
   * @param startMillis when this master began
   */
  void tick(long nowMillis, long startMillis) {
    long shortest = Long.MAX_VALUE;
    for (PeerSession session : context.secondaries().all()) {
      long silence = session.lastContactMillis();
      if (silence < 0 || silence > silenceMillis) {
        shortest = Math.min(shortest, silence < 0 ? nowMillis - startMillis : silence);
      }
    }
    for (ClusterView.Master master : context.otherMasters().view()) {
      Long silence = master.lastContactMs();
      if (silence != null && master.status() != NodeStatus.HEALTHY) {
        shortest = Math.min(shortest, silence);
      }
    }
    isAnySilent = shortest != Long.MAX_VALUE;
    if (isAnySilent) {
      long since = nowMillis - shortest;
      boolean areReportsDue = nowMillis - seenMillis <= StreamClock.MIN_GRACE_MILLIS;
      sinceMillis = areReportsDue ? Math.max(sinceMillis, since) : since;
      seenMillis = nowMillis;
      seenSequence = context.localLog().lastSequence();
    }
  }

  /**
   * Returns the time that a TTL has left if it waits for the reports of silent nodes. A node that
   * falls silent again and again adds no more than one silence does.
   *
   * @param anchor of the stream; no report of a stream from after the silence is stuck
   */
  long delay(long leftMillis, long ttlSeconds, long anchor, long nowMillis) {
    if (anchor > seenSequence) {
      return leftMillis;
    }
    long longest = 2000 * ttlSeconds + StreamClock.MIN_GRACE_MILLIS;
    long end = Math.min(sinceMillis, nowMillis + leftMillis) + longest;
    long reported = isAnySilent ? end : seenMillis + StreamClock.MIN_GRACE_MILLIS;
    return Math.max(leftMillis, Math.min(end, reported) - nowMillis);
  }
}
