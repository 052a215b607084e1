package io.replog.replication;

import io.replog.replication.PeerMessage.KeptStatus;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What a peer's release can do. No node sends its version, so this class infers each {@link
 * Capability} from one piece of evidence. The rules of a node ask it, and never look at a {@link
 * PeerFeature}. A capability without evidence counts as missing.
 */
public final class PeerRelease {
  /** What a rule may need of a peer. */
  public enum Capability {
    /** From 0.4.0. An earlier release would take a compacted log for a trimmed one. */
    KEEPS_FILES,

    /** From 0.4.0. The master gives a secondary a read index over the replication link. */
    CONFIRMS_READS,

    /** From 0.4.0. The secondary tells the master how much room its disk has. */
    REPORTS_FREE_SPACE,

    /**
     * From 0.5.0. The master counts a store only with its kept files. A master of 0.4.0 believes
     * that every seat has them, so it could remove the only seat that does.
     */
    COUNTS_ONLY_COMPLETE_STORES,

    /** From 0.5.0. The secondary reports a master without {@link #COUNTS_ONLY_COMPLETE_STORES}. */
    REPORTS_EARLIER_MASTERS,

    /**
     * From 0.5.0. The master reads idempotency keys from kept files. A master of 0.4.0 reads only
     * its log, so it would forget the keys that an erasure has moved.
     */
    READS_KEPT_KEYS,

    /** From 0.8.0. The secondary tells a standby of new entries, so the standby need not poll. */
    SERVES_SUBSCRIBERS
  }

  public static final PeerRelease UNKNOWN = new PeerRelease(Set.of(), false);

  /**
   * A standby that has answered a census of kept files. It has no link to the active master, and
   * secondaries pass on none of its features. But release 0.4.0 never answers.
   */
  public static final PeerRelease ANSWERS_CENSUS = new PeerRelease(Set.of(), true);

  private final Set<PeerFeature> features;
  private final boolean answersCensus;

  private PeerRelease(Set<PeerFeature> features, boolean answersCensus) {
    this.features = features;
    this.answersCensus = answersCensus;
  }

  /** Judges the peer by the features that it has named when the link opened. */
  public static PeerRelease of(PeerLink link) {
    return new PeerRelease(link.features(), false);
  }

  /** Judges a master by its number of lines in {@code kept/masters}; see {@link #savedLines}. */
  public static PeerRelease ofSavedLines(int lines) {
    return lines > 1 ? UNKNOWN : new PeerRelease(Set.of(PeerFeature.ABSENCE), false);
  }

  public boolean can(Capability capability) {
    return switch (capability) {
      case KEEPS_FILES -> features.contains(PeerFeature.KEPT_FILES);
      case CONFIRMS_READS -> features.contains(PeerFeature.READ_INDEX);
      case SERVES_SUBSCRIBERS -> features.contains(PeerFeature.SUBSCRIPTION);
      case REPORTS_FREE_SPACE -> features.contains(PeerFeature.FREE_SPACE);
      case COUNTS_ONLY_COMPLETE_STORES, REPORTS_EARLIER_MASTERS ->
          features.contains(PeerFeature.ABSENCE);
      case READS_KEPT_KEYS -> answersCensus || features.contains(PeerFeature.ABSENCE);
    };
  }

  /**
   * Returns how often {@code kept/masters} lists a master of this release. The second line marks
   * one that lacks {@link Capability#COUNTS_ONLY_COMPLETE_STORES}, because release 0.4.0 would read
   * a suffix as part of the name.
   */
  public int savedLines() {
    return can(Capability.COUNTS_ONLY_COMPLETE_STORES) ? 1 : 2;
  }

  /**
   * Returns the capability that the master in {@link KeptStatus#oldMaster} lacks. A fenced node has
   * no link to a master without kept files, so release 0.5.0 gave the field a second meaning.
   */
  public static Capability reportedLack(boolean isFenced) {
    return isFenced ? Capability.COUNTS_ONLY_COMPLETE_STORES : Capability.KEEPS_FILES;
  }

  /** Returns a master that lacks a capability according to a secondary's status, or null. */
  public static @Nullable String masterWithout(Capability capability, KeptStatus status) {
    return capability == reportedLack(status.isFenced()) ? status.oldMaster() : null;
  }
}
