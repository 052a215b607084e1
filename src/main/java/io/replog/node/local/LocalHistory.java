package io.replog.node.local;

import io.replog.archive.Archive;
import io.replog.archive.ArchiveNote;
import io.replog.history.WholeLog;
import io.replog.storage.DataDirectory;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.KeptLog;
import io.replog.storage.kept.ServedCatalog;
import org.jspecify.annotations.Nullable;

/**
 * This node's history: the committed entries that have left the segments of its {@link LocalLog}.
 * They lie in kept files, which a catalog lists, and in the archive.
 *
 * <p>On the node's thread only, unless a method says otherwise.
 */
public final class LocalHistory {
  private final KeptLog kept;
  private final CatalogEntries catalogEntries;
  private final ArchiveLifecycle archiveLifecycle;
  private final WholeLog wholeLog;

  /**
   * @param catalogEntries the object to which {@code localLog} reports
   */
  public LocalHistory(
      DataDirectory directory, NodeLoop loop, LocalLog localLog, CatalogEntries catalogEntries) {
    this.kept = directory.kept();
    this.catalogEntries = catalogEntries;
    this.archiveLifecycle =
        new ArchiveLifecycle(
            localLog, kept, catalogEntries, loop, new ArchiveNote(directory.disk()));
    this.wholeLog =
        new WholeLog(
            localLog.log(), kept, archiveLifecycle.start(), () -> directory.state().clusterId());
  }

  /** Returns the segments and the history as one log, for reads. From any thread. */
  public WholeLog wholeLog() {
    return wholeLog;
  }

  /** Returns the entries that compaction has moved out of the log. From any thread. */
  public KeptLog kept() {
    return kept;
  }

  /** Returns the size of the kept files that belong on this node's disk. From any thread. */
  public long keptBytes() {
    ServedCatalog catalog = kept.published();
    return catalog == null ? 0 : catalog.localFiles().stream().mapToLong(Catalog.File::bytes).sum();
  }

  /** Like {@link #keptBytes}, without the files that this node lacks. From any thread. */
  public long keptBytesOnDisk() {
    ServedCatalog catalog = kept.published();
    return catalog == null
        ? 0
        : catalog.localFiles().stream()
            .filter(file -> kept.directory().has(file.name()))
            .mapToLong(Catalog.File::bytes)
            .sum();
  }

  public CatalogEntries catalogEntries() {
    return catalogEntries;
  }

  /** Returns null if this node has no archive. From any thread. */
  public @Nullable Archive archive() {
    return archiveLifecycle.archive();
  }

  /** Returns what this node knows of its cluster's archive. From any thread. */
  public ArchiveNote archiveNote() {
    return archiveLifecycle.note();
  }

  public ArchiveLifecycle archiveLifecycle() {
    return archiveLifecycle;
  }

  /** Called at every heartbeat, after {@link LocalLog#tickStreams}. */
  public void tick() {
    archiveLifecycle.tick();
  }
}
