package io.replog.node.secondary;

import io.replog.core.NodeState;
import io.replog.node.health.Health;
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
  private final Health health;
  private final RandomGenerator random;
  private @Nullable PendingVote pendingVote;
  private long masterHeardAtNanos;
  private Duration electionTimeout;

  /** The open link of the master or candidate. Without one, its silence is not that of a save. */
  private @Nullable IncomingLink followed;

  /** When the master last stepped down; null once it leads again, or another one does. */
  private @Nullable Long steppedDownAtNanos;

  VoteGranter(
      NodeConfig config, NodeLoop loop, LocalLog localLog, Health health, RandomGenerator random) {
    this.health = health;
    this.config = config;
    this.loop = loop;
    this.localLog = localLog;
    this.random = random;
    this.electionTimeout = config.detection().electionTimeout();
    restartElectionTimeout();
  }

  /**
   * Restarts the election timeout, since the current master was heard or this node has just
   * started. A master that has stepped down still confirms reads, so its messages count again only
   * after an election timeout.
   */
  void restartElectionTimeout() {
    if (steppedDownAtNanos != null
        && loop.nanoTime() - steppedDownAtNanos < config.detection().electionTimeout().toNanos()) {
      return;
    }
    steppedDownAtNanos = null;
    masterHeardAtNanos = loop.nanoTime();
    electionTimeout =
        config
            .detection()
            .electionTimeout()
            .plusNanos(random.nextLong(config.detection().electionTimeout().toNanos() + 1));
  }

  /**
   * Returns whether the current master has been silent for {@link #patienceFor} a standby, and this
   * node has run for that long.
   */
  boolean isMasterSilent(IncomingLink standby) {
    return timeSinceMasterHeard().compareTo(patienceFor(standby)) >= 0;
  }

  /** Returns the election timeout with the time for saves, of which a quick standby needs less. */
  Duration patienceFor(IncomingLink standby) {
    return followed == null || steppedDownAtNanos != null
        ? electionTimeout
        : electionTimeout.plus(
            health.allowanceAgainst(standby.node(), followed.node(), localLog.committedSequence()));
  }

  void follow(IncomingLink link) {
    followed = link;
  }

  void onClosed(IncomingLink link) {
    followed = followed == link ? null : followed;
  }

  /** Time since the current master was heard last. */
  Duration timeSinceMasterHeard() {
    return Duration.ofNanos(loop.nanoTime() - masterHeardAtNanos);
  }

  /** The current master steps down, so that candidates need not wait for the election timeout. */
  void onStepDown() {
    steppedDownAtNanos = loop.nanoTime();
    // more than any election timeout: the random timeout is at most twice the configured one
    masterHeardAtNanos = loop.nanoTime() - 3 * config.detection().electionTimeout().toNanos();
  }

  /** The promise is on disk. The vote is sent once the log is on disk as well. */
  void onPromised(IncomingLink peer, long epoch) {
    follow(peer);
    restartElectionTimeout();
    pendingVote = new PendingVote(peer, epoch, localLog.lastSequence());
    localLog.requestFsync();
  }

  /** Drops the pending vote, since this node has promised another epoch or has withdrawn. */
  void reset() {
    steppedDownAtNanos = null;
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
  @Nullable String refusal(IncomingLink candidate, Mastership mastership) {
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
    if (!incumbent && !isMasterSilent(candidate)) {
      return "no election timeout has passed since the master was heard";
    }
    if (localLog.failure() != null) {
      return "the disk failed: " + localLog.failure();
    }
    return localLog.isFsyncOverdue() ? "an fsync is overdue" : null;
  }
}
