package io.replog.node.retention;

import io.replog.core.Membership;
import io.replog.node.local.StreamHold.Need;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * All that a {@link Plan} depends on, at one moment of the active master.
 *
 * @param oldestKey the oldest sequence in the deduplication window
 * @param keysInFilesBefore earlier keys need not stay in the log, because a master reads them from
 *     kept files
 * @param lowestUncertified the oldest append that waits for signatures
 * @param archive the first entry that the nodes must keep for the archive's sake
 */
record Facts(
    long committed,
    long oldestKey,
    long keysInFilesBefore,
    long lowestUncertified,
    Streams streams,
    Limit archive,
    Copies copies) {

  /**
   * What the streams need.
   *
   * @param anchors the oldest entry from which a replay rebuilds the table of streams
   * @param beginnings the oldest live append
   * @param movableBefore the master may replace earlier anchors now
   * @param areImported whether the log has imported streams, which the table may not know yet
   */
  record Streams(Need anchors, Need beginnings, long movableBefore, boolean areImported) {}

  /**
   * Who else has the log.
   *
   * @param secondaries the seats and learners that have reported to this master
   * @param leftBehind the nodes that have made no progress for too long
   * @param longVacant the nodes whose seat has had no store for too long, so that only the copy of
   *     their learner counts
   */
  record Copies(
      Membership membership,
      List<Secondary> secondaries,
      Set<String> leftBehind,
      Set<String> longVacant) {
    /** Returns how much of the log a store has; 0 for a vacant seat, or before its first report. */
    long copiedBy(@Nullable UUID store) {
      return secondaries.stream()
          .filter(secondary -> store != null && store.equals(secondary.store()))
          .mapToLong(Secondary::copied)
          .findFirst()
          .orElse(0);
    }
  }

  /**
   * One secondary.
   *
   * @param copied the last sequence of the master's log that it has on its disk
   */
  record Secondary(String node, @Nullable UUID store, long copied) {}
}
