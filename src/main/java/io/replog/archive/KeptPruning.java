package io.replog.archive;

import io.replog.storage.kept.Catalog;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Decides which kept files, catalogs and markers {@link ArchivedCluster#prune} deletes. A log needs
 * the files of its oldest restorable keep, and all files that were built after that keep. No later
 * catalog names any other file, so a master may take steps meanwhile.
 */
final class KeptPruning {
  /**
   * What one log needs from its own era and the earlier ones.
   *
   * @param since the sequence of its oldest restorable keep
   * @param names the files of that keep, and the catalogs from that keep on
   */
  private record Need(long era, long since, Set<String> names) {}

  private final List<Need> needs = new ArrayList<>();
  private final List<ArchivedCatalog> toVerify = new ArrayList<>();

  /**
   * Records the needs of a log that is in use, and returns the first sequence whose pack it needs.
   * Fails unless the kept files of its newest keep can take the place of the earlier packs.
   */
  long addCurrent(ArchivedEra era) {
    ArchivedLog log = era.log();
    Optional<ArchivedCatalog> newest = ArchivedCatalog.at(log, era.last());
    if (newest.isEmpty()) {
      if (KeptObjects.filesIn(log.directory()).stream()
          .anyMatch(name -> KeptObjects.builtAt(name) < log.first())) {
        refuse("era " + era.number() + " has kept files, but no object in catalog/ names them");
      }
      needs.add(new Need(era.number(), 0, Set.of()));
      return log.first();
    }
    newest.get().unlisted().forEach(KeptPruning::refuse);
    long first = Math.min(log.first(), newest.get().boundary());
    addFrom(first, era);
    toVerify.add(newest.get());
    return first;
  }

  /** Records the needs of a log that keeps its packs from a sequence on. */
  void addFrom(long first, ArchivedEra era) {
    ArchivedLog log = era.log();
    List<CatalogMarker> markers = CatalogMarker.of(log);
    Optional<CatalogMarker> oldest = ArchivedCatalog.oldestFrom(first, markers, log);
    if (oldest.isPresent()) {
      long since = oldest.get().at();
      Catalog catalog = log.keptObjects().readCatalog(oldest.get().catalog());
      Set<String> names = new HashSet<>();
      catalog.files().forEach(file -> names.add(KeptObjects.nameOf(file)));
      markers.stream()
          .filter(marker -> marker.at() >= since)
          .forEach(marker -> names.add(KeptObjects.CATALOGS + marker.catalog()));
      // with all packs, a restore also reaches the earlier keeps that have no marker
      needs.add(new Need(era.number(), first <= catalog.start() ? 0 : since, names));
    }
  }

  /** Returns the keys to delete in an era. Markers come first, so that none outlives its files. */
  List<String> unneeded(EraDirectory era) {
    List<CatalogMarker> markers =
        CatalogMarker.in(era).stream()
            .filter(marker -> !isNeeded(era, KeptObjects.CATALOGS + marker.catalog(), marker.at()))
            .toList();
    List<String> keys = new ArrayList<>(markers.stream().map(CatalogMarker::key).toList());
    markers.stream()
        .map(marker -> era.key(KeptObjects.CATALOGS + marker.catalog()))
        .distinct()
        .forEach(keys::add);
    KeptObjects.filesIn(era).stream()
        .filter(name -> !isNeeded(era, name, KeptObjects.builtAt(name)))
        .map(era::key)
        .forEach(keys::add);
    return keys;
  }

  /**
   * Downloads and checks the files that become the archive's only copy of their entries.
   *
   * @param oldestPacked the first entry of the oldest pack. An earlier pruning has checked the
   *     files that were built before it
   */
  void verify(long oldestPacked) {
    toVerify.forEach(catalog -> catalog.verify(oldestPacked, KeptPruning::refuse));
  }

  private boolean isNeeded(EraDirectory era, String name, long sequence) {
    return needs.stream()
        .anyMatch(
            need -> need.era >= era.era() && (sequence >= need.since || need.names.contains(name)));
  }

  private static void refuse(String why) {
    throw new ArchiveException(
        why
            + "; nothing was deleted. Put the object back, or let the active master upload it"
            + " again");
  }
}
