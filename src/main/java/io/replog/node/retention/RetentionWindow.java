package io.replog.node.retention;

import io.replog.core.SlewedClock;
import io.replog.node.local.LocalLog;
import io.replog.node.membership.MasterContext;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.ServedCatalog;
import java.time.Duration;
import java.util.List;

/**
 * Finds where the log should begin by {@code replog.retention.bytes} and {@code
 * replog.retention.age}. Kept files count like segments. On the node's thread only.
 */
final class RetentionWindow {
  private final MasterContext context;
  private final LocalLog localLog;
  private final LastWrite lastWrite;

  /** The end of the log when this master began. */
  private final long adopted;

  private long startByAge;
  private long nextSearchNanos;

  RetentionWindow(MasterContext context, LastWrite lastWrite) {
    this.lastWrite = lastWrite;
    this.context = context;
    this.localLog = context.localLog();
    this.adopted = localLog.lastSequence();
    this.nextSearchNanos = context.loop().nanoTime();
  }

  /** Returns the first sequence that the settings want to keep, or 0. */
  long start() {
    Long bytes = context.config().retention().bytes();
    Duration age = context.config().retention().age();
    return Math.max(bytes == null ? 0 : startKeeping(bytes), age == null ? 0 : startByAge(age));
  }

  /** Returns the boundary of a committed keep, or 0. */
  long boundary() {
    ServedCatalog catalog = context.history().kept().published();
    return catalog == null ? 0 : catalog.boundary().sequence();
  }

  /** Returns where the newest segments and files with so many bytes begin, or 0. */
  private long startKeeping(long bytes) {
    long inLog = localLog.log().startKeeping(bytes);
    long start = boundary();
    long sum = localLog.space().segmentBytesAfter(start - 1);
    if (inLog > start || sum >= bytes) {
      return inLog;
    }
    // the segment of the boundary has entries that files have too
    start =
        localLog.log().view().sealedSegmentsBefore(start).stream()
            .mapToLong(segment -> segment.last() + 1)
            .max()
            .orElse(localLog.log().firstSequence());
    for (Catalog.File file : localFiles().reversed()) {
      sum += file.last() < start ? file.bytes() : 0;
      if (sum >= bytes) {
        return file.first();
      }
    }
    return 0;
  }

  /** Returns the end of the last segment or file that is so much older than the newest entry. */
  private long startWithoutOlderThan(long millis) {
    long inLog = localLog.log().startWithoutOlderThan(millis, localLog.epochClocks());
    ServedCatalog catalog = context.history().kept().published();
    if (catalog == null || inLog > Math.max(boundary(), localLog.log().firstSequence())) {
      return inLog;
    }
    long newest =
        catalog.elapsedMillis()
            + localLog.log().elapsedSince(catalog.boundary(), localLog.epochClocks());
    return localFiles().stream()
        .filter(file -> newest - file.elapsedMillis() > millis)
        .mapToLong(file -> file.end().sequence())
        .max()
        .orElse(0);
  }

  /** The search reads the log once for each epoch within the age, so it runs only now and then. */
  private long startByAge(Duration age) {
    if (localLog.streams().appliedSequence() < adopted) {
      return startByAge;
    }
    long now = context.loop().nanoTime();
    long newest = lastWrite.find();
    boolean leavesLog = newest < boundary();
    if ((now - nextSearchNanos >= 0 || leavesLog) && newest >= localLog.log().firstSequence()) {
      nextSearchNanos = now + age.dividedBy(100).toNanos();
      long idleMillis = localLog.log().elapsedAfter(newest, localLog.epochClocks());
      startByAge = startWithoutOlderThan(SlewedClock.maxMillisIn(age) + idleMillis);
    }
    return startByAge;
  }

  private List<Catalog.File> localFiles() {
    ServedCatalog catalog = context.history().kept().published();
    return catalog == null ? List.of() : catalog.localFiles();
  }
}
