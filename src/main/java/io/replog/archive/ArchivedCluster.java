package io.replog.archive;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** All eras of one cluster in an archive, for the commands that work without a node. */
public final class ArchivedCluster {
  private final List<EraDirectory> eras;

  /**
   * @param wanted null if the archive has only one cluster
   */
  public ArchivedCluster(ObjectStore store, @Nullable UUID wanted) {
    List<UUID> clusters =
        store.list("", "", Integer.MAX_VALUE).stream()
            .filter(name -> name.matches("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/"))
            .map(name -> UUID.fromString(name.replace("/", "")))
            .toList();
    if (!clusters.isEmpty()
        && (wanted == null ? clusters.size() > 1 : !clusters.contains(wanted))) {
      throw new ArchiveException(
          "the archive has the clusters " + clusters + "; choose one with --cluster");
    }
    eras =
        clusters.isEmpty()
            ? List.of()
            : EraDirectory.all(store, wanted == null ? clusters.getFirst() : wanted);
    if (eras.isEmpty()) {
      throw new ArchiveException(
          "there is no archive at this URL; give the value of replog.archive.url");
    }
  }

  public long highestEra() {
    return eras.getLast().era();
  }

  /** Returns the log of an era; for null that of the newest, unless another competes with it. */
  public ArchivedLog log(@Nullable Long era) {
    if (era != null) {
      return new ArchivedLog(
          eras.stream()
              .filter(one -> one.era() == era)
              .findFirst()
              .orElseThrow(
                  () ->
                      new ArchiveException(
                          "the archive has no era %d, only %s"
                              .formatted(era, eras.stream().map(EraDirectory::era).toList()))));
    }
    List<ArchivedLog> all = eras.stream().map(ArchivedLog::new).toList();
    List<ArchivedLog> competing = all.stream().filter(log -> !isReplaced(log, all)).toList();
    if (competing.size() > 1) {
      throw new ArchiveException(
          "several eras of this cluster took appends side by side: %s; choose one with --era"
              .formatted(
                  competing.stream()
                      .map(log -> "%d (up to entry %d)".formatted(log.era(), log.last()))
                      .collect(Collectors.joining(", "))));
    }
    return competing.getFirst();
  }

  /**
   * Deletes the objects whose entries are trimmed in every log that has them. Keeps the entry just
   * before a log's first one, for its hash.
   *
   * @param onDeleted receives each key
   */
  public void prune(boolean dryRun, Consumer<String> onDeleted) {
    List<ArchivedLog> all = eras.stream().map(ArchivedLog::new).toList();
    Map<EraDirectory, Long> keepFrom = new LinkedHashMap<>();
    for (ArchivedLog log : all) {
      boolean hasChild = all.stream().anyMatch(other -> other.origin().parent() == log.era());
      if (!hasChild || !isReplaced(log, all)) {
        log.parts()
            .forEach(
                part ->
                    keepFrom.merge(
                        part.directory(), Math.min(log.first() - 2, part.last()) + 1, Math::min));
      }
    }
    keepFrom.forEach(
        (era, keep) ->
            era.objects(0)
                .filter(name -> name.last() < keep)
                .forEach(
                    name -> {
                      if (!dryRun) {
                        era.store().delete(name.key());
                      }
                      onDeleted.accept(name.key());
                    }));
  }

  /** Returns whether a higher era began after the last entry of a log. */
  private static boolean isReplaced(ArchivedLog log, List<ArchivedLog> all) {
    OptionalLong successor =
        all.stream()
            .filter(other -> other.era() > log.era())
            .mapToLong(other -> other.origin().createdMillis())
            .max();
    if (successor.isEmpty()) {
      return false;
    }
    long last = log.last();
    return successor.getAsLong()
        >= (last < log.origin().ownFirst()
            ? log.origin().createdMillis()
            : log.blockOf(last).end().timestampBefore());
  }
}
