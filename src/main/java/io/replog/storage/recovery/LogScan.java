package io.replog.storage.recovery;

import io.replog.core.DamagedFrameException;
import io.replog.core.FrameChecker;
import io.replog.core.FrameHeader;
import io.replog.core.Hash;
import io.replog.core.LogStart;
import io.replog.storage.disk.Disk;
import io.replog.storage.disk.DiskFile;
import io.replog.storage.disk.UnreadableException;
import io.replog.storage.log.DamagedLogException;
import io.replog.storage.log.LogFiles;
import io.replog.storage.log.Mark;
import io.replog.storage.log.SealedSegment;
import io.replog.storage.log.SealedSegmentCache;
import io.replog.storage.log.SegmentHeader;
import io.replog.storage.log.SegmentScanner;
import io.replog.storage.log.SparseIndex;
import io.replog.storage.log.ValidFrameSearch;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Scans all segments once, up to the first place that is not valid. Checks headers, framing, CRCs,
 * the hash at the durable mark, that sequences have no gaps, that epochs do not decrease, and that
 * timestamps do not decrease within an epoch. Changes nothing. {@link LogRecovery} decides what an
 * invalid place means. Of the {@link OldSegments}, the scan checks only the headers.
 */
final class LogScan {
  /**
   * The valid part of a segment.
   *
   * @param last sequence of the last valid entry
   * @param end position after the last valid frame, in bytes
   * @param indexFits whether the index file exists and matches the segment
   */
  record Segment(SegmentHeader header, long last, int end, Hash lastHash, boolean indexFits) {
    SealedSegment sealed() {
      return new SealedSegment(header.first(), last, end, header.hashBefore(), lastHash);
    }
  }

  /**
   * The place where the log stops being valid before its files end.
   *
   * @param segment position of the segment in the list of files, from 0
   * @param offset position in the segment in bytes, 0 if the complete segment does not belong there
   * @param what the reason
   * @param unreadable the bad sector, if that is the reason
   */
  record Break(int segment, long offset, String what, @Nullable UnreadableException unreadable) {
    Break(int segment, long offset, String what) {
      this(segment, offset, what, null);
    }
  }

  private final Disk disk;
  private final List<Long> files;
  private final Mark mark;
  private final boolean markKnown;
  private final List<Segment> segments = new ArrayList<>();
  private SparseIndex index = new SparseIndex(1);
  private final OldSegments old;
  private final ScanProgress progress;
  private long skippedUpTo;
  private long last;
  private @Nullable Hash lastHash;
  private long epoch;
  private long timestamp;
  private @Nullable Break broken;

  /**
   * Position of the first frame above the mark: the index of its segment in the list of files, and
   * the offset in bytes.
   */
  private int unsyncedSegment;

  private int unsyncedOffset;

  /**
   * @param mark the durable mark. The scan checks its first sequence and its hash
   * @param markKnown whether the mark was read from disk; false if it is a fallback
   */
  LogScan(Disk disk, List<Long> files, Mark mark, boolean markKnown, long scannedBytes)
      throws IOException {
    this.old = new OldSegments(disk, files, mark, scannedBytes);
    this.progress = new ScanProgress("checking", mark.durableSequence());
    this.disk = disk;
    this.files = files;
    this.mark = mark;
    this.markKnown = markKnown;
    this.last = mark.start().before();
    this.lastHash = last == 0 ? null : mark.start().hashBefore();
    this.epoch = mark.start().epochBefore();
    this.timestamp = mark.start().timestampBefore();
  }

  void run() throws IOException {
    for (int i = 0; i < files.size() && broken == null; i++) {
      long first = files.get(i);
      if (first != last + 1) {
        broken = new Break(i, 0, "the segment begins with entry %d".formatted(first));
        return;
      }
      try (DiskFile file = disk.open(LogFiles.segment(first), Disk.Access.READ)) {
        scanSegment(i, file);
      } catch (UnreadableException sector) { // in the header, or behind the last frame
        broken = new Break(i, sector.offset(), sector.problem(), sector);
      }
    }
  }

  private void scanSegment(int fileIndex, DiskFile file) throws IOException {
    long first = files.get(fileIndex);
    SegmentHeader header;
    try {
      header = SegmentHeader.read(file, path(fileIndex));
    } catch (DamagedFrameException e) {
      broken = new Break(fileIndex, 0, String.valueOf(e.getMessage()));
      return;
    }
    if (header.first() != first || (lastHash != null && !header.hashBefore().equals(lastHash))) {
      broken = new Break(fileIndex, 0, "the segment header does not continue the previous segment");
      return;
    }
    SealedSegment unread = old.unread(fileIndex, header, file.size());
    if (unread != null) {
      last = unread.last();
      lastHash = unread.lastHash();
      skippedUpTo = last;
      segments.add(new Segment(header, last, unread.end(), lastHash, true));
      return;
    }
    progress.beforeSegment(first, file.size());
    lastHash = header.hashBefore();
    index = new SparseIndex(first);
    if (last <= mark.durableSequence()) {
      unsyncedSegment = fileIndex;
      unsyncedOffset = last == mark.durableSequence() ? 0 : SegmentHeader.BYTES;
    }
    scanFrames(fileIndex, file, header);
  }

