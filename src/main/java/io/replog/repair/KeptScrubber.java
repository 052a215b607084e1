package io.replog.repair;

import io.replog.core.Hash;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.KeptDirectory;
import io.replog.storage.kept.KeptFile;
import io.replog.storage.kept.KeptFileException;
import io.replog.storage.kept.KeptLog;
import io.replog.storage.kept.ServedCatalog;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.random.RandomGenerator;

/**
 * One round of the {@link LogScrubber} through the kept files. The node fetches a file again once
 * it counts as damaged, and stays in its quorums meanwhile.
 */
final class KeptScrubber {
  private final KeptDirectory directory;
  private final IntPredicate pace;
  private final List<Catalog.File> files = new ArrayList<>();
  private boolean isPaced;

  /**
   * Checks the catalog.
   *
   * @param pace waits after so many bytes; returns false if the caller needs its thread back soon
   */
  KeptScrubber(KeptLog kept, RandomGenerator random, IntPredicate pace) {
    this.directory = kept.directory();
    this.pace = pace;
    ServedCatalog catalog = kept.published();
    if (catalog != null) {
      files.addAll(catalog.localFiles());
      Collections.shuffle(files, random);
      Hash name = catalog.name();
      check(name, () -> directory.readCatalog(name));
    }
  }

  int remaining() {
    return files.size();
  }

  /** Checks one of the remaining files. */
  void checkNext() {
    Catalog.File file = files.removeLast();
    isPaced = true;
    KeptFile.Source paced =
        (position, length) -> {
          isPaced = isPaced && pace.test(length);
          return directory.source(file.name()).read(position, length);
        };
    check(file.name(), () -> new KeptFile(file.name(), file.bytes(), paced).verify());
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
