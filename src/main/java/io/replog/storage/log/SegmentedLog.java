package io.replog.storage.log;

import io.replog.core.Cursor;
import io.replog.core.ElapsedTime;
import io.replog.core.Entry;
import io.replog.core.Frame;
import io.replog.core.FrameHeader;
import io.replog.core.Hash;
import io.replog.core.LogStart;
import io.replog.storage.disk.Disk;
import io.replog.storage.disk.DiskFailedException;
import io.replog.storage.disk.DiskFullException;
import io.replog.storage.disk.StorageException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The log of a node: a sequence of frames in segment files. {@code LocalLog} writes it; replicators
 * and HTTP requests read it.
 *
 * <p>An append returns after the frames are written to the page cache. They survive a crash of the
 * process, but survive a crash of the machine only after an fsync, see {@link GroupCommit}.
 *
 * <p>Threads: only the node thread calls {@link #append}, {@link #truncateAfter}, {@link
 * #trimBefore}, {@link #restartAt} and {@link #setOrigin}. Any thread may read at any time.
 */
public final class SegmentedLog {
  private static final Logger LOG = LoggerFactory.getLogger(SegmentedLog.class);

  /** The page cache of even a small pod has this much of the log's end. */
  private static final int RECENT_BYTES = 16 << 20;

  private final Disk disk;
  private final MarkFile mark;
  private final SegmentWriter writer;
  private final UnsyncedSegments unsynced;
  private final SealedSegmentCache sealedFiles;
  private final SegmentFiles files;
  private final LogReader reader;
  private final SealedSegments sealedSegments;
  private final FsyncGuard fsyncGuard;
  private final RawRanges rawRanges;
  private final int segmentBytes;
  private final Set<String> unreadableRollbacks = ConcurrentHashMap.newKeySet();
  private volatile LogView view;
  private volatile @Nullable SparseIndex lastSealedIndex;

  /** Creates the log from the result of recovery. Takes over the open file of the view. */
  public SegmentedLog(Disk disk, LogOptions options, MarkFile mark, LogView recovered)
      throws IOException {
    this.disk = disk;
    this.mark = mark;
    this.view = recovered;
    this.rawRanges = new RawRanges(recovered);
    this.segmentBytes = options.segmentBytes();
    this.fsyncGuard = new FsyncGuard(disk.describe(LogFiles.LOG));
    this.writer = new SegmentWriter(disk, options);
    this.unsynced = new UnsyncedSegments(disk);
    this.sealedFiles = new SealedSegmentCache(disk, options.openSegments());
    this.files = new SegmentFiles(disk, writer, unsynced, sealedFiles);
    this.reader = new LogReader(disk, () -> view, sealedFiles);
    this.sealedSegments = new SealedSegments(disk, reader, unsynced, sealedFiles);
    if (recovered.active() != null) {
      writer.resume(recovered.active().file().file().size());
    }
    if (recentFrom() > recovered.first() && !recovered.sealed().isEmpty()) {
      lastSealedIndex = SealedSegmentCache.readIndexFile(disk, recovered.sealed().getLast());
    }
  }

  /** Returns the sequence of the first entry that the log has or will have. */
  public long firstSequence() {
    return view.first();
  }

  /** Returns where the log begins. The hash is all zeros while the cluster is not known. */
  public LogStart start() {
    LogView current = view;
    Hash hash = current.hashBefore();
    LogStart start = current.start();
    return new LogStart(
        start.sequence(),
        hash == null ? Mark.NO_HASH : hash,
        start.epochBefore(),
        start.timestampBefore());
  }

  /** Returns the sequence of the last entry, or {@code firstSequence() - 1} if the log is empty. */
  public long lastSequence() {
    return view.last();
  }

  /**
   * Returns the hash of the last entry. An empty log has the hash before its start.
   *
   * @throws IllegalStateException if the log is empty and its cluster is not known yet
   */
  public Hash lastHash() {
    Hash hash = view.lastHash();
    if (hash == null) {
      throw new IllegalStateException("the log is empty and its cluster is not known yet");
    }
    return hash;
  }

  /** Returns the last entry's timestamp in ms since 1970 UTC; see {@link LogView#timestamp}. */
  public long lastTimestamp() {
    return view.timestamp();
  }

  /** Returns the epoch of the last entry, or of the one before an empty log; 0 if none. */
  public long lastEpoch() {
    return view.epoch();
  }

  /** Returns a number that increases with every truncation and restart of the log. */
  public long generation() {
    return view.generation();
  }

  /** Returns up to where the log is fsynced and known to be committed. */
  public Mark mark() {
    return mark.value();
  }

  /** Returns the durable mark as it is on disk: a lower bound of {@link #mark}. */
  public Mark savedMark() {
    return mark.saved();
  }

  /** Returns the failure after which the log rejects all changes, or null if there was none. */
  public @Nullable DiskFailedException failure() {
    return fsyncGuard.failure();
  }

  /** Sets the hash before the first entry. The log must still be empty. */
  public void setOrigin(Hash hash) {
    LogView current = view;
    if (current.last() != 0 || current.active() != null || !current.sealed().isEmpty()) {
      throw new IllegalStateException("the log has entries, so its origin cannot change");
    }
    view = new LogView(current.generation(), LogStart.ORIGIN, List.of(), null, 0, 0, hash, 0, 0);
  }

  /** Appends one frame; see {@link #append(List)}. */
  public void append(Frame frame) {
    append(List.of(frame));
  }

  /**
   * Appends frames that continue the log. Appends either all of them or none.
   *
   * @throws DiskFullException if the disk did not take the frames; the log is unchanged, and the
   *     caller may retry
   * @throws DiskFailedException if the disk has failed before, or fails while a partial write is
   *     undone. In the second case a restart may find some of the frames in the log
   * @throws IllegalArgumentException if a frame does not continue the log
   */
  public void append(List<Frame> frames) {
    fsyncGuard.check();
    LogView before = view;
    before.checkContinuedBy(frames);
    List<ActiveSegment> created = new ArrayList<>();
    LogView after;
    try {
      after = write(before, frames, created);
    } catch (IOException e) {
      undo(before, created, e);
      throw new DiskFullException(disk.describe(LogFiles.LOG), e);
    }
    rawRanges.onAppend(before.lastHash(), frames);
    publish(before, after, created);
  }

  private LogView write(LogView before, List<Frame> frames, List<ActiveSegment> created)
      throws IOException {
    LogView current = before;
    int from = 0;
    while (from < frames.size()) {
      if (!writer.fits(current, frames.get(from))) {
        current = roll(current, created);
      }
      int to = from + 1;
      long end = (long) current.end() + frames.get(from).size();
      while (to < frames.size() && writer.fits(end, frames.get(to))) {
        end += frames.get(to).size();
        to++;
      }
      current = writer.write(current, frames.subList(from, to));
      from = to;
    }
    return current;
  }

  private LogView roll(LogView current, List<ActiveSegment> created) throws IOException {
    ActiveSegment full = current.active();
    if (full != null) {
      writer.truncateFile(full, current.end());
    }
    Hash hashBefore = current.lastHash();
    if (hashBefore == null) {
      throw new IllegalStateException("cannot append before the cluster id is known");
    }
    ActiveSegment next = writer.create(current.last() + 1, hashBefore);
    created.add(next);
    return current.rolledTo(next);
  }

  /** Publishes the new view to readers and to the sync thread. */
  private void publish(LogView before, LogView after, List<ActiveSegment> created) {
    boolean tooManyUnsynced = false;
    if (!created.isEmpty()) {
      unsynced.directoryChanged();
      if (before.active() != null) {
        tooManyUnsynced = unsynced.add(before.active());
        lastSealedIndex = before.active().index();
      }
      for (ActiveSegment sealed : created.subList(0, created.size() - 1)) {
        tooManyUnsynced |= unsynced.add(sealed);
      }
    }
    view = after;
    int from = before.sealed().size();
    for (SealedSegment sealed : after.sealed().subList(from, after.sealed().size())) {
      SparseIndex index =
          before.active() != null && before.active().first() == sealed.first()
              ? before.active().index()
              : indexOf(sealed.first(), created);
      writeIndex(sealed, index);
    }
    if (tooManyUnsynced) {
      syncNow();
    }
  }

  /**
   * Fsyncs on the node thread, which slows down the appends: too many segments need it. The log
   * already has the frames, so a failure must not fail their append. The next fsync reports it.
   */
  private void syncNow() {
    try {
      sync();
    } catch (IOException e) {
      var _ = fail(e);
    }
  }

  private static SparseIndex indexOf(long first, List<ActiveSegment> created) {
    return created.stream()
        .filter(segment -> segment.first() == first)
        .findFirst()
        .orElseThrow()
        .index();
  }

  /**
   * Writes the index file of a sealed segment. A failure only causes a warning, since readers
   * rebuild a missing index.
   */
  private void writeIndex(SealedSegment sealed, SparseIndex index) {
    try {
      SegmentWriter.writeIndex(disk, sealed, index);
    } catch (IOException e) {
      LOG.warn("could not write the index of segment {}: {}", sealed.first(), e.getMessage());
    }
  }

  /**
   * Undoes a partial append durably: the client is told that the append failed, so its frames must
   * not reappear after a crash.
   */
  private void undo(LogView before, List<ActiveSegment> created, IOException cause) {
    try {
      fsyncGuard.force(() -> files.undoAppend(before, created));
    } catch (IOException e) {
      e.addSuppressed(cause);
      throw fail(e);
    }
  }

  /**
   * Removes all entries after a sequence. On return, the truncation is durable, and the durable
   * mark is not above the new end.
   *
   * @throws IllegalArgumentException if the log does not have the sequence, or if it is not the
   *     last one of its frame
   * @throws DiskFailedException if the disk fails or has failed before
   */
  public void truncateAfter(long sequence) {
    fsyncGuard.check();
    LogView before = view;
    if (sequence < before.first() - 1 || sequence > before.last()) {
      throw new IllegalArgumentException(
          "cannot truncate after entry %d: the log has entries %d to %d"
              .formatted(sequence, before.first(), before.last()));
    }
    if (sequence == before.last()) {
      return;
    }
    LogView after;
    try {
      after = truncatedView(before, sequence);
    } catch (IOException e) {
      throw StorageException.of(disk.describe(LogFiles.LOG), e); // nothing has changed
    }
    try {
      rawRanges.onTruncation(after);
      view = after;
      Hash hash = sequence == 0 || after.lastHash() == null ? Mark.NO_HASH : after.lastHash();
      mark.lowerTo(sequence, hash); // first: the mark on disk is never above the end of the log
      fsyncGuard.force(() -> files.truncate(before, after));
    } catch (IOException e) {
      throw fail(e);
    }
    LOG.info("log truncated: lastSequence={} was={}", sequence, before.last());
  }

  /** Returns the view after a truncation. */
  private LogView truncatedView(LogView before, long sequence) throws IOException {
    long generation = before.generation() + 1;
    if (sequence == before.first() - 1) {
      return before.emptiedAt(before.start(), before.hashBefore());
    }
    try (OpenSegment segment = reader.open(before, sequence)) {
      if (segment == null) {
        throw new IllegalStateException("the active segment is closed");
      }
      SegmentScanner found = segment.find(sequence);
      FrameHeader header = found.header();
      if (header.lastSequence() != sequence) {
        throw new IllegalArgumentException(
            "entry %d is within a batch that ends with entry %d"
                .formatted(sequence, header.lastSequence()));
      }
      int end = (int) found.position() + header.size();
      List<SealedSegment> kept =
          before.sealed().stream().filter(s -> s.last() < segment.first()).toList();
      return new LogView(
          generation,
          before.start(),
          kept,
          files.reopen(before, segment),
          end,
          sequence,
          header.lastHash(),
          header.timestamp(),
          header.epoch());
    }
  }

  /**
   * Deletes the oldest segments whose entries are all durable and below a sequence. Saves the new
   * start of the log before it deletes the first file. If a crash interrupts the deletion, the next
   * recovery deletes the remaining files.
   *
   * @param sequence the lowest sequence to keep; all entries below it must be committed
   * @return the new first sequence of the log
   * @throws DamagedLogException if the last entry to delete cannot be read; nothing was deleted
   * @throws DiskFailedException if the disk fails or has failed before
   */
  public long trimBefore(long sequence) {
    fsyncGuard.check();
    LogView before = view;
    long keep = Math.min(sequence, mark.value().durableSequence() + 1);
    List<SealedSegment> dropped = before.sealedSegmentsBefore(keep);
    if (dropped.isEmpty()) {
      return before.first();
    }
    SealedSegment last = dropped.getLast();
    FrameHeader header = reader.headerAt(last.last());
    LogStart start =
        new LogStart(last.last() + 1, last.lastHash(), header.epoch(), header.timestamp());
    try {
      mark.moveStart(now -> now.trimmedTo(start), () -> {});
    } catch (IOException e) {
      throw fail(e);
    }
    view = before.trimmedTo(start, before.sealed().subList(dropped.size(), before.sealed().size()));
    rawRanges.onTrim(start.sequence());
    files.deleteOldest(dropped, start.sequence());
    LOG.info("log trimmed: firstSequence={} was={}", start.sequence(), before.first());
    return start.sequence();
  }

  /**
   * Moves the start of the log back. Saves the new start when the segments are already durable.
   *
   * @throws DiskFailedException if the disk fails or has failed before
   */
  public void prepend(EarlierSegments earlier) {
    fsyncGuard.check();
    LogView before = view;
    if (!earlier.isComplete() || !earlier.end().equals(start())) {
      throw new IllegalArgumentException("the segments do not lead to entry " + before.first());
    }
    LogStart start = earlier.start().before() == 0 ? LogStart.ORIGIN : earlier.start();
    List<SealedSegment> sealed = new ArrayList<>(earlier.segments());
    sealed.addAll(before.sealed());
    try {
      mark.moveStart(now -> now.trimmedTo(start), () -> {});
      sealedFiles.evictBelow(start.sequence()); // lets the cache keep the new segments
    } catch (IOException e) {
      throw fail(e);
    }
    view = before.trimmedTo(start, sealed);
    LOG.info("log extended: firstSequence={} was={}", start.sequence(), before.first());
  }

  /**
   * Deletes all entries and restarts the log at another sequence. Saves the new start of the log
   * before it deletes the first file.
   *
   * @param start the new start; the entry before it must be above the known committed sequence
   * @throws DiskFailedException if the disk fails or has failed before
   */
  public void restartAt(LogStart start) {
    fsyncGuard.check();
    LogView before = view;
    if (start.before() <= mark.value().committedSequence()) {
      throw new IllegalArgumentException(
          "cannot restart the log at entry %d: entry %d is committed"
              .formatted(start.sequence(), mark.value().committedSequence()));
    }
    try {
      LogView after = before.emptiedAt(start, start.hashBefore());
      rawRanges.onRestart(after);
      mark.moveStart(now -> Mark.emptyAt(start), () -> view = after);
      fsyncGuard.force(() -> files.deleteAll(before, start.sequence()));
    } catch (IOException e) {
      throw fail(e);
    }
  }

  /** Returns where the log's last 16 MiB begin. Earlier entries are old. Never blocks. */
  public long recentFrom() {
    return view.startOfLast(RECENT_BYTES, lastSealedIndex);
  }

  /** Returns whether an entry lies in the segments, before {@link #recentFrom}. */
  public boolean isOld(long sequence) {
    return sequence >= firstSequence() && sequence < recentFrom();
  }

  /** Returns the size at which the log begins a new segment. */
  public int segmentBytes() {
    return segmentBytes;
  }

  /** Returns where the log would begin with the fewest newest segments that have these bytes. */
  public long startKeeping(long bytes) {
    return view.startKeeping(bytes);
  }

  /**
   * Returns where the log would begin without the segments that ended more than this time before
   * the newest entry.
   */
  public long startWithoutOlderThan(long millis, ElapsedTime.Gaps gaps) {
    LogView current = view;
    if (current.sealed().isEmpty()) {
      return current.first();
    }
    long old =
        ElapsedTime.lastOlderThan(millis, current.first(), current.last(), reader::headerAt, gaps);
    List<SealedSegment> dropped = current.sealedSegmentsBefore(old + 1);
    return dropped.isEmpty() ? current.first() : dropped.getLast().last() + 1;
  }

  /**
   * Returns the sequence of the first entry whose timestamp is at least {@code millis}; the one
   * after the log's end if all entries are older.
   */
  public long firstSince(long millis) {
    return reader.read(current -> new TimeSearch(reader, current, millis).first());
  }

  /** Returns the milliseconds from an entry of this log to the newest. */
  public long elapsedAfter(long sequence, ElapsedTime.Gaps gaps) {
    long last = view.last();
    return sequence == last ? 0 : ElapsedTime.between(sequence, last, reader::headerAt, gaps);
  }

  /** Returns the milliseconds from the entry before a place to the newest. */
  public long elapsedSince(LogStart place, ElapsedTime.Gaps gaps) {
    LogView current = view;
    long from = Math.max(place.sequence(), current.first());
    if (from > current.last()) {
      return 0;
    }
    ElapsedTime time = new ElapsedTime(gaps);
    time.upTo(place.epochBefore(), place.timestampBefore());
    FrameHeader next = reader.headerAt(from);
    return time.upTo(next.epoch(), next.timestamp())
        + ElapsedTime.between(from, current.last(), reader::headerAt, gaps);
  }

  /** Returns the hash of an entry or of the one before the first; empty for other sequences. */
  public Optional<Hash> hashAt(long sequence) {
    return reader.hashAt(sequence);
  }

  /** Returns the epoch of an entry; 0 if the log does not have the entry. */
  public long epochAt(long sequence) {
    return reader.epochAt(sequence);
  }

  /** Returns an entry, or empty if the log does not have it. */
  public Optional<Entry> entryAt(long sequence) {
    return reader.entryAt(sequence);
  }

  /** Returns the frame that contains a sequence, or empty if the log does not have it. */
  public Optional<Frame> frameAt(long sequence) {
    return reader.frameAt(sequence);
  }

  /** Returns a cursor that begins at a sequence. The log need not have this sequence yet. */
  public LogCursor cursor(long from) {
    return new LogCursor(reader, from);
  }

  /** Returns the ranges that are known to have no message. */
  public RawRanges rawRanges() {
    return rawRanges;
  }

  /** Returns a lookup for many single entries. */
  public PayloadLookup lookup() {
    return new PayloadLookup(reader);
  }

  /** Returns the disk of the data directory. */
  Disk disk() {
    return disk;
  }

  /** Returns the truncation in which this node rolled back an entry, or empty if it never did. */
  public Optional<RollbackFile.Truncation> truncationOf(Cursor entry) {
    return RollbackFile.cutOf(disk, entry, unreadableRollbacks);
  }

  /** Returns the sealed and fsynced segments, for verification and repair. */
  public SealedSegments sealedSegments() {
    return sealedSegments;
  }

  /** Returns the number of sealed segment files that the reader cache keeps open. */
  public int openSealedFiles() {
    return sealedFiles.size();
  }

  public LogView view() {
    return view;
  }

  public MarkFile durableMark() {
    return mark;
  }

  /**
   * Fsyncs all entries that the log has at the time of the call. Callable from any thread.
   *
   * @return the log at the time of the call
   */
  public LogView sync() throws IOException {
    LogView current = view;
    fsyncGuard.force(() -> unsynced.sync(current.active()));
    return current;
  }

  /** Records a disk failure. The log rejects all changes from now on. */
  public DiskFailedException fail(IOException cause) {
    return fsyncGuard.fail(cause);
  }

  /**
   * Removes the preallocated space and closes the files. Call it when no other thread writes or
   * fsyncs any more.
   */
  public void close() throws IOException {
    reader.close();
    LogView current = view;
    ActiveSegment active = current.active();
    if (active != null) {
      if (fsyncGuard.failure() == null) {
        writer.truncateFile(active, current.end());
        active.file().file().force();
      }
      active.file().release();
    }
    unsynced.close();
    sealedFiles.close();
  }
}
