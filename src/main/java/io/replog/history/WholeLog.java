package io.replog.history;

import io.replog.archive.Archive;
import io.replog.archive.ArchiveException;
import io.replog.core.Hash;
import io.replog.core.HashChain;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.KeptLog;
import io.replog.storage.log.SegmentedLog;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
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
 * </ul>
 *
 * <p>Thread-safe. No method of this class blocks, but those of these three parts do.
 */
public final class WholeLog {
  private final SegmentedLog log;
  private final KeptLog kept;
  private final Supplier<@Nullable Archive> archive;
  private final BooleanSupplier clusterHasArchive;
  private final Supplier<@Nullable UUID> cluster;

  /**
   * @param archive returns null while this node has none
   * @param clusterHasArchive true also if only this node lacks the setting
   * @param cluster returns the id of the cluster, or null if it is not known
   */
  public WholeLog(
      SegmentedLog log,
      KeptLog kept,
      Supplier<@Nullable Archive> archive,
      BooleanSupplier clusterHasArchive,
      Supplier<@Nullable UUID> cluster) {
    this.log = log;
    this.kept = kept;
    this.archive = archive;
    this.clusterHasArchive = clusterHasArchive;
    this.cluster = cluster;
  }

  /** Returns the log in these sources alone. What they lack counts as given up. */
  public static WholeLog of(SegmentedLog log, KeptLog kept, @Nullable Archive archive) {
    return new WholeLog(log, kept, () -> archive, () -> false, () -> null);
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

  /** Returns the result for an entry before the first one that this node serves. */
  public <T> Result<T> missing(long sequence, long first) {
    return unlessArchived(new Result.GivenUp<>(sequence, first));
  }

  SegmentedLog log() {
    return log;
  }

  /** Returns the hash before entry 1; null if the cluster is not known. */
  @Nullable Hash origin() {
    UUID id = cluster.get();
    return id == null ? null : HashChain.origin(id);
  }

  @Nullable Archive archive() {
    return archive.get();
  }

  /** A node that lacks the archive of its cluster cannot know that an entry is gone. */
  <T> Result<T> unlessArchived(Result<T> gone) {
    return archive() == null && clusterHasArchive.getAsBoolean()
        ? new Result.Unavailable<>(
            new ArchiveException(
                "this node's log begins with entry %d, and it lacks replog.archive.url to read earlier entries from the cluster's archive"
                    .formatted(log.firstSequence())))
        : gone;
  }
}
