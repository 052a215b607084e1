package io.replog.node.secondary;

import io.replog.core.NodeState;
import io.replog.node.local.LocalLog;
import io.replog.node.local.NodeConfig;
import io.replog.node.local.NodeLoop;
import io.replog.replication.PeerMessage.Mastership;
import java.time.Duration;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether this secondary votes for a candidate (docs/internals/takeover.md, <i>Becoming
 * master</i>, step 1). It grants a vote if the candidate's epoch is above the promised one and the
 * current master was silent for an election timeout. The master with which this log was reconciled
 * last need not wait for that silence.
 *
 * <p>Use on the node's thread only.
 */
final class VoteGranter {
  /** A granted vote that is sent once the log is on disk up to {@code lastSequence}. */
  record PendingVote(IncomingLink peer, long epoch, long lastSequence) {}

  private final NodeConfig config;
  private final NodeLoop loop;
  private final LocalLog localLog;
  private final RandomGenerator random;
  private @Nullable PendingVote pendingVote;
  private long masterHeardAtNanos;
  private Duration electionTimeout;

  VoteGranter(NodeConfig config, NodeLoop loop, LocalLog localLog, RandomGenerator random) {
    this.config = config;
    this.loop = loop;
    this.localLog = localLog;
    this.random = random;
    this.electionTimeout = config.detection().electionTimeout();
    restartElectionTimeout();
  }

  /**
   * Restarts the election timeout, since the current master was heard or this node has just
   * started.
   */
  void restartElectionTimeout() {
    masterHeardAtNanos = loop.nanoTime();
    electionTimeout =
        config
            .detection()
            .electionTimeout()
            .plusNanos(random.nextLong(config.detection().electionTimeout().toNanos() + 1));
  }

  /**
   * Returns whether the current master has been silent for an election timeout, and this node has
   * run for that long.
   */
  boolean isMasterSilent() {
    return loop.nanoTime() - masterHeardAtNanos >= electionTimeout.toNanos();
  }

  /** Time until the election timeout ends; negative after that. */
  Duration timeUntilMasterIsSilent() {
    return electionTimeout.minus(timeSinceMasterHeard());
  }

  /** Time since the current master was heard last. */
  Duration timeSinceMasterHeard() {
    return Duration.ofNanos(loop.nanoTime() - masterHeardAtNanos);
  }

  /** The current master steps down, so that candidates need not wait for the election timeout. */
  void onStepDown() {
    // more than any election timeout: the random timeout is at most twice the configured one
    masterHeardAtNanos = loop.nanoTime() - 3 * config.detection().electionTimeout().toNanos();
  }

  /** The promise is on disk. The vote is sent once the log is on disk as well. */
  void onPromised(IncomingLink peer, long epoch) {
    restartElectionTimeout();
    pendingVote = new PendingVote(peer, epoch, localLog.lastSequence());
    localLog.requestFsync();
  }

  /** Drops the pending vote, since this node has promised another epoch or has withdrawn. */
  void reset() {
    pendingVote = null;
  }

  /**
   * Returns the pending vote if it may be sent now, and null otherwise. Each vote is returned once.
   */
  @Nullable PendingVote dueVote() {
    PendingVote vote = pendingVote;
    boolean due =
        vote != null
            && vote.epoch() == localLog.state().promisedEpoch()
            && localLog.durableSequence() >= vote.lastSequence()
            && localLog.failure() == null;
    if (!due) {
      return null;
    }
    pendingVote = null;
    return vote;
  }

  /**
   * Returns why this node does not vote for a candidate, null if it does. The candidate compares
   * the logs itself: it adopts the best log of its voters.
   */
  @Nullable String refusal(Mastership mastership) {
    NodeState state = localLog.state();
    if (state.clusterId() == null) {
      return "this store belongs to no cluster yet";
    }
    if (!state.clusterId().equals(mastership.clusterId())) {
      return "this store belongs to cluster "
          + state.clusterId()
          + ", not "
          + mastership.clusterId();
    }
    if (mastership.epoch() <= state.promisedEpoch()) {
      return "this store has already promised epoch " + state.promisedEpoch();
    }
    // True if the candidate is the master with which this log was reconciled last.
    boolean incumbent = mastership.store().equals(state.logEpochStore());
    if (!incumbent && !isMasterSilent()) {
      return "no election timeout has passed since the master was heard";
    }
    if (localLog.failure() != null) {
      return "the disk failed: " + localLog.failure();
    }
    return null;
  }
}
