package io.replog.node.compaction;

import io.replog.core.Hash;
import io.replog.core.stream.CatalogEntry;
import io.replog.node.kept.KeptReplica;
import io.replog.node.local.ArchiveLifecycle;
import io.replog.storage.kept.Catalog;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Applies an operator's one consent to all kept files that the archive has lost. */
final class LostFiles {
  private static final Logger LOG = LoggerFactory.getLogger(LostFiles.class);

  /** So many names take half of an entry. Further files wait until a step has dropped these. */
  private static final int MAX_NAMES = 8000;

  private LostFiles() {}

  /** Returns the files that the next keep has to name as lost, beginning with those of an entry. */
  static List<Hash> withConsent(CatalogEntry entry, KeptReplica own, ArchiveLifecycle archive) {
    Set<Hash> agreed = Set.copyOf(archive.filesToGiveUp());
    Hash inForce = entry.catalog();
    Catalog catalog = inForce == null || agreed.isEmpty() ? null : own.inventory().catalog(inForce);
    if (catalog == null) {
      return entry.lost();
    }
    List<Hash> lost =
        Stream.concat(
                entry.lost().stream(),
                catalog.files().stream().map(Catalog.File::name).filter(agreed::contains))
            .distinct()
            .limit(MAX_NAMES)
            .toList();
    if (lost.size() > entry.lost().size()) {
      LOG.warn(
          "giving up kept files that the archive has lost files={}",
          lost.size() - entry.lost().size());
    }
    return lost;
  }
}
