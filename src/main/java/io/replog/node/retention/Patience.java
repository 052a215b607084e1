package io.replog.node.retention;

import io.replog.core.Hash;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * How long the master has waited for one secondary: for its log, for its seat, and for its kept
 * files. It counts heartbeats, so a pause of the master counts against nobody. A secondary that is
 * left behind stays so until it makes progress; a new link is no progress.
 */
final class Patience {
  /**
   * One heartbeat of the master.
   *
   * @param limit the number of heartbeats that the master waits now
   * @param isDiskLow whether slow progress is no longer enough
   * @param lastSequence the end of the master's log
   */
  record Beat(long limit, boolean isDiskLow, long lastSequence) {}

  private @Nullable UUID store;
  private long mostCopied;

  /** The end of the master's log when the secondary last kept up. */
  private long goal;

  private long waitedForLog;
  private boolean holdsLog = true;

  private long waitedForSeat;
  private boolean isLongVacant;

  private @Nullable Hash lastCatalog;
  private long missingFiles;
  private long waitedForFiles;
  private boolean holdsSteps = true;

  /**
   * Notes how far the secondary has the log.
   *
   * @param current the store that it has reported, if any
   * @param isFollowing whether it answers, and its log is reconciled
   */
  void onLog(Beat beat, @Nullable UUID current, long copied, boolean isFollowing) {
    if (!Objects.equals(store, current)) {
      store = current;
      mostCopied = 0;
      lastCatalog = null;
    }
    boolean keepsUp = isFollowing && copied >= goal;
    boolean isProgress = keepsUp || (copied > mostCopied && !beat.isDiskLow());
    goal = keepsUp ? beat.lastSequence() : goal;
    mostCopied = Math.max(mostCopied, copied);
    waitedForLog = isProgress ? 0 : waitedForLog + 1;
    holdsLog = isProgress || (holdsLog && waitedForLog <= beat.limit());
  }

  /** Notes whether the node has a seat that its present store does not hold. */
  void onSeat(Beat beat, boolean isVacant) {
    waitedForSeat = isVacant ? waitedForSeat + 1 : 0;
    isLongVacant = isVacant && (isLongVacant || waitedForSeat > beat.limit());
  }

  /**
   * Notes how far the secondary has the kept files. Call it after {@link #onLog}.
   *
   * @param catalog the catalog that it obeys, if it has all files of that one
   * @param missing the number of files that it lacks; null without a report
   */
  void onFiles(Beat beat, boolean lacksFiles, @Nullable Hash catalog, @Nullable Long missing) {
    boolean hasNewCatalog = catalog != null && !catalog.equals(lastCatalog);
    boolean hasFetched = missing != null && missing < missingFiles && !beat.isDiskLow();
    lastCatalog = hasNewCatalog ? catalog : lastCatalog;
    missingFiles = missing == null ? missingFiles : missing;
    // the withdrawal of an offer that it has not fetched must not erase the wait
    waitedForFiles =
        hasNewCatalog || hasFetched ? 0 : Math.max(0, waitedForFiles + (lacksFiles ? 1 : -1));
    waitedForFiles = holdsSteps ? waitedForFiles : Math.min(waitedForFiles, beat.limit());
    holdsSteps =
        holdsLog
            && (hasNewCatalog || !lacksFiles || (holdsSteps && waitedForFiles <= beat.limit()));
  }

  /** Returns whether the master keeps the entries that the secondary lacks. */
  boolean holdsLog() {
    return holdsLog;
  }

  boolean isLongVacant() {
    return isLongVacant;
  }

  /** A secondary that returns holds the log at once, but the steps only once it has the files. */
  boolean isLeftBehind() {
    return !holdsSteps;
  }

  long mostCopied() {
    return mostCopied;
  }

  @Nullable Hash lastCatalog() {
    return lastCatalog;
  }
}
