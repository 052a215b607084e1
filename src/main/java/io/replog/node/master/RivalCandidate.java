package io.replog.node.master;

import io.replog.node.membership.MasterContext;
import io.replog.node.replicator.PeerSession;
import io.replog.replication.PeerMessage.ReplicaStatus;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.UUID;

/**
 * Tells a {@link Standby} that is sick, or has an empty log, to leave the takeover to a candidate
 * that is already copying the log. The standby could not lead sooner, and its copy would slow the
 * candidate's down. The wait ends early if the candidate is silent, cannot work or fails
 * repeatedly. A candidate that is slow gets the whole {@link #PATIENCE}. No safety rule relies on
 * this class.
 *
 * <p>On the node's thread only.
 */
final class RivalCandidate {
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  /** Allows for one split vote. */
  private static final int MAX_ATTEMPTS = 2;

  private final MasterContext context;
  private final long createdNanos;

  RivalCandidate(MasterContext context) {
    this.context = context;
    this.createdNanos = context.loop().nanoTime();
  }

  /** A rival with a slow disk would lose every race against a node that is merely full. */
  boolean isAbler() {
    return context.health().hasAbleRival() && context.timeWithoutMaster().compareTo(PATIENCE) < 0;
  }

  boolean isAhead() {
    if ((context.localLog().lastSequence() > 0 && !context.shouldStandBack())
        || context.timeWithoutMaster().compareTo(PATIENCE) >= 0) {
      return false;
    }
    List<ReplicaStatus> voters =
        context.secondaries().all().stream()
            .filter(PeerSession::hasReported)
            .map(PeerSession::replicaStatus)
            .filter(Objects::nonNull)
            .toList();
    long lastLed = voters.stream().mapToLong(ReplicaStatus::logEpoch).max().orElse(0);
    return voters.stream().anyMatch(voter -> awaitsRival(voter, lastLed));
  }

  private boolean awaitsRival(ReplicaStatus voter, long lastLed) {
    long attempts = voter.promisedEpoch() - lastLed;
    UUID candidate = voter.promisedTo();
    return voter.lastSequence() > 0
        && attempts > 0
        && attempts <= MAX_ATTEMPTS
        && candidate != null
        && !candidate.equals(context.state().store())
        && mayBeAlive(candidate)
        && context.otherMasters().nodeOf(candidate).map(context.health()::canWork).orElse(true);
  }

  /** A node that has just started has heard nobody yet. */
  private boolean mayBeAlive(UUID candidate) {
    return context.otherMasters().isHealthy(candidate)
        || context.loop().nanoTime() - createdNanos
            < context.config().detection().electionTimeout().toNanos();
  }
}
