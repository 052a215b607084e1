package io.replog.repair;

import io.replog.core.Hash;
import io.replog.core.HashChain;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.KeptDirectory;
import io.replog.storage.kept.KeptFile;
import io.replog.storage.kept.KeptFileException;
import io.replog.storage.kept.KeptLog;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.IntPredicate;

/**
 * One round of the {@link LogScrubber} through the kept files. The node fetches a file again once
 * it counts as damaged, and stays in its quorums meanwhile.
 */
final class KeptScrubber {
  private final KeptDirectory directory;
  private final IntPredicate pace;
  private final Deque<Catalog.File> files = new ArrayDeque<>();
  private boolean isPaced;

  /**
   * Checks the catalog.
   *
   * @param pace waits after so many bytes; returns false if the caller needs its thread back soon
   */
  KeptScrubber(KeptLog kept, IntPredicate pace) {
    this.directory = kept.directory();
    this.pace = pace;
    Catalog catalog = kept.published();
    if (catalog != null) {
      files.addAll(catalog.localFiles());
      Hash name = HashChain.ofContent(catalog.encode());
      check(name, () -> directory.readCatalog(name));
    }
  }

  /** Checks the next file. Returns false if there was none. */
  boolean checkNext() {
    Catalog.File file = files.poll();
    if (file == null) {
      return false;
    }
    isPaced = true;
    KeptFile.Source paced =
        (position, length) -> {
          isPaced = isPaced && pace.test(length);
          return directory.source(file.name()).read(position, length);
        };
    check(file.name(), () -> new KeptFile(file.name(), file.bytes(), paced).verify());
    return true;
  }

  /** Skips a file that the node still fetches, or that a step has deleted. */
  private void check(Hash name, Runnable read) {
    try {
      if (directory.has(name)) {
        read.run();
      }
    } catch (KeptFileException e) {
      directory.markDamaged(name, e);
    }
  }
}
