package io.replog.node.compaction;

import io.replog.archive.Archive;
import io.replog.core.LogStart;
import io.replog.storage.kept.Catalog;
import java.util.List;

/** One change of the catalog, which writes at most one kept file. */
sealed interface Step {
  /** Moves the boundary towards a sequence, as far as one file reaches. */
  record FromLog(long before) implements Step {}

  /** Moves the catalog's start back over these frames, into a file that only the archive keeps. */
  record FromPacks(List<Archive.Packed> runs) implements Step {}

  /** Replaces adjacent files by one without their dead entries. */
  record Rewrite(List<Catalog.File> files) implements Step {}

  /** Raises the two numbers, and drops the files that have nothing live. */
  record Release(LogStart messagesFrom, long localFrom, List<Catalog.File> remaining)
      implements Step {}
}
