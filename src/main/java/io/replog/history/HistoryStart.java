package io.replog.history;

import io.replog.archive.Archive;
import io.replog.archive.ArchiveException;
import io.replog.core.LogStart;
import io.replog.storage.kept.KeptLog;
import io.replog.storage.kept.ServedCatalog;
import io.replog.storage.log.SegmentedLog;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Where a node's history begins. Every read before the segments, and every cache of entries, asks
 * this class. An erasure copies the live entries of the packs to kept files, and then raises the
 * archive's floor to its seal. A node learns of the floor from the store and of the catalog from
 * its log, so either one can come first:
 *
 * <ul>
 *   <li>An old floor would serve erased entries from a cache. So a node that knows of the final
 *       catalog reads the floor anew for each read, until the floor has reached the seal.
 *   <li>No erasure reaches an archive that the cluster has left, whose URL a node may still have.
 *       So the seal of a complete erasure is the lowest floor of every archive.
 *   <li>An old catalog would call kept entries given up. So {@link #requireCertain} fails while the
 *       floor may be the seal of an erasure whose final catalog this node lacks. That catalog adds
 *       nothing before a floor that a trim explains.
 * </ul>
 *
 * <p>A reader asks for the floor first, then calls {@link #requireCertain}, and then takes the
 * catalog. Thread-safe.
 */
public final class HistoryStart {
  private final SegmentedLog log;
  private final KeptLog kept;
  private final Supplier<@Nullable Archive> configured;
  private final BooleanSupplier clusterHasArchive;
  private final LongSupplier appliedSequence;
  private final KnownSeals seals;

  /** No later catalog adds a live entry before this sequence to the served one. */
  private volatile long trimmedBefore;

  /**
   * @param configured returns null while this node has no archive
   * @param clusterHasArchive true also if only this node lacks the setting
   * @param appliedSequence returns how far {@code seals} has seen the committed log
   */
  public HistoryStart(
      SegmentedLog log,
      KeptLog kept,
      Supplier<@Nullable Archive> configured,
      BooleanSupplier clusterHasArchive,
      LongSupplier appliedSequence,
      KnownSeals seals) {
    this.log = log;
    this.kept = kept;
    this.configured = configured;
    this.clusterHasArchive = clusterHasArchive;
    this.appliedSequence = appliedSequence;
    this.seals = seals;
  }

  /** Returns the start for a caller whose catalog is the newest one. It is never in doubt. */
  public static HistoryStart certain(
      SegmentedLog log,
      KeptLog kept,
      Supplier<@Nullable Archive> archive,
      BooleanSupplier clusterHasArchive) {
    return new HistoryStart(
        log, kept, archive, clusterHasArchive, () -> Long.MAX_VALUE, new KnownSeals(() -> 0));
  }

  /** Makes an archive obey the seals that this node knows. */
  public void bound(Archive archive) {
    archive.boundFloor(
        seals::compacted,
        () -> clusterHasArchive.getAsBoolean() ? seals.erased() : seals.compacted());
  }

  /**
   * Notes how far a trim explains the floor. Call it before a trim raises the floor, and at every
   * heartbeat.
   *
   * @param firstLive returns a sequence before which no stream has a live append
   */
  public void noteTrims(LongSupplier firstLive) {
    ServedCatalog catalog = kept.published();
    boolean addsNothing =
        archive() != null
            && seals.lacksFinalCatalog(Long.MAX_VALUE)
            && catalog != null
            && catalog.boundary().sequence() >= log.firstSequence()
            && catalog.messagesFrom().sequence() > catalog.start()
            && firstLive.getAsLong() >= catalog.start();
    trimmedBefore = catalog != null && addsNothing ? catalog.messagesFrom().sequence() : 0;
  }

  /**
   * Returns whether a cache may serve an entry that it has taken from the segments. Each node trims
   * its segments before it reports an erasure. Does not block.
   */
  public boolean mayServeFromCache(long sequence) {
    return sequence >= log.firstSequence();
  }

  /** Returns null while this node has no archive. Does not block. */
  @Nullable Archive archive() {
    return configured.get();
  }

  /** Returns the sequence from which the packs and the segments have every entry. */
  long wholeFrom() {
    Archive archive = archive();
    return archive == null ? log.firstSequence() : archive.firstSequence();
  }

  /** Returns the place before {@link #wholeFrom}, or after the accepted gap that hides it. */
  LogStart wholeStart() {
    Archive archive = archive();
    return archive == null ? log.start() : archive.start();
  }

  /**
   * Checks that this node can tell whether an entry before the packs still exists.
   *
   * @throws ArchiveException if a catalog that this node lacks may have the entry
   */
  void requireCertain(long sequence) {
    Archive archive = archive();
    ServedCatalog catalog = kept.published();
    if (archive == null || (catalog != null && catalog.start() <= sequence)) {
      return;
    }
    long floor = archive.floor();
    long applied = appliedSequence.getAsLong();
    // an empty log can begin at the floor too, but the archive always has the entry of a seal
    boolean isBehind = floor > applied && (floor - 1 > applied || archive.has(floor));
    if (sequence < Math.min(floor, log.firstSequence())
        && (isBehind || (floor > trimmedBefore && seals.lacksFinalCatalog(floor)))) {
      throw new ArchiveException(
          ("the archive now begins with entry %d, and this node cannot tell yet which earlier"
                  + " entries an erasure has kept; ask a node that has caught up")
              .formatted(floor));
    }
  }

  /** A node that lacks the archive of its cluster cannot know that an entry is gone. */
  <T> Result<T> unlessArchived(Result<T> gone) {
    return configured.get() == null && clusterHasArchive.getAsBoolean()
        ? new Result.Unavailable<>(
            new ArchiveException(
                "this node's log begins with entry %d, and it lacks replog.archive.url to read earlier entries from the cluster's archive"
                    .formatted(log.firstSequence())))
        : gone;
  }
}
