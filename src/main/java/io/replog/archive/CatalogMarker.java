package io.replog.archive;

import io.replog.core.Hash;
import java.util.Comparator;
import java.util.List;

/**
 * The empty object {@code catalog/AT-SHA256}. It says that the entry AT is a {@code keep} of this
 * catalog. So a restore that ends there or later may begin its log at the catalog's boundary.
 */
record CatalogMarker(EraDirectory era, long at, Hash catalog) {
  private static final String DIRECTORY = "catalog/";

  /** Returns the markers in one era's directory, the oldest first. */
  static List<CatalogMarker> in(EraDirectory era) {
    return era.store().list(era.key(DIRECTORY), "", Integer.MAX_VALUE).stream()
        .filter(name -> name.matches(ObjectName.NUMBER + "-[0-9a-f]{64}"))
        .map(name -> name.split("-", 2))
        .map(parts -> new CatalogMarker(era, Long.parseLong(parts[0]), Hash.parse(parts[1])))
        .toList();
  }

  /** Returns the markers of a log, the oldest first. The last may be ahead of the packs. */
  static List<CatalogMarker> of(ArchivedLog log) {
    // the marker of an ancestor beyond the inherited entries belongs to another history
    return log.parts().stream()
        .flatMap(part -> in(part.directory()).stream().filter(marker -> marker.at <= part.last()))
        .sorted(Comparator.comparingLong(CatalogMarker::at))
        .toList();
  }

  String key() {
    return era.key(DIRECTORY + ObjectName.number(at) + "-" + catalog);
  }
}
