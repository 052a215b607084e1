package io.replog.node.compaction;

import io.replog.archive.Archive;
import io.replog.history.EntryLookup;
import io.replog.history.Reach;
import io.replog.history.WholeLog;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.KeptDirectory;
import io.replog.storage.kept.KeptFile;
import io.replog.storage.kept.KeptLog;
import io.replog.storage.log.SegmentedLog;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The kept files as a step reads them. Each read names a file or a catalog, because the served
 * catalog may be older than the one in force, and a step would then drop live entries. Thread-safe.
 */
final class StepFiles {
  private final KeptLog kept;

  StepFiles(KeptLog kept) {
    this.kept = kept;
  }

  KeptDirectory directory() {
    return kept.directory();
  }

  /** Reads a file from the disk, the secondaries or the archive. */
  <T extends @Nullable Object> T read(Catalog.File file, Function<KeptFile, T> read) {
    return kept.read(file, true, read);
  }

  /** See {@link KeptLog#readLocal}. */
  <T extends @Nullable Object> T readLocal(Catalog.File file, Function<KeptFile, T> read) {
    return kept.readLocal(file, read);
  }

  /** Returns a lookup in the log, and in the files of one catalog. */
  EntryLookup lookup(SegmentedLog log, @Nullable Archive archive, Reach reach, Catalog catalog) {
    return WholeLog.of(log, kept, archive).lookup(reach, catalog);
  }
}
