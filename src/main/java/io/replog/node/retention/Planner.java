package io.replog.node.retention;

import io.replog.core.CommitTracker;
import io.replog.node.local.ArchiveLifecycle;
import io.replog.node.local.LocalLog;
import io.replog.node.local.StreamHold;
import io.replog.node.membership.MasterContext;
import io.replog.node.replicator.Replicators;
import io.replog.storage.kept.ServedCatalog;
import java.util.function.LongSupplier;

/**
 * Collects the {@link Facts} of the active master for each {@link Plan}. On the node's thread only.
 */
final class Planner {
  private final MasterContext context;
  private final Replicators replicators;
  private final LongSupplier oldestKey;
  private final CommitTracker<?> tracker;
  private final Imports imports;
  private final Absences absences;
  private long keysMoveBefore;

  Planner(
      MasterContext context,
      Replicators replicators,
      LongSupplier oldestKey,
      CommitTracker<?> tracker,
      Imports imports,
      Absences absences) {
    this.context = context;
    this.replicators = replicators;
    this.oldestKey = oldestKey;
    this.tracker = tracker;
    this.imports = imports;
    this.absences = absences;
  }

  Plan plan(long wanted, Purpose purpose) {
    return Plan.of(
        new Facts(
            context.localLog().committedSequence(),
            oldestKey.getAsLong(),
            keysInFilesBefore(),
            tracker.lowestUncertified(),
            streams(),
            archive(),
            copies()),
        wanted,
        purpose);
  }

  void letKeysMoveBefore(long seal) {
    keysMoveBefore = seal;
  }

  long keysInFilesBefore() {
    ServedCatalog catalog = context.history().kept().published();
    return Math.max(keysMoveBefore, catalog == null ? 0 : catalog.boundary().sequence());
  }

  Limit archive() {
    ArchiveLifecycle archive = context.history().archiveLifecycle();
    Obstacle why;
    if (archive.isUploading()) {
      why = Obstacle.Plain.UNARCHIVED;
    } else if (archive.isOfOriginal()) {
      why = Obstacle.Plain.ARCHIVE_OF_ORIGINAL;
    } else if (archive.isReadOnly()) {
      why = Obstacle.Plain.ARCHIVE_READ_ONLY;
    } else {
      why =
          context.history().archiveNote().isEnding()
              ? Obstacle.Plain.ARCHIVE_NEEDED
              : Obstacle.Plain.ARCHIVE_NOT_SET;
    }
    return new Limit(archive.keepFrom(), why);
  }

  /**
   * Anchors move once the log after them is four times the table, or they would chase each other.
   */
  private Facts.Streams streams() {
    LocalLog localLog = context.localLog();
    StreamHold hold = localLog.streams().hold();
    return new Facts.Streams(
        hold.anchors(),
        hold.beginnings(),
        localLog.log().startKeeping(4 * localLog.streams().memoryBytes()),
        imports.hasStreams());
  }

  private Facts.Copies copies() {
    return new Facts.Copies(
        context.state().membership(),
        replicators.stream()
            .map(one -> new Facts.Secondary(one.node(), one.store(), one.unneededUpTo()))
            .toList(),
        absences.withoutEntries(),
        absences.longVacant());
  }
}
