package io.replog.node.stream;

import io.replog.node.membership.MasterContext;
import io.replog.node.replicator.PeerSession;
import io.replog.replication.PeerMessage.ReplicaStatus;
import java.util.UUID;

/**
 * The clock on which TTLs count. It follows the master's monotonic time, but only while clients can
 * use streams: it stops without a quorum or while the master holds requests, and skips a pause of
 * the process. On the node's thread only.
 */
final class StreamClock {
  /** A shorter silence is no outage, however short the heartbeats are. */
  private static final long MIN_SILENCE_MILLIS = 600;

  /** A node's report of uses may wait 3 s for the unreachable master before the node repeats it. */
  static final long MIN_GRACE_MILLIS = 4_000;

  static final long MAX_GRACE_MILLIS = 60_000;

  private static final long NANOS_PER_MILLI = 1_000_000;

  private final MasterContext context;
  private final long silenceMillis;
  private final SilentNodes silentNodes;
  private long startMillis;
  private long resumedMillis;

  /** The end of the log in the last outage. */
  private long outageSequence;

  private long countedNanos;
  private long tickNanos;
  private boolean wasUsable;

  StreamClock(MasterContext context) {
    this.context = context;
    long heartbeat = context.config().detection().heartbeat().toMillis();
    this.silenceMillis = Math.max(MIN_SILENCE_MILLIS, 2 * heartbeat);
    this.silentNodes = new SilentNodes(context, silenceMillis);
  }

  /** Continues the clock of earlier masters. */
  void start(long latestUseMillis) {
    startMillis = latestUseMillis;
    resumedMillis = latestUseMillis;
    outageSequence = context.localLog().lastSequence();
    tickNanos = context.loop().nanoTime();
    wasUsable = true;
  }

  /** Called at every heartbeat after the start. */
  void tick(boolean mayWrite) {
    boolean wasRunning = isRunning();
    boolean wasPaused = wasUsable && !wasRunning;
    countedNanos += nanosSinceTick();
    tickNanos = context.loop().nanoTime();
    wasUsable = mayWrite && context.state().membership().writeQuorum(this::isInContact);
    if (wasPaused || !wasUsable) {
      outageSequence = context.localLog().lastSequence();
    } else if (wasRunning) {
      silentNodes.tick(millis(), startMillis);
    }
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
   *
   * @param anchor of the stream; no report of a stream from after the outage is stuck
   */
  long withGrace(long leftMillis, long ttlSeconds, long anchor) {
    long now = millis();
    long noticed = now + leftMillis + 2 * silenceMillis; // the clock stops this late
    long from = Math.min(resumedMillis, Math.max(noticed, startMillis));
    long least = anchor <= outageSequence ? MIN_GRACE_MILLIS : 0;
    return Math.max(
        silentNodes.delay(leftMillis, ttlSeconds, anchor, now),
        from + Math.clamp(ttlSeconds * 1000, least, MAX_GRACE_MILLIS) - now);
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
