package io.replog.archive;

import static java.util.Objects.requireNonNull;

import io.replog.core.Frame;
import io.replog.core.Hash;
import io.replog.core.stream.CatalogEntry;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.KeptDirectory;
import io.replog.storage.kept.KeptFile;
import io.replog.storage.kept.KeptFileException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/** The catalog that is in force at one point of an archived log, for the commands. */
public final class ArchivedCatalog {
  private final KeptObjects objects;
  private final CatalogEntry entry;
  private final Catalog catalog;

  /**
   * @param entry an offer or keep with a catalog in force
   */
  ArchivedCatalog(ArchivedLog log, CatalogEntry entry) {
    this.objects = log.keptObjects();
    this.entry = entry;
    this.catalog = objects.readCatalog(requireNonNull(entry.catalog()));
  }

  /**
   * Returns the catalog of the last marker up to a sequence; empty if the log had none by then.
   *
   * @throws ArchiveException.GivenUp if the archive no longer has the log of that time
   */
  public static Optional<ArchivedCatalog> at(ArchivedLog log, long last) {
    List<CatalogMarker> markers = CatalogMarker.of(log);
    Optional<CatalogMarker> newest =
        markers.reversed().stream().filter(marker -> marker.at() <= last).findFirst();
    if (markers.isEmpty()) {
      return Optional.empty();
    }
    if (newest.isEmpty()) {
      if (log.first() > 1
          && log.keptObjects().readCatalog(markers.getFirst().catalog()).start() < log.first()) {
        throw givenUp(log, markers, last);
      }
      return Optional.empty();
    }
    long boundary = log.keptObjects().readCatalog(newest.get().catalog()).boundary().sequence();
    if (boundary < log.parts().getFirst().first()
        || !log.gaps(boundary, log.first() - 1).isEmpty()) {
      throw givenUp(log, markers, last);
    }
    List<Gap> gaps = log.gaps(boundary, last);
    if (!gaps.isEmpty()) {
      throw new ArchiveException(
          ("the archive lacks %s, and the kept files end with entry %d. Put the objects back, or"
                  + " take the part before them with --to-sequence %d")
              .formatted(gaps.getFirst(), boundary - 1, gaps.getFirst().first() - 1));
    }
    return Optional.of(new ArchivedCatalog(log, entryOf(newest.get(), log)));
  }

  /** Returns the first entry with which a restore can end. Kept files may need a later one. */
  static long earliestEnd(ArchivedLog log) {
    try {
      var _ = at(log, log.first());
      return log.first();
    } catch (ArchiveException.GivenUp needsLaterFiles) {
      return oldestFrom(log.first(), CatalogMarker.of(log), log)
          .orElseThrow(() -> needsLaterFiles)
          .at();
    }
  }

  /** Returns the oldest marker whose boundary is not below a sequence. */
  static Optional<CatalogMarker> oldestFrom(
      long first, List<CatalogMarker> markers, ArchivedLog log) {
    return markers.stream()
        .filter(marker -> marker.at() >= first)
        .filter(
            marker ->
                log.keptObjects().readCatalog(marker.catalog()).boundary().sequence() >= first)
        .findFirst();
  }

  /** Returns the first sequence that the kept files cover. */
  public long start() {
    return catalog.start();
  }

  /** Returns the sequence before which a restore leaves the entries in the archive. */
  public long localFrom() {
    return catalog.localFrom();
  }

  /** Returns the first sequence after the kept files. */
  public long boundary() {
    return catalog.boundary().sequence();
  }

  /** Returns the files, without those that an operator has given up. */
  public List<Catalog.File> files() {
    return catalog.files().stream().filter(file -> !entry.lost().contains(file.name())).toList();
  }

  /** Returns how many files an operator has given up. */
  public int givenUpFiles() {
    return entry.lost().size();
  }

  /** Returns the sequence before which the files have no message. */
  public long messagesFrom() {
    return catalog.messagesFrom().sequence();
  }

  /** Describes each file that the listing lacks. */
  public List<String> unlisted() {
    Set<String> listed = objects.list().keySet();
    return files().stream()
        .filter(file -> !listed.contains(KeptObjects.nameOf(file)))
        .map(
            file ->
                "the archive lacks the object %s, with %s"
                    .formatted(KeptObjects.nameOf(file), new Gap(file.first(), file.last(), false)))
        .toList();
  }

  /**
   * Downloads and checks the files that were built at or after a sequence.
   *
   * @param onBadFile receives the description of each missing or damaged file
   */
  void verify(long builtFrom, Consumer<String> onBadFile) {
    files().stream()
        .filter(file -> file.builtAt() >= builtFrom)
        .forEach(file -> objects.damageOf(file).ifPresent(onBadFile));
  }

  /** Writes the catalog, and the files that every node has. */
  void copyTo(KeptDirectory directory, Consumer<String> onBadFile) {
    unlisted().forEach(onBadFile);
    var _ = directory.save(catalog);
    for (Catalog.File file : files()) {
      if (file.last() >= catalog.localFrom()) {
        copy(file, directory, onBadFile);
      }
    }
  }

  private void copy(Catalog.File file, KeptDirectory directory, Consumer<String> onBadFile) {
    KeptFile.Source source = objects.source(file);
    try (KeptDirectory.Draft draft = directory.draft()) {
      for (long at = 0; at < file.bytes(); at += KeptObjects.CHUNK_BYTES) {
        draft.write(source.read(at, (int) Math.min(KeptObjects.CHUNK_BYTES, file.bytes() - at)));
      }
      draft.checkAndInstall(file.name(), false);
    } catch (IOException | KeptFileException e) {
      onBadFile.accept("cannot restore a kept file: " + e.getMessage());
    }
  }

  /** Returns the files of the newest marker that only the archive had, and that it lacks. */
  static List<Catalog.File> lostFiles(ArchivedLog log, long last) {
    List<CatalogMarker> markers = CatalogMarker.of(log);
    if (markers.isEmpty()) {
      return List.of();
    }
    CatalogMarker newest = markers.getLast();
    Catalog catalog = log.keptObjects().readCatalog(newest.catalog());
    Set<String> listed = log.keptObjects().list().keySet();
    boolean hasEntry = newest.at() <= last && log.gaps(newest.at(), newest.at()).isEmpty();
    List<Hash> givenUp = hasEntry ? entryOf(newest, log).lost() : List.of();
    return catalog.files().stream()
        .filter(file -> file.last() < catalog.localFrom() && !givenUp.contains(file.name()))
        .filter(file -> !listed.contains(KeptObjects.nameOf(file)))
        .toList();
  }

  private static CatalogEntry entryOf(CatalogMarker marker, ArchivedLog log) {
    List<Frame> frames = new ArrayList<>();
    var _ = log.scan(marker.at(), marker.at(), run -> frames.addAll(run.streamFrames()));
    CatalogEntry entry =
        frames.isEmpty() ? null : CatalogEntry.of(frames.getFirst(), log.cluster());
    if (entry == null || !Objects.equals(marker.catalog(), entry.catalog())) {
      throw new ArchiveException.Damaged(marker.key(), "that entry does not name this catalog");
    }
    return entry;
  }

  private static ArchiveException.GivenUp givenUp(
      ArchivedLog log, List<CatalogMarker> markers, long last) {
    return new ArchiveException.GivenUp(
        "the archive no longer has the kept files and the entries of a log that ends with entry "
            + last
            + oldestFrom(log.first(), markers, log)
                .map(marker -> "; a restore must reach at least entry " + marker.at())
                .orElse(""));
  }
}
