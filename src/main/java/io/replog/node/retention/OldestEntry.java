package io.replog.node.retention;

import io.replog.config.NodeSettings;
import io.replog.node.api.CompactionApi;
import io.replog.node.api.StorageApi.Oldest;
import io.replog.node.api.StreamApi;
import io.replog.node.local.LocalLog;
import io.replog.node.local.StreamHold.Need;
import io.replog.node.membership.MasterContext;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.ServedCatalog;
import io.replog.storage.log.SealedSegment;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Explains to operators why the active master still has its oldest entry. It decides nothing, and
 * only words the last decisions of {@link Retention} and of compaction. On the node's thread only.
 */
final class OldestEntry {
  /**
   * One round of the retention.
   *
   * @param first where the log began before the round
   */
  private record Round(long first, long wanted, Limit limit) {}

  private final MasterContext context;
  private final LocalLog localLog;
  private @Nullable Round previous;
  private @Nullable Round last;
  private Obstacle ofCompaction = Obstacle.Plain.LIVE_DATA;

  OldestEntry(MasterContext context) {
    this.context = context;
    this.localLog = context.localLog();
  }

  /** Notes a round of the retention, and reports the stream that holds it, if one does. */
  void onPlanned(Plan plan) {
    previous = last;
    last = new Round(localLog.log().firstSequence(), plan.wanted(), plan.limit());
    Need oldest = localLog.streams().hold().beginnings();
    String stream = oldest.stream();
    boolean isHeld =
        plan.purpose() == Purpose.DELETE
            && localLog.log().view().sealedSegmentsBefore(plan.wanted()).stream()
                .anyMatch(segment -> oldest.keepFrom() <= segment.last());
    localLog
        .streams()
        .reportHold(
            isHeld && stream != null ? new StreamApi.Hold(stream, oldest.keepFrom()) : null);
  }

  /** Notes why compaction takes no step, although nothing holds it. */
  void onCompactionIdle(Obstacle why) {
    ofCompaction = why;
  }

  /** Returns null until the first round of a configured retention. */
  @Nullable Oldest explain() {
    List<SealedSegment> sealed = localLog.log().view().sealed();
    long end = sealed.isEmpty() ? Long.MAX_VALUE : sealed.getFirst().last() + 1;
    if (last != null && last.wanted() >= end) {
      return despiteRetention(last, end);
    }
    CompactionApi.Status compaction = context.kept().reports().shown();
    CompactionApi.Progress progress = compaction == null ? null : compaction.progress();
    String objection = progress == null ? null : progress.heldBy();
    if (objection != null) {
      return oldest(new Obstacle.Reported(objection), true);
    }
    if (progress != null && context.config().mayCompact()) {
      return oldest(ofCompaction, false);
    }
    NodeSettings.Retention retention = context.config().retention();
    if (retention.bytes() == null && retention.age() == null) {
      return oldest(Obstacle.Plain.NO_RETENTION, false);
    }
    return last == null ? null : oldest(Obstacle.Plain.RETAINED, false);
  }

  /** Explains a round that wanted to delete the oldest segment, which ends before {@code end}. */
  private Oldest despiteRetention(Round round, long end) {
    Limit limit = round.limit();
    boolean isAllowed = limit.keepFrom() >= end;
    boolean isStuck =
        previous != null
            && previous.wanted() >= end
            && previous.first() == localLog.log().firstSequence()
            && Math.min(previous.limit().keepFrom(), end) == Math.min(limit.keepFrom(), end);
    Obstacle obstacle = limit.heldBy();
    if (!isAllowed && obstacle != null) {
      return oldest(obstacle, isStuck);
    }
    return context.history().archiveLifecycle().isUploading()
        ? oldest(Obstacle.Plain.UNCONFIRMED, isStuck)
        : oldest(Obstacle.Plain.UNDELETED, isStuck);
  }

  private Oldest oldest(Obstacle obstacle, boolean isStuck) {
    boolean isTurnedOff = !context.config().mayCompact() && localLog.streams().hasHadStream();
    String remedy =
        obstacle.remedy()
            + (isTurnedOff
                ? ". For compaction to free deleted streams, remove replog.compaction.enabled=false"
                : "");
    return new Oldest(firstOnDisk(), obstacle.reason(), obstacle.cause(), remedy, isStuck);
  }

  private long firstOnDisk() {
    ServedCatalog catalog = context.history().kept().published();
    List<Catalog.File> files = catalog == null ? List.of() : catalog.localFiles();
    long inLog = localLog.log().firstSequence();
    return files.isEmpty() ? inLog : Math.min(inLog, files.getFirst().first());
  }
}
