package io.replog.archive;

import io.replog.core.LogStart;
import io.replog.storage.log.SegmentedLog;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the {@link Origin} of a new era. A recovery or restore may have given up archived entries,
 * so the new era continues an earlier one only as far as their hashes agree.
 */
record OriginSearch(SegmentedLog log, long committed, long nowMillis) {
  private static final Logger LOG = LoggerFactory.getLogger(OriginSearch.class);

  Origin originOf(EraDirectory directory) {
    LogStart start = log.start();
    Origin best =
        new Origin(
            Origin.NO_PARENT, start.sequence(), start.sequence(), nowMillis, start.hashBefore());
    for (EraDirectory earlier : EraDirectory.all(directory.store(), directory.cluster())) {
      if (earlier.era() < directory.era() && earlier.findOrigin().isPresent()) {
        ArchivedLog parent = new ArchivedLog(earlier);
        long shared = lastShared(parent);
        if (shared > 0 && shared + 1 >= best.ownFirst()) {
          best =
              new Origin(
                  earlier.era(),
                  parent.first(),
                  shared + 1,
                  nowMillis,
                  log.hashAt(shared).orElseThrow());
        }
      }
    }
    return best;
  }

  /** Returns the end of the last local frame that both logs have; 0 if there is none. */
  private long lastShared(ArchivedLog parent) {
    long low = Math.max(parent.first(), log.firstSequence()) - 1;
    long high = Math.min(committed, parent.firstMissing(low + 1) - 1);
    long shared = 0;
    // usually the logs agree up to the end
    for (long probe = high; low <= high; probe = (low + high) >>> 1) {
      if (agrees(parent, probe)) {
        shared = probe;
        low = probe + 1;
      } else {
        high = probe - 1;
      }
    }
    return shared;
  }

  private boolean agrees(ArchivedLog parent, long sequence) {
    try {
      return log.hashAt(sequence).equals(Optional.of(parent.startAt(sequence + 1).hashBefore()));
    } catch (ArchiveException.Damaged e) {
      LOG.warn(
          "the new era does not build on entry {} of era {}: {}",
          sequence,
          parent.era(),
          e.getMessage());
      return false;
    }
  }
}
