package io.replog.node.stream;

import io.replog.node.membership.MasterContext;
import io.replog.node.replicator.PeerSession;
import io.replog.replication.PeerMessage.ReplicaStatus;
import java.util.UUID;

/**
 * The clock on which TTLs count. It follows the master's monotonic time, but only while clients can
 * use streams: it stops without a quorum, and skips a pause of the process. On the node's thread
 * only.
 */
final class StreamClock {
  /** A shorter silence is no outage, however short the heartbeats are. */
  private static final long MIN_SILENCE_MILLIS = 600;

  private static final long MAX_GRACE_MILLIS = 60_000;
  private static final long NANOS_PER_MILLI = 1_000_000;

  private final MasterContext context;
  private final long silenceMillis;
  private long startMillis;
  private long resumedMillis;
  private long countedNanos;
  private long tickNanos;
  private boolean wasUsable;

  StreamClock(MasterContext context) {
    this.context = context;
    long heartbeat = context.config().detection().heartbeat().toMillis();
    this.silenceMillis = Math.max(MIN_SILENCE_MILLIS, 2 * heartbeat);
  }

  /** Continues the clock of earlier masters. */
  void start(long latestUseMillis) {
    startMillis = latestUseMillis;
    resumedMillis = latestUseMillis;
    tickNanos = context.loop().nanoTime();
    wasUsable = true;
  }

  /** Called at every heartbeat after the start. */
  void tick(boolean mayWrite) {
    boolean wasRunning = isRunning();
    countedNanos += nanosSinceTick();
    tickNanos = context.loop().nanoTime();
    wasUsable = mayWrite && context.state().membership().writeQuorum(this::isInContact);
    if (!wasRunning) {
      resumedMillis = millis();
    }
  }

  long millis() {
    return startMillis + (countedNanos + nanosSinceTick()) / NANOS_PER_MILLI;
  }

  /** Returns false in an outage, and after a pause until the next heartbeat. */
  boolean isRunning() {
    return wasUsable && context.loop().nanoTime() - tickNanos <= silenceMillis * NANOS_PER_MILLI;
  }

  /**
   * Adds a grace to the time that a TTL has left. A request during an outage may have reached no
   * node, so its client gets the time to come back. An outage within the grace does not extend it,
   * or a master that often pauses would expire nothing.
   */
  long withGrace(long leftMillis, long ttlSeconds) {
    long now = millis();
    long noticed = now + leftMillis + 2 * silenceMillis; // the clock stops this late
    long from = Math.min(resumedMillis, Math.max(noticed, startMillis));
    return Math.max(leftMillis, from + Math.min(ttlSeconds * 1000, MAX_GRACE_MILLIS) - now);
  }

  private long nanosSinceTick() {
    long passed = context.loop().nanoTime() - tickNanos;
    return wasUsable ? Math.min(passed, silenceMillis * NANOS_PER_MILLI) : 0;
  }

  private boolean isInContact(UUID store) {
    for (PeerSession session : context.secondaries().all()) {
      ReplicaStatus status = session.replicaStatus();
      long silence = session.lastContactMillis();
      if (status != null
          && store.equals(status.store())
          && 0 <= silence
          && silence <= silenceMillis) {
        return true;
      }
    }
    return false;
  }
}
