package io.replog.node.master;

import io.replog.node.local.NodeLoop;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.UUID;

/**
 * What a candidate has learned from its failed {@link Takeover}s since a master last led. No safety
 * rule relies on it. On the node's thread only.
 */
final class FailedAttempts {
  private static final int MAX_DOUBLINGS = 3;

  /** After this time a slow voter counts again, because the others may be unable to vote. */
  private static final Duration AVOIDED_FOR = Duration.ofSeconds(5);

  private final NodeLoop loop;
  private final Set<UUID> slowSources = new HashSet<>();
  private long avoidedSinceNanos;
  private int doublings;

  FailedAttempts(NodeLoop loop) {
    this.loop = loop;
  }

  /** A voter may have a slow disk that it has not measured yet. */
  void onVotesLate() {
    doublings = Math.min(doublings + 1, MAX_DOUBLINGS);
  }

  Duration timeForVotes(Duration usual) {
    return usual.multipliedBy(1L << doublings);
  }

  void onSlowSource(UUID store) {
    slowSources.add(store);
    avoidedSinceNanos = loop.nanoTime();
  }

  /** Returns the stores whose votes the next attempt does without, if it can. */
  Set<UUID> avoided() {
    return loop.nanoTime() - avoidedSinceNanos < AVOIDED_FOR.toNanos()
        ? Set.copyOf(slowSources)
        : Set.of();
  }

  void reset() {
    doublings = 0;
    slowSources.clear();
  }
}
