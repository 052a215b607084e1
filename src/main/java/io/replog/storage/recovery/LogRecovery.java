package io.replog.storage.recovery;

import io.replog.core.Hash;
import io.replog.core.LogStart;
import io.replog.storage.disk.Disk;
import io.replog.storage.disk.DiskFile;
import io.replog.storage.disk.UnreadableException;
import io.replog.storage.log.ActiveSegment;
import io.replog.storage.log.DamagedFileException;
import io.replog.storage.log.DamagedLogException;
import io.replog.storage.log.LogFiles;
import io.replog.storage.log.LogOptions;
import io.replog.storage.log.LogView;
import io.replog.storage.log.Mark;
import io.replog.storage.log.MarkFile;
import io.replog.storage.log.ReferenceCountedFile;
import io.replog.storage.log.SealedSegment;
import io.replog.storage.log.SegmentedLog;
import io.replog.storage.log.ValidFrameSearch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recovers the log when {@code DataDirectory} opens it. Scans the log from its beginning to the
 * first invalid place. If the files continue there, the durable mark ({@link Mark}) decides what
 * the invalid place means. All entries up to the mark were fsynced. The node may also have fsynced
 * and acknowledged entries above the mark since its last heartbeat; these are valid unless the disk
 * lost them later:
 *
 * <ul>
 *   <li>Above the mark, the invalid place is a torn tail. Recovery truncates it.
 *   <li>Up to the mark, with a valid frame after it, the place is damage in the middle of the log.
 *       Recovery throws {@link DamagedLogException} and changes nothing.
 *   <li>Up to the mark, with no valid frame after it, the log has lost acknowledged entries at its
 *       end. Recovery truncates the rest, {@link #lost} describes the loss, and {@code
 *       DataDirectory} gives the store a new id.
 * </ul>
 *
 * <p>A log that ends cleanly below the mark has also lost its tail.
 *
 * <p>An unreadable sector is never a torn or a lost tail. Up to the mark, it is damage. Above the
 * mark, it may hide acknowledged entries, so recovery throws {@link DamagedFileException}.
 *
 * <p>A missing mark counts as damaged, since every formatted directory has one. Recovery then does
 * not know where the acknowledged part ends. It treats every invalid place as if it were below the
 * mark, and reports a lost tail even if the log ends cleanly.
 *
 * <p>Segment files before the start of the log, as saved in the mark, are left over from an
 * interrupted trim or restart of the log. Recovery deletes them.
 *
 * <p>Recovery writes and fsyncs everything above the mark again. After a failed fsync, Linux marks
 * pages as clean that never reached the disk, and another fsync alone would not write them.
 *
 * <p>{@link #scan} changes nothing. {@link #apply} can be interrupted at any point and repeated.
 */
public final class LogRecovery {
  private static final Logger LOG = LoggerFactory.getLogger(LogRecovery.class);
  private static final int COPY_BYTES = 1 << 20;

  private final Disk disk;
  private final Optional<Mark> mark;

  /** Replaces a missing or unreadable mark: an empty log that starts where the files start. */
  private final Mark fallback;

  private final List<Long> trimmedSegmentStarts;
  private final List<Long> segmentStarts;
  private final LogScan scan;
  private final @Nullable LostTail lost;

  private LogRecovery(
      Disk disk,
      Optional<Mark> mark,
      Mark fallback,
      List<Long> trimmedSegmentStarts,
      List<Long> segmentStarts,
      LogScan scan,
      @Nullable LostTail lost) {
    this.disk = disk;
    this.mark = mark;
    this.fallback = fallback;
    this.trimmedSegmentStarts = trimmedSegmentStarts;
    this.segmentStarts = segmentStarts;
    this.scan = scan;
    this.lost = lost;
  }

  /**
   * Scans the log of a formatted directory.
   *
   * @throws DamagedLogException if the middle of the log is damaged
   * @throws DamagedFileException if the log above the mark, or the mark, is unreadable
   */
  public static LogRecovery scan(Disk disk) throws IOException {
    return scan(disk, LogOptions.WHOLE_LOG);
  }

  /**
   * Skips the {@link OldSegments} before this many bytes at the log's end. If anything but a torn
   * tail is wrong, a scan of the whole log decides what it means.
   */
  public static LogRecovery scan(Disk disk, long scannedBytes) throws IOException {
    Optional<Mark> mark = MarkFile.read(disk);
    List<Long> all = LogFiles.segments(disk);
    Mark fallback = mark.isPresent() ? Mark.EMPTY : Mark.emptyAt(LogScan.start(disk, all));
    long first = mark.orElse(fallback).firstSequence();
    List<Long> segmentStarts = all.stream().filter(f -> f >= first).toList();
    LogScan scan =
        new LogScan(disk, segmentStarts, mark.orElse(fallback), mark.isPresent(), scannedBytes);
    LostTail lost;
    try {
      scan.run();
      lost = findLostTail(disk, mark, segmentStarts, scan);
    } catch (DamagedLogException damage) {
      if (scan.skippedUpTo() == 0) {
        throw damage;
      }
      return scanAgain(disk, String.valueOf(damage.getMessage()));
    }
    if (lost != null && scan.skippedUpTo() > 0) {
      return scanAgain(disk, lost.cause());
    }
    return new LogRecovery(
        disk,
        mark,
        fallback,
        all.stream().filter(f -> f < first).toList(),
        segmentStarts,
        scan,
        lost);
  }

  private static LogRecovery scanAgain(Disk disk, String why) throws IOException {
    LOG.info("checking the whole log why={}", why);
    return scan(disk);
  }

  /**
   * Returns the lost tail, or null if no acknowledged entry is lost. Throws if the middle of the
   * log is damaged.
   */
  private static @Nullable LostTail findLostTail(
      Disk disk, Optional<Mark> mark, List<Long> segmentStarts, LogScan scan) throws IOException {
    long next = scan.last() + 1;
    long durable = mark.map(Mark::durableSequence).orElse(Long.MAX_VALUE);
    LogScan.Break broken = scan.broken();
    if (broken != null) {
      UnreadableException sector = broken.unreadable();
      if (sector != null) {
        throw next <= durable
            ? damaged(scan, broken, next, "")
            : DamagedFileException.aboveMark(sector);
      }
      // The node never writes such a segment. The file may come from a backup, or the file system
      // may have lost its deletion.
      boolean overlapsPreviousSegment =
          segmentStarts.get(broken.segment()) < next && broken.offset() == 0;
      if (overlapsPreviousSegment && segmentStarts.get(broken.segment()) <= durable) {
        throw damaged(scan, broken, next, "");
      }
      if (next <= durable) {
        checkNoValidFrameFollows(disk, segmentStarts, scan, broken);
      }
    }
    if (next > durable) {
      return null;
    }
    String cause =
        broken == null
            ? "the log ends with entry " + scan.last()
            : "%s at byte %d: %s"
                .formatted(scan.path(broken.segment()), broken.offset(), broken.what());
    return mark.isPresent()
        ? new LostTail(next, OptionalLong.of(durable), cause)
        : new LostTail(next, OptionalLong.empty(), "the durable mark is unreadable; " + cause);
  }

  private static void checkNoValidFrameFollows(
      Disk disk, List<Long> segmentStarts, LogScan scan, LogScan.Break broken) throws IOException {
    for (int i = broken.segment(); i < segmentStarts.size(); i++) {
      try (DiskFile file = disk.open(LogFiles.segment(segmentStarts.get(i)), Disk.Access.READ)) {
        long from = i == broken.segment() && broken.offset() > 0 ? broken.offset() : 0;
        ValidFrameSearch search = new ValidFrameSearch(file, scan.last() + 1, scan.epoch());
        Optional<ValidFrameSearch.Found> found = search.from(from);
        if (found.isPresent()) {
          String where =
              " (%s has a valid frame at byte %d)".formatted(scan.path(i), found.get().position());
          throw damaged(scan, broken, scan.last() + 1, where);
        }
        if (search.hasSkippedSector()) {
          String where = " (a later part of %s cannot be read)".formatted(scan.path(i));
          throw damaged(scan, broken, scan.last() + 1, where);
        }
      }
    }
  }

  private static DamagedLogException damaged(
      LogScan scan, LogScan.Break broken, long sequence, String more) {
    return new DamagedLogException(
        scan.path(broken.segment()), broken.offset(), sequence, broken.what() + more);
  }

  /** Returns the last sequence of the newest segment that the scan took unread, or 0. */
  public long skippedUpTo() {
    return scan.skippedUpTo();
  }

  /** Returns the acknowledged entries that are lost, or null if none are. */
  public @Nullable LostTail lost() {
    return lost;
  }

  /**
   * Returns the hash before entry 1 from the header of the first segment. Returns null if there is
   * no segment or if the log was trimmed; the scan has then checked the start of the log against
   * the mark.
   */
  public @Nullable Hash origin() {
    return scan.segments().isEmpty() || scan.segments().getFirst().header().first() > 1
        ? null
        : scan.segments().getFirst().header().hashBefore();
  }

  /** Returns the sequence of the last valid entry, or the one before the start of an empty log. */
  long last() {
    return scan.last();
  }

  /** Returns the epoch of the entry at {@link #last}, or 0 if it is not known. */
  long epoch() {
    return scan.epoch();
  }

  /**
   * Returns the hash of the entry at {@link #last}; for sequence 0 the start of the hash chain, or
   * null if there is no segment.
   */
  @Nullable Hash lastHash() {
    return scan.lastHash();
  }

  /**
   * Truncates and repairs the files according to the scan, and opens the log.
   *
   * @param origin hash before entry 1, null while the cluster is not known
   */
  public SegmentedLog apply(LogOptions options, @Nullable Hash origin) throws IOException {
    for (long first : trimmedSegmentStarts) {
      disk.delete(LogFiles.segment(first));
    }
    truncateTail();
    deleteStaleIndexes();
    List<LogScan.Segment> segments = scan.segments();
    for (int i = 0; i < segments.size() - 1; i++) {
      removePreallocation(segments.get(i));
    }
    rewriteAboveMark();
    disk.syncDirectory(LogFiles.LOG);
    MarkFile durable = MarkFile.open(disk, fallback);
    Hash lastHash = scan.lastHash() == null ? origin : scan.lastHash();
    Mark next =
        mark.orElse(fallback)
            .endingAt(scan.last(), scan.last() == 0 || lastHash == null ? Mark.NO_HASH : lastHash);
    durable.write(next);
    if (mark.isEmpty()) {
      disk.syncDirectory("");
    }
    SegmentedLog log = new SegmentedLog(disk, options, durable, view(lastHash, next.start()));
    if (options.scannedBytes() != LogOptions.WHOLE_LOG) {
      rebuildIndexes(log);
    }
    return log;
  }

  /** A lookup writes a missing index. Without one, each start would read the segment again. */
  private void rebuildIndexes(SegmentedLog log) {
    sealed()
        .filter(segment -> !segment.indexFits())
        .forEach(segment -> log.frameAt(segment.last()));
  }

  private Stream<LogScan.Segment> sealed() {
    return scan.segments().stream().limit(Math.max(0, scan.segments().size() - 1));
  }

  private void truncateTail() throws IOException {
    LogScan.Break broken = scan.broken();
    if (broken == null) {
      return;
    }
    int kept = scan.segments().size();
    for (int i = segmentStarts.size() - 1; i >= kept; i--) {
      disk.delete(LogFiles.segment(segmentStarts.get(i)));
      disk.delete(LogFiles.index(segmentStarts.get(i)));
    }
    disk.syncDirectory(LogFiles.LOG);
    if (broken.segment() < kept) {
      try (DiskFile file =
          disk.open(LogFiles.segment(segmentStarts.get(broken.segment())), Disk.Access.WRITE)) {
        file.truncate(broken.offset());
        file.force();
      }
    }
    LOG.warn(
        "torn tail truncated: file={} offset={} sequence={} what={}",
        scan.path(broken.segment()),
        broken.offset(),
        scan.last() + 1,
        broken.what());
  }

  private void deleteStaleIndexes() throws IOException {
    Set<Long> fitting =
        sealed()
            .filter(LogScan.Segment::indexFits)
            .map(segment -> segment.header().first())
            .collect(Collectors.toSet());
    for (long first : LogFiles.indexes(disk)) {
      if (!fitting.contains(first)) {
        disk.delete(LogFiles.index(first));
      }
    }
  }

  private void removePreallocation(LogScan.Segment segment) throws IOException {
    try (DiskFile file = disk.open(LogFiles.segment(segment.header().first()), Disk.Access.WRITE)) {
      if (file.size() > segment.end()) {
        file.truncate(segment.end());
      }
    }
  }

  /**
   * Writes and fsyncs everything above the mark again. Always fsyncs the last segment: if the
   * process died during a truncation, the file has its new length only in the page cache, and a
   * crash of the machine could restore the old length.
   */
  private void rewriteAboveMark() throws IOException {
    List<LogScan.Segment> segments = scan.segments();
    for (int i = scan.unsyncedSegment(); i < segments.size(); i++) {
      LogScan.Segment segment = segments.get(i);
      int from = i == scan.unsyncedSegment() ? scan.unsyncedOffset() : 0;
      if (from < segment.end() || i == segments.size() - 1) {
        rewrite(segment, from);
      }
    }
  }

  private void rewrite(LogScan.Segment segment, int from) throws IOException {
    try (DiskFile file = disk.open(LogFiles.segment(segment.header().first()), Disk.Access.WRITE)) {
      ByteBuffer bytes =
          ByteBuffer.allocate(Math.min(COPY_BYTES, Math.max(1, segment.end() - from)));
      for (int at = from; at < segment.end(); at += bytes.limit()) {
        bytes.clear().limit(Math.min(bytes.capacity(), segment.end() - at));
        file.read(bytes, at);
        file.write(bytes.flip(), at);
      }
      file.force();
    }
  }

  private LogView view(@Nullable Hash lastHash, LogStart start) throws IOException {
    List<LogScan.Segment> segments = scan.segments();
    ActiveSegment active = null;
    int end = 0;
    List<SealedSegment> sealed = List.of();
    if (!segments.isEmpty()) {
      LogScan.Segment open = segments.getLast();
      sealed =
          segments.subList(0, segments.size() - 1).stream().map(LogScan.Segment::sealed).toList();
      end = open.end();
      DiskFile file = disk.open(LogFiles.segment(open.header().first()), Disk.Access.WRITE);
      active =
          new ActiveSegment(
              open.header().first(),
              open.header().hashBefore(),
              new ReferenceCountedFile(file),
              scan.index());
    }
    return new LogView(
        0, start, sealed, active, end, scan.last(), lastHash, scan.timestamp(), scan.epoch());
  }
}
