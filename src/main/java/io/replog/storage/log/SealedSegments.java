package io.replog.storage.log;

import io.replog.core.DamagedFrameException;
import io.replog.core.FrameChecker;
import io.replog.core.FrameCodec;
import io.replog.storage.disk.Disk;
import io.replog.storage.disk.DiskFile;
import io.replog.storage.disk.StorageException;
import io.replog.storage.disk.UnreadableException;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The sealed and fsynced segments of an open log. Appends do not change their files, so {@code
 * LogScrubber} can verify and repair them while the log is in use.
 *
 * <p>{@link LogView} has the first and last sequence of each of these segments, its length, the
 * hash before its first entry and the hash of its last entry. A rebuilt segment that matches all of
 * them is therefore identical to the original file.
 */
public final class SealedSegments {
  private static final int PACE_BYTES = 64 << 10;

  private final Disk disk;
  private final LogReader reader;
  private final UnsyncedSegments unsynced;
  private final SealedSegmentCache files;
  private final AtomicLong bytes = new AtomicLong();
  private final AtomicLong damaged = new AtomicLong();
  private final AtomicLong repaired = new AtomicLong();
  private final Object installLock = new Object();
  private long attempts;
  private volatile long lastRoundMillis;

  SealedSegments(
      Disk disk, LogReader reader, UnsyncedSegments unsynced, SealedSegmentCache sealedFiles) {
    this.disk = disk;
    this.reader = reader;
    this.unsynced = unsynced;
    this.files = sealedFiles;
  }

  /**
   * Statistics of the verification since the log was opened.
   *
   * @param bytes number of bytes that were verified
   * @param lastRoundMillis when the last complete pass over all segments ended, in ms since 1970
   *     UTC; 0 before the first
   * @param damaged number of times that a segment was found damaged
   * @param repaired number of damaged segments that were replaced by a rebuilt file
   */
  public record Statistics(long bytes, long lastRoundMillis, long damaged, long repaired) {}

  /**
   * A rebuilt segment: a durable temporary file that can replace the damaged one.
   *
   * @param frames number of frames that came from another replica
   * @param attempt number of the rebuild that wrote the file. A later rebuild overwrites the file
   */
  public record Rebuilt(long first, long frames, SealedSegment segment, long attempt) {}

  /**
   * Sets the listener for damage that any read of the log finds. There is at most one listener.
   *
   * @param listener called on the reader's thread; must not block
   */
  public void onDamage(Consumer<DamagedLogException> listener) {
    reader.onDamage(listener);
  }

  /** Returns the statistics. Callable from any thread. */
  public Statistics statistics() {
    return new Statistics(bytes.get(), lastRoundMillis, damaged.get(), repaired.get());
  }

  /** Counts damage that the start has repaired before it opened this log. */
  public void recordRepairAtStart() {
    damaged.incrementAndGet();
    repaired.incrementAndGet();
  }

  /** Records that a pass over all segments has ended. */
  public void recordRound(long nowMillis) {
    lastRoundMillis = nowMillis;
  }

  /** Returns the first sequences of all these segments, ascending. Callable from any thread. */
  public List<Long> firstSequences() {
    List<SealedSegment> sealed = reader.view().sealed();
    // read the unsynced segments after the view: SegmentedLog adds a segment to them before it
    // publishes the segment as sealed
    List<Long> unsyncedNow = unsynced.firsts();
    return sealed.stream()
        .map(SealedSegment::first)
        .filter(first -> !unsyncedNow.contains(first))
        .toList();
  }

  /** Returns whether one of these segments contains a sequence. Callable from any thread. */
  public boolean contains(long sequence) {
    return segment(sequence) != null;
  }

  /**
   * Returns whether the log has a sequence in a segment that is still being written or not fsynced
   * yet. Callable from any thread.
   */
  public boolean isActiveOrUnsynced(long sequence) {
    LogView view = reader.view();
    if (sequence < view.first() || sequence > view.last()) {
      return false;
    }
    SealedSegment segment = view.sealedSegmentOf(sequence);
    return segment == null || unsynced.firsts().contains(segment.first());
  }

  /** Returns the last sequence of the segment with a sequence; -1 unless it is one of these. */
  public long endOf(long sequence) {
    SealedSegment segment = segment(sequence);
    return segment == null ? -1 : segment.last();
  }

  private @Nullable SealedSegment segment(long sequence) {
    SealedSegment segment = reader.view().sealedSegmentOf(sequence);
    return segment == null || unsynced.firsts().contains(segment.first()) ? null : segment;
  }

  /**
   * Verifies the segment that contains a sequence: header, framing, CRCs, hash chain and end. Opens
   * the file separately from other readers. Needs memory for one read buffer and the longest frame.
   * Callable from any thread except the node thread.
   *
   * @param pace receives the number of bytes read since its last call; returns false to stop
   * @return false if {@code pace} returned false. Otherwise true: the segment is intact, or no
   *     sealed and fsynced segment contains the sequence any more
   * @throws DamagedLogException if the segment is damaged, unreadable or has no file
   * @throws IOException if the file cannot be opened. This does not mean that it is damaged: the
   *     process may have too many open files
   */
  public boolean check(long sequence, IntPredicate pace) throws IOException {
    SealedSegment segment = segment(sequence);
    if (segment == null) {
      return true;
    }
    try {
      return read(segment, pace);
    } catch (DamagedLogException e) {
      if (!reader.view().sealed().contains(segment)) {
        return true;
      }
      damaged.incrementAndGet();
      throw e;
    }
  }