  private void scanFrames(int fileIndex, DiskFile file, SegmentHeader header) throws IOException {
    long size = file.size();
    SegmentScanner scanner =
        new SegmentScanner(file, SegmentHeader.BYTES, size, SegmentScanner.LARGE);
    SegmentScanner.Step step;
    while ((step = scanner.next()) == SegmentScanner.Step.FRAME) {
      FrameHeader frame = scanner.header();
      String problem = advance(frame);
      if (problem != null) {
        broken = new Break(fileIndex, scanner.position(), problem);
        break;
      }
      index.add(frame.firstSequence(), (int) scanner.position());
      if (last == mark.durableSequence()) {
        checkMark(fileIndex, scanner.position(), frame);
        unsyncedSegment = fileIndex;
        unsyncedOffset = (int) scanner.position() + frame.size();
      }
    }
    long end = scanner.position();
    if (step == SegmentScanner.Step.BAD) {
      broken = new Break(fileIndex, end, scanner.problem(), scanner.unreadable());
    } else if (step == SegmentScanner.Step.END) {
      long garbage = ValidFrameSearch.firstNonZero(file, end, size);
      if (garbage < size) {
        broken = new Break(fileIndex, end, "invalid bytes after the last frame");
      }
    }
    Hash hash = lastHash == null ? header.hashBefore() : lastHash;
    Segment segment = new Segment(header, last, (int) end, hash, false);
    segments.add(new Segment(header, last, (int) end, hash, indexMatches(fileIndex, segment)));
  }

  private boolean indexMatches(int fileIndex, Segment segment) throws IOException {
    return fileIndex < files.size() - 1
        && broken == null
        && index.equals(SealedSegmentCache.readIndexFile(disk, segment.sealed()));
  }

  /** Moves past a frame if it continues the log. Otherwise returns the reason why it does not. */
  private @Nullable String advance(FrameHeader frame) {
    if (frame.firstSequence() != last + 1) {
      return "found entry %d instead".formatted(frame.firstSequence());
    }
    if (!FrameChecker.inOrder(epoch, timestamp, frame.epoch(), frame.timestamp())) {
      return "epoch %d and timestamp %d follow epoch %d and timestamp %d"
          .formatted(frame.epoch(), frame.timestamp(), epoch, timestamp);
    }
    if (frame.firstSequence() <= mark.durableSequence()
        && frame.lastSequence() > mark.durableSequence()
        && markKnown) {
      return "the durable mark is inside a batch";
    }
    last = frame.lastSequence();
    lastHash = frame.lastHash();
    epoch = frame.epoch();
    timestamp = frame.timestamp();
    return null;
  }

  private void checkMark(int fileIndex, long offset, FrameHeader frame) {
    if (markKnown && !frame.lastHash().equals(mark.durableHash())) {
      throw new DamagedLogException(
          path(fileIndex),
          offset,
          frame.lastSequence(),
          "its hash differs from the durable mark; the log and the mark do not match");
    }
  }

  String path(int fileIndex) {
    return disk.describe(LogFiles.segment(files.get(fileIndex)));
  }

  /**
   * Returns where a log without a readable mark begins: at its first segment file. If that file
   * does not begin with entry 1 and its header is also damaged, the scan treats the log as if it
   * had to begin with entry 1.
   */
  static LogStart start(Disk disk, List<Long> files) throws IOException {
    if (files.isEmpty() || files.getFirst() <= 1) {
      return LogStart.ORIGIN;
    }
    String path = LogFiles.segment(files.getFirst());
    try (DiskFile file = disk.open(path, Disk.Access.READ)) {
      SegmentHeader header = SegmentHeader.read(file, disk.describe(path));
      return header.first() == files.getFirst()
          ? new LogStart(header.first(), header.hashBefore(), 0, 0)
          : LogStart.ORIGIN;
    } catch (DamagedFrameException | UnreadableException e) {
      return LogStart.ORIGIN;
    }
  }

  /** Returns the segments with a valid header, in order. */
  List<Segment> segments() {
    return segments;
  }

  /** Returns the index of the last segment. */
  SparseIndex index() {
    return index;
  }

  /** Returns where the log stops being valid, or null if all of it is valid. */
  @Nullable Break broken() {
    return broken;
  }

  long skippedUpTo() {
    return skippedUpTo;
  }

  long last() {
    return last;
  }

  @Nullable Hash lastHash() {
    return lastHash;
  }

  long epoch() {
    return epoch;
  }

  long timestamp() {
    return timestamp;
  }

  int unsyncedSegment() {
    return unsyncedSegment;
  }

  int unsyncedOffset() {
    return unsyncedOffset;
  }
}
