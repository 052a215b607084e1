package io.replog.history;

import io.replog.archive.Archive;
import io.replog.archive.ArchiveException;
import io.replog.core.Hash;
import io.replog.core.stream.CatalogEntry;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.KeptDirectory;
import io.replog.storage.kept.KeptFileException;
import io.replog.storage.kept.KeptLog;
import io.replog.storage.kept.ServedCatalog;
import io.replog.storage.log.SegmentedLog;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The kept files of a {@link WholeLog} as whole files, for an export and for an operator who gives
 * one up. A method that needs the catalog throws {@link KeptFileException} while this node still
 * fetches it. Thread-safe.
 */
public final class KeptFiles {
  /** The bytes of a file, unchecked. */
  @FunctionalInterface
  public interface Content {
    /** Returns fewer bytes only if the file ends. */
    byte[] read(long position, int length) throws IOException;
  }

  /**
   * What an export begins with.
   *
   * @param lost the files that an operator has given up
   * @param wholeFrom the packs and the segments have every entry from here on
   * @param keep the sequence of the newest saved offer or keep, or 0
   */
  public record Listing(Hash catalog, List<Hash> lost, long wholeFrom, long keep) {}

  private final WholeLog whole;
  private final SegmentedLog log;
  private final KeptLog kept;

  KeptFiles(WholeLog whole, SegmentedLog log, KeptLog kept) {
    this.whole = whole;
    this.log = log;
    this.kept = kept;
  }

  /** Returns the path of a file in the data directory. */
  public static String path(Hash name) {
    return KeptDirectory.path(name);
  }

  /** Returns whether the log has a catalog. Does not block. */
  public boolean hasCatalog() {
    return kept.catalog() != null;
  }

  /** Returns whether {@link #list} would wait for the catalog. Does not block. */
  public boolean awaitsCatalog() {
    return kept.awaitsCatalog();
  }

  /** Returns whether a file that this disk lacks is only yet to come. Does not block. */
  public boolean isFilling() {
    return kept.isFilling();
  }

  /**
   * Returns null without a catalog. Reads in this order, so that the boundary and the keep are
   * never behind the other numbers.
   */
  public @Nullable Listing list() {
    kept.awaitCatalog();
    long wholeFrom = wholeFrom();
    ServedCatalog catalog = kept.catalog();
    if (catalog == null) {
      return null;
    }
    CatalogEntry entry = kept.directory().readCurrent();
    return new Listing(
        catalog.name(),
        entry == null ? List.of() : entry.lost(),
        wholeFrom,
        entry == null ? 0 : entry.sequence());
  }

  /** Returns a file or a catalog; null unless this disk has it. Does not block. */
  public @Nullable Content onDisk(Hash name) {
    return kept.directory().has(name) ? kept.directory().source(name)::read : null;
  }

  /** Returns whether the catalog lists a file. Does not block. */
  public boolean isListed(Hash name) {
    return fileIn(kept.catalog(), name).isPresent();
  }

  /** Returns a listed file that this disk lacks; null if this node has no other source. */
  public @Nullable Content elsewhere(Hash name) {
    Catalog.File file = fileIn(kept.catalog(), name).orElse(null);
    return file == null || !kept.mayBeElsewhere(file) ? null : kept.copies(file)::readFromAny;
  }

  /** Downloads a listed file, and returns whether the archive has it without damage. */
  public boolean isIntactInArchive(Hash name) {
    Archive archive = whole.archive();
    return archive != null && fileIn(kept.published(), name).filter(archive::hasIntact).isPresent();
  }

  /** While the archive fails, an export takes the kept files in place of the packs. */
  private long wholeFrom() {
    Archive archive = whole.archive();
    try {
      return archive == null ? log.firstSequence() : archive.wholeFrom();
    } catch (ArchiveException unavailable) {
      return log.firstSequence();
    }
  }

  private static Optional<Catalog.File> fileIn(@Nullable ServedCatalog catalog, Hash name) {
    return catalog == null
        ? Optional.empty()
        : catalog.files().stream().filter(file -> file.name().equals(name)).findFirst();
  }
}
