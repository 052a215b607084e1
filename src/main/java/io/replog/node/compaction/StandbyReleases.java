package io.replog.node.compaction;

import io.replog.node.kept.KeptCensus;
import io.replog.node.membership.MasterContext;
import io.replog.replication.PeerMessage.DiskReport;
import io.replog.replication.PeerRelease;
import io.replog.replication.PeerRelease.Capability;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Finds out for one erasure whether every standby {@linkplain Capability#READS_KEPT_KEYS reads the
 * keys in kept files}. A {@link KeptCensus} gives the evidence. On the node's thread only.
 */
final class StandbyReleases {
  /** For each question, every node opens all its kept files. */
  private static final Duration PAUSE = Duration.ofSeconds(15);

  private final MasterContext context;
  private final Holders holders;
  private final long era;
  private final Map<String, PeerRelease> releases = new HashMap<>();
  private long seal;
  private boolean hasAnswers;
  private long nextQuestionNanos;

  StandbyReleases(MasterContext context, Holders holders, long era) {
    this.context = context;
    this.holders = holders;
    this.era = era;
  }

  /** Asks the standbys that have not answered during the erasure of a seal, if that is due. */
  void ask(long ofSeal) {
    long now = context.loop().nanoTime();
    if (seal != ofSeal) {
      seal = ofSeal;
      releases.clear();
      hasAnswers = false;
      nextQuestionNanos = now;
    }
    Set<String> unknown = unknown(seal);
    KeptCensus census = context.kept().census();
    if (!unknown.isEmpty() && !census.isRunning() && now - nextQuestionNanos >= 0) {
      nextQuestionNanos = now + PAUSE.toNanos();
      census.ask(
          unknown,
          answers -> {
            answers.keySet().forEach(node -> releases.put(node, PeerRelease.ANSWERS_CENSUS));
            hasAnswers = true;
          });
    }
  }

  /** Returns whether the standbys have had the time to answer during the erasure of a seal. */
  boolean hasAsked(long ofSeal) {
    return seal == ofSeal && hasAnswers;
  }

  /**
   * Returns the standbys that may forget keys. As in all of an erasure, departed ones do not count.
   */
  Set<String> unknown(long ofSeal) {
    Set<String> nodes = new TreeSet<>();
    for (DiskReport disk : holders.disks(era, Long.MAX_VALUE)) {
      PeerRelease release = releases.getOrDefault(disk.node(), PeerRelease.UNKNOWN);
      if (!disk.hasDeparted() && !(seal == ofSeal && release.can(Capability.READS_KEPT_KEYS))) {
        nodes.add(disk.node());
      }
    }
    nodes.removeAll(holders.statuses().keySet());
    nodes.remove(context.config().id());
    return nodes;
  }
}
