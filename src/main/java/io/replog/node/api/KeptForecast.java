package io.replog.node.api;

import io.replog.core.Seat;
import io.replog.storage.kept.Catalog;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The part of a {@link LossForecast} for kept files. The master knows how many files a node lacks,
 * but not which. So all files count as lost unless one remaining node has them all.
 *
 * @param missingFiles the number of files of each node that lacks any
 * @param completeNodes the nodes that have all files
 * @param first the first sequence of the files that the disks should have
 * @param last their last sequence
 */
public record KeptForecast(
    Map<String, Long> missingFiles, Set<String> completeNodes, long first, long last) {

  /** Returns null unless the node is the active master, and the disks should have kept files. */
  public static @Nullable KeptForecast of(Node node, LossForecast log) {
    CompactionApi.Status status = node.compaction();
    CompactionApi.Progress progress = status == null ? null : status.progress();
    if (status == null || progress == null) {
      return null;
    }
    Catalog catalog = node.kept().published();
    List<Catalog.File> files = catalog == null ? List.of() : catalog.localFiles();
    if (files.isEmpty() && status.missing().isEmpty()) {
      return null;
    }
    Map<String, Long> missing = new TreeMap<>(progress.missingAt());
    if (!status.missing().isEmpty()) {
      missing.put(log.master(), (long) status.missing().size());
    }
    // a secondary gets its seat only with all files, and a learner may not know the catalog yet
    Set<String> complete = new HashSet<>(Set.of(log.master()));
    for (Seat seat : log.membership().committed().seats()) {
      if (seat.store() != null
          && log.copies().stream()
              .anyMatch(copy -> copy.node().equals(seat.node()) && isOf(seat, copy))) {
        complete.add(seat.node());
      }
    }
    complete.removeAll(missing.keySet());
    return files.isEmpty()
        ? new KeptForecast(missing, complete, 1, status.boundary() - 1)
        : new KeptForecast(missing, complete, files.getFirst().first(), files.getLast().last());
  }

  public boolean isLostWithout(Set<String> nodes) {
    return nodes.containsAll(completeNodes);
  }

  private static boolean isOf(Seat seat, LossForecast.Copy copy) {
    return copy.durableSequence() > 0
        && (copy.writableStore() == null || copy.writableStore().equals(seat.store()));
  }
}