  /**
   * Closes the cached file of the segment that contains a sequence, so that readers open the file
   * again. The cached file may be one that was replaced.
   */
  public void reopen(long sequence) throws IOException {
    SealedSegment segment = segment(sequence);
    if (segment != null) {
      files.evict(segment);
    }
  }

  private boolean read(SealedSegment segment, IntPredicate pace) throws IOException {
    FrameChecker start = new FrameChecker(segment.first() - 1, segment.hashBefore());
    try (DiskFile file = disk.open(LogFiles.segment(segment.first()), Disk.Access.READ)) {
      return read(file, segment, pace);
    } catch (NoSuchFileException e) {
      throw damaged(segment, 0, start, "the file is missing");
    }
  }

  private boolean read(DiskFile file, SealedSegment segment, IntPredicate pace) throws IOException {
    String path = LogFiles.segment(segment.first());
    FrameChecker checker = new FrameChecker(segment.first() - 1, segment.hashBefore());
    long position = 0;
    try {
      SegmentHeader header = SegmentHeader.read(file, disk.describe(path));
      if (header.first() != segment.first() || !header.hashBefore().equals(segment.hashBefore())) {
        throw damaged(segment, 0, checker, "the header belongs to another segment");
      }
      SegmentScanner scanner =
          new SegmentScanner(file, SegmentHeader.BYTES, segment.end(), SegmentScanner.LARGE);
      long reported = 0;
      SegmentScanner.Step step;
      while ((step = scanner.next()) == SegmentScanner.Step.FRAME) {
        position = scanner.position();
        checker.check(FrameCodec.decode(scanner.bytes()));
        if (position - reported >= PACE_BYTES) {
          bytes.addAndGet(position - reported);
          if (!pace.test((int) (position - reported))) {
            return false;
          }
          reported = position;
        }
      }
      position = scanner.position();
      bytes.addAndGet(position - reported);
      if (step == SegmentScanner.Step.BAD) {
        throw damaged(segment, position, checker, scanner.problem());
      }
      boolean intact =
          position == segment.end()
              && checker.sequence() == segment.last()
              && checker.hash().equals(segment.lastHash());
      long size = file.size();
      if (!intact || ValidFrameSearch.firstNonZero(file, position, size) < size) {
        throw damaged(
            segment, position, checker, "the end of the segment differs from what was written");
      }
      return pace.test((int) (position - reported));
    } catch (DamagedFrameException e) {
      throw damaged(segment, position, checker, String.valueOf(e.getMessage()));
    } catch (UnreadableException e) {
      throw damaged(segment, position, checker, e.problem());
    }
  }

  private DamagedLogException damaged(
      SealedSegment segment, long offset, FrameChecker checker, String what) {
    String path = disk.describe(LogFiles.segment(segment.first()));
    // use an entry of this segment even if only the bytes after its last entry are wrong
    long sequence = Math.min(checker.sequence() + 1, segment.last());
    return new DamagedLogException(path, offset, sequence, what);
  }

  /**
   * Rebuilds the segment that contains a sequence as a temporary file. Copies the valid frames of
   * the damaged file and fetches the others from another replica. Callable from any thread except
   * the node thread, but only one at a time. The result of an earlier call can no longer be
   * installed.
   *
   * @throws StorageException if the other replica does not have the missing frames or has different
   *     ones, or if no sealed and fsynced segment contains the sequence
   * @throws IOException if the other replica cannot be reached, or on a disk error
   */
  public Rebuilt rebuild(long sequence, RepairSource source) throws IOException {
    SealedSegment segment = segment(sequence);
    if (segment == null) {
      throw new StorageException(
          disk.describe(LogFiles.LOG), "no sealed and fsynced segment has entry " + sequence, null);
    }
    long attempt;
    synchronized (installLock) {
      attempt = ++attempts;
    }
    SegmentRebuild rebuild = new SegmentRebuild(disk, source, segment.end(), Mark.EMPTY);
    FrameChecker end = rebuild.rebuild(segment.first(), segment.hashBefore(), segment.last());
    String temporary = LogFiles.rebuiltSegment(segment.first());
    long size;
    try (DiskFile file = disk.open(temporary, Disk.Access.READ)) {
      size = file.size();
    }
    if (end.sequence() != segment.last()
        || !end.hash().equals(segment.lastHash())
        || size != segment.end()) {
      disk.delete(temporary);
      throw new StorageException(
          disk.describe(LogFiles.segment(segment.first())),
          "the frames of the replicas do not form the segment that ended with entry "
              + segment.last(),
          null);
    }
    return new Rebuilt(segment.first(), rebuild.fetchedFrames(), segment, attempt);
  }

  /**
   * Replaces a damaged segment with the rebuilt one. The change is durable on return. Only the node
   * thread may call this method, so that the log cannot be truncated or trimmed during the call.
   *
   * @return whether the segment was replaced; false if it was truncated or trimmed away since the
   *     rebuild
   * @throws IOException on a disk error, or if a later rebuild has begun: the temporary file may be
   *     incomplete
   */
  public boolean install(Rebuilt rebuilt) throws IOException {
    String temporary = LogFiles.rebuiltSegment(rebuilt.first);
    synchronized (installLock) {
      if (rebuilt.attempt != attempts) {
        throw new IOException(
            disk.describe(temporary)
                + " cannot replace the segment: a later rebuild has overwritten it");
      }
      if (!rebuilt.segment.equals(segment(rebuilt.first))) {
        disk.delete(temporary);
        return false;
      }
      disk.rename(temporary, LogFiles.segment(rebuilt.first));
      disk.syncDirectory(LogFiles.LOG);
    }
    files.evict(rebuilt.segment);
    repaired.incrementAndGet();
    return true;
  }
}
