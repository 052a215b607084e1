package io.replog.storage.kept;

import io.replog.core.Entry;
import io.replog.core.Hash;
import io.replog.core.LogStart;
import io.replog.core.stream.StreamTable;
import io.replog.storage.log.SegmentedLog;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Builds a catalog from the kept files on a disk, after every copy of the catalog is lost. Nothing
 * tells of a file that is lost too, so its entries count as dead. That is why the operator has to
 * agree. Reads the index of each file, so it belongs on a background thread.
 */
public final class CatalogRebuild {
  private static final Logger LOG = LoggerFactory.getLogger(CatalogRebuild.class);

  /** A kept file with the sequences of its first and its last entry. */
  public record Range(Hash name, long first, long last) {
    private static Range of(Catalog.File file) {
      return new Range(file.name(), file.first(), file.last());
    }
  }

  private CatalogRebuild() {}

  /** Returns the kept files on a disk whose index is intact. */
  public static List<Range> ranges(KeptDirectory directory) {
    return describe(directory).stream().map(Range::of).toList();
  }

  /**
   * Returns the catalog of the files that have entries before the log.
   *
   * @param logStart a place from which every node has the log
   * @param elsewhere the files of the other nodes, by node
   * @param table has all committed entries
   * @throws KeptFileException if a node would delete a file that may have further live entries
   */
  public static Catalog run(
      KeptDirectory directory,
      SegmentedLog log,
      LogStart logStart,
      Map<String, List<Range>> elsewhere,
      StreamTable.Snapshot table) {
    List<Catalog.File> own =
        describe(directory).stream().filter(file -> file.first() < logStart.sequence()).toList();
    Catalog catalog = catalogOf(withoutOverlaps(own), log, logStart, table);
    List<Range> overlapping = omitted(catalog, own.stream().map(Range::of).toList());
    if (!overlapping.isEmpty()) {
      Range file = overlapping.getFirst();
      throw new KeptFileException(
          "%s and %s overlap in part; on every node, move the one that fewer nodes have out of kept/"
              .formatted(
                  KeptDirectory.path(file.name()),
                  KeptDirectory.path(catalog.filesFrom(file.first()).getFirst().name())));
    }
    elsewhere.forEach(
        (node, files) -> {
          List<Range> further = omitted(catalog, files);
          if (!further.isEmpty()) {
            throw new KeptFileException(
                "%s has %s%s, which the master lacks; copy that into the master's kept/"
                    .formatted(
                        node,
                        KeptDirectory.path(further.getFirst().name()),
                        further.size() == 1 ? "" : " and " + (further.size() - 1) + " more"));
          }
        });
    reportGaps(catalog);
    return catalog;
  }

  /**
   * Sets aside the kept files that a node no longer needs after a rebuild. The master may not have
   * reached this node, so one of them may be the last copy of live entries.
   */
  public static void setAsideOthers(KeptDirectory directory, Set<Hash> needed) {
    List<Hash> others = directory.stored().stream().filter(name -> !needed.contains(name)).toList();
    for (Catalog.File file : describe(directory, others)) {
      LOG.warn(
          "set aside a kept file that the catalog omits file={} from={} to={}",
          directory.setAside(file.name()),
          file.first(),
          file.last());
    }
  }

  /** Only the lost catalog could tell a gap of dead entries from a lost file. */
  private static void reportGaps(Catalog catalog) {
    List<String> gaps = new ArrayList<>();
    long next = 1;
    for (Catalog.File file : catalog.files()) {
      if (file.first() > next) {
        gaps.add(next + "-" + (file.first() - 1));
      }
      next = file.last() + 1;
    }
    if (next < catalog.boundary().sequence()) {
      gaps.add(next + "-" + catalog.boundary().before());
    }
    if (!gaps.isEmpty()) {
      LOG.warn("no kept file has these entries, so they were deleted or are lost ranges={}", gaps);
    }
  }

  /** A file has all live entries of its range, so it stands in for any file within that range. */
  private static List<Range> omitted(Catalog catalog, List<Range> files) {
    long end = catalog.boundary().before();
    return files.stream()
        .filter(file -> file.first() <= end)
        .filter(
            file -> {
              Catalog.File listed = catalog.fileOf(file.first());
              return listed == null || listed.last() < Math.min(file.last(), end);
            })
        .toList();
  }

  private static Catalog catalogOf(
      List<Catalog.File> files, SegmentedLog log, LogStart logStart, StreamTable.Snapshot table) {
    if (files.isEmpty()) {
      return Catalog.emptyAt(logStart);
    }
    LogStart boundary = logStart;
    if (files.getLast().last() >= logStart.sequence()) {
      Entry last =
          log.frameAt(files.getLast().last())
              .orElseThrow(() -> new KeptFileException("the log ends before its kept files"))
              .last();
      boundary = new LogStart(last.sequence() + 1, last.hash(), last.epoch(), last.timestamp());
    }
    long start = files.getFirst().first();
    return new Catalog(start, boundary, trimPoint(files, boundary, table), start, 0, files);
  }

  /**
   * Takes the first files as trimmed while they have no message, so that readers get 410 and no
   * hole. Stops before any append of a stream that is trimmed with the log, which would die.
   */
  private static LogStart trimPoint(
      List<Catalog.File> files, LogStart boundary, StreamTable.Snapshot table) {
    long firstAppend =
        table
            .rows()
            .filter(row -> row.settings().trimmedWithLog() && row.end().n() > 0)
            .mapToLong(row -> row.tail().first())
            .min()
            .orElse(Long.MAX_VALUE);
    for (Catalog.File file : files) {
      if (file.messages() > 0 || file.last() >= firstAppend) {
        return placeWithoutHash(file.first());
      }
    }
    return boundary;
  }

  static LogStart placeWithoutHash(long sequence) {
    return new LogStart(sequence, LogStart.ORIGIN.hashBefore(), 0, 0);
  }

  private static List<Catalog.File> describe(KeptDirectory directory) {
    return describe(directory, directory.stored());
  }

  /** A failed read aborts, because the file may be intact. */
  private static List<Catalog.File> describe(KeptDirectory directory, List<Hash> names) {
    List<Catalog.File> files = new ArrayList<>();
    for (Hash name : names) {
      try {
        long bytes = directory.size(name);
        files.add(new KeptFile(name, bytes, directory.source(name)).describe(bytes));
      } catch (KeptFileException e) {
        if (e.getCause() instanceof IOException) {
          throw e;
        }
        LOG.warn("a rebuilt catalog cannot use a file why={}", e.getMessage());
      }
    }
    return files;
  }

  /** An unfinished step leaves a file beside those that it replaces. Each has the live entries. */
  private static List<Catalog.File> withoutOverlaps(List<Catalog.File> files) {
    TreeMap<Long, Catalog.File> chosen = new TreeMap<>();
    Comparator<Catalog.File> byRange = Comparator.comparingLong(file -> file.first() - file.last());
    for (Catalog.File file : files.stream().sorted(byRange).toList()) {
      Map.Entry<Long, Catalog.File> before = chosen.floorEntry(file.last());
      if (before == null || before.getValue().last() < file.first()) {
        chosen.put(file.first(), file);
      }
    }
    return List.copyOf(chosen.values());
  }
}
