package io.replog.node.retention;

import io.replog.node.local.ArchiveLifecycle;
import io.replog.node.local.LocalLog;
import io.replog.node.membership.MasterContext;
import io.replog.storage.log.SealedSegment;
import org.jspecify.annotations.Nullable;

/**
 * Follows a {@link Plan} by deleting whole segments. Heartbeats carry {@link #keepFrom} to the
 * secondaries, and standbys trim like them. On the node's thread only.
 */
final class SegmentTrimmer {
  /** One check of the store covers segments up to this size, so that its evidence is fresh. */
  private static final long BYTES_PER_CHECK = 256 << 20;

  private final LocalLog localLog;
  private final ArchiveLifecycle archive;
  private final Planner planner;
  private final Imports imports;
  private long keepFrom;
  private boolean hasEnded;

  SegmentTrimmer(MasterContext context, Planner planner, Imports imports) {
    this.localLog = context.localLog();
    this.archive = context.history().archiveLifecycle();
    this.planner = planner;
    this.imports = imports;
    this.keepFrom = localLog.log().firstSequence();
  }

  /**
   * Returns the first sequence that the secondaries have to keep. It never decreases. This node may
   * keep older entries for a new secondary that still needs them.
   */
  long keepFrom() {
    return keepFrom;
  }

  /**
   * Applies the configured retention. With an archive, a segment goes only when the master has just
   * found its entries in the store.
   *
   * @param nextRound runs if the plan may reach further than one check of the store
   */
  void retain(Plan plan, Runnable nextRound) {
    if (!archive.isUploading()) {
      deleteBefore(plan.limit().keepFrom());
      return;
    }
    long before = endOfOneCheck(plan.limit().keepFrom());
    if (before > localLog.log().firstSequence()) {
      archive.confirm(
          before,
          () -> {
            if (!hasEnded && deleteIfStillAllowed(before, Purpose.FREE_DISK) == before) {
              nextRound.run();
            }
          });
    }
  }

  /** Needs no evidence from the archive, but deletes nothing before it has recorded the trim. */
  void trim(Plan plan, TrimResponse response) {
    Limit limit = plan.limit();
    if (!archive.isUploading()) {
      Obstacle heldBy = obstacleOf(limit);
      response.done(deleteBefore(limit.keepFrom()), heldBy, null);
      return;
    }
    long floor = Math.max(localLog.log().firstSequence(), limit.keepFrom());
    long forStreams = imports.hasStreams() ? 1 : localLog.streams().hold().keepFrom();
    archive.giveUpBefore(
        Math.min(plan.wanted(), Math.min(floor, forStreams)),
        archived -> {
          Obstacle heldBy = obstacleOf(limit);
          long first =
              hasEnded
                  ? localLog.log().firstSequence()
                  : deleteIfStillAllowed(limit.keepFrom(), Purpose.DELETE);
          response.done(Math.min(first, archived), heldBy, archived);
        },
        response::archiveFailed);
  }

  void end() {
    hasEnded = true;
  }

  private @Nullable Obstacle obstacleOf(Limit limit) {
    return localLog.postponesUpkeep() ? Obstacle.Plain.DISK_STALLED : limit.heldBy();
  }

  /** Returns the sequence after the oldest segments below a limit that one check covers. */
  private long endOfOneCheck(long limit) {
    long end = 0;
    long bytes = 0;
    for (SealedSegment segment : localLog.log().view().sealedSegmentsBefore(limit)) {
      bytes += segment.end();
      if (end == 0 || bytes <= BYTES_PER_CHECK) {
        end = segment.last() + 1;
      }
    }
    return end;
  }

  /** The facts may have changed while the archive answered. */
  private long deleteIfStillAllowed(long before, Purpose purpose) {
    return deleteBefore(planner.plan(before, purpose).limit().keepFrom());
  }

  /** Returns where the log begins afterwards. */
  private long deleteBefore(long sequence) {
    keepFrom = Math.max(keepFrom, sequence);
    return localLog.trimBefore(sequence);
  }
}
