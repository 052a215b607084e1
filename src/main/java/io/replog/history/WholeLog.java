package io.replog.history;

import io.replog.archive.Archive;
import io.replog.core.Cursor;
import io.replog.core.Hash;
import io.replog.core.HashChain;
import io.replog.core.LogStart;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.KeptLog;
import io.replog.storage.log.LogView;
import io.replog.storage.log.SealedSegment;
import io.replog.storage.log.SegmentedLog;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * All committed entries that a node can reach: those in its segments, in kept files, and in the
 * archive's packs. Readers, the master's checks of offsets, compaction and the simulator ask this
 * class where an entry is, and get a {@link Result}.
 *
 * <ul>
 *   <li>{@link #lookup} finds single entries of streams, in any order.
 *   <li>{@link #messages} reads the log in order, as frames with their hash chain.
 *   <li>{@link #files} hands out whole kept files.
 *   <li>{@link #start} knows where the history begins.
 * </ul>
 *
 * <p>Thread-safe. No method of this class blocks, but those of these parts do.
 */
public final class WholeLog {
  private final SegmentedLog log;
  private final KeptLog kept;
  private final HistoryStart start;
  private final Supplier<@Nullable UUID> cluster;

  /**
   * @param cluster returns the id of the cluster, or null if it is not known
   */
  public WholeLog(
      SegmentedLog log, KeptLog kept, HistoryStart start, Supplier<@Nullable UUID> cluster) {
    this.log = log;
    this.kept = kept;
    this.start = start;
    this.cluster = cluster;
  }

  /** Returns the log in these sources alone. What they lack counts as given up. */
  public static WholeLog of(SegmentedLog log, KeptLog kept, @Nullable Archive archive) {
    return new WholeLog(
        log, kept, HistoryStart.certain(log, kept, () -> archive, () -> false), () -> null);
  }

  /** Returns a lookup for one read, which follows the steps of compaction. */
  public EntryLookup lookup(Reach reach) {
    return new EntryLookup(this, log, kept, reach, null);
  }

  /** Returns a lookup for which this catalog decides about all entries before its boundary. */
  public EntryLookup lookup(Reach reach, Catalog catalog) {
    return new EntryLookup(this, log, kept, reach, catalog);
  }

  public MessageHistory messages() {
    return new MessageHistory(this, log, kept);
  }

  public HistoryStart start() {
    return start;
  }

  public KeptFiles files() {
    return new KeptFiles(this, log, kept);
  }

  /** Returns whether kept files decide about entries before the segments. */
  public boolean isCompacted() {
    return kept.isExpected();
  }

  /** Returns whether an entry lies in the range of {@linkplain Reach old data}. */
  public boolean isOld(long sequence) {
    return sequence < log.recentFrom() && sequence >= firstKeptSequence();
  }

  /** Returns the first sequence of the segments or of a kept file. */
  public long firstKeptSequence() {
    return kept.firstSequence();
  }

  /**
   * Returns whether retention or a trim has taken the entry at a position from the segments and the
   * kept files. The next trim also takes the entry's hash.
   */
  public boolean isTrimmed(long sequence) {
    var catalog = kept.published();
    if (catalog == null && isCompacted()) {
      return false;
    }
    boolean hasGivenUpKept = catalog != null && catalog.messagesFrom().sequence() > catalog.start();
    if (archive() != null && !hasGivenUpKept) {
      return false; // the packs may have the entry, and an erasure would move it to a kept file
    }
    long first =
        Math.min(
            log.firstSequence(),
            catalog == null ? Long.MAX_VALUE : catalog.messagesFrom().sequence());
    return first > 1 && sequence < first;
  }

  /**
   * Returns the newest position up to a sequence whose hash is in memory, or null. It is the cursor
   * of a reader whose last message {@linkplain #isTrimmed is trimmed}.
   *
   * @param upTo a committed sequence, up to which the reader has seen every message
   */
  public @Nullable Cursor newestCursor(long upTo) {
    LogView view = log.view();
    if (view.last() <= upTo && view.lastHash() != null) {
      return Cursor.of(view.last(), view.lastHash());
    }
    for (SealedSegment segment : view.sealed().reversed()) {
      if (segment.last() <= upTo) {
        return Cursor.of(segment.last(), segment.lastHash());
      }
    }
    LogStart first = view.start();
    return first.sequence() > 1 && first.before() <= upTo
        ? Cursor.of(first.before(), first.hashBefore())
        : null;
  }

  /** Returns the sequence before which streams that are trimmed with the log have no appends. */
  public long givenUpBefore() {
    return kept.lookup(false).givenUpBefore();
  }

  /** Returns whether a kept file on this node's disk may have a message before a sequence. */
  public boolean mayHaveLocalMessagesBefore(long sequence) {
    return kept.mayHaveLocalMessagesBefore(sequence);
  }

  /** Returns the threads that may wait for the archive; null if this node has no archive. */
  public @Nullable Executor archiveReaders() {
    Archive now = archive();
    return now == null ? null : now.readers();
  }

  /**
   * Returns the threads that may wait for the archive or for a secondary; null if this node has no
   * archive and lacks no kept file.
   */
  public @Nullable Executor remoteReaders() {
    Executor ofArchive = archiveReaders();
    return ofArchive == null ? kept.secondaryReaders() : ofArchive;
  }

  /** Returns the result for an entry before the first one that this node serves. */
  public <T> Result<T> missing(long sequence, long first) {
    return start.unlessArchived(new Result.GivenUp<>(sequence, first));
  }

  SegmentedLog log() {
    return log;
  }

  KeptLog kept() {
    return kept;
  }

  /** Returns the hash before entry 1; null if the cluster is not known. */
  @Nullable Hash origin() {
    UUID id = cluster.get();
    return id == null ? null : HashChain.origin(id);
  }

  @Nullable Archive archive() {
    return start.archive();
  }
}
