package io.replog.archive;

import io.replog.storage.kept.KeptLog;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** All eras of one cluster in an archive, for the commands that work without a node. */
public final class ArchivedCluster {
  /** A pattern for the id of a cluster, which names its directory. */
  public static final String ID = "[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}";

  private final List<EraDirectory> directories;
  private final Map<Long, ArchivedEra> opened = new TreeMap<>();

  /**
   * @param wanted null if the archive has only one cluster
   */
  public ArchivedCluster(ObjectStore store, @Nullable UUID wanted) {
    List<UUID> clusters = idsIn(store);
    if (clusters.isEmpty()) {
      throw new ArchiveException(
          "there is no archive at this URL; give the value of replog.archive.url");
    }
    if (wanted == null ? clusters.size() > 1 : !clusters.contains(wanted)) {
      throw new ArchiveException(
          "the archive has the clusters " + clusters + "; choose one with --cluster");
    }
    UUID cluster = wanted == null ? clusters.getFirst() : wanted;
    directories = EraDirectory.all(store, cluster);
    if (directories.isEmpty()) {
      throw new ArchiveException("there is no archive of the cluster " + cluster + " at this URL");
    }
  }

  /** Returns the clusters that have a directory in a store. */
  public static List<UUID> idsIn(ObjectStore store) {
    return store.list("", "", Integer.MAX_VALUE).stream()
        .filter(name -> name.matches(ID + "/"))
        .map(name -> UUID.fromString(name.replace("/", "")))
        .toList();
  }

  /** Returns whether a cluster has an era in a store. */
  public static boolean exists(ObjectStore store, UUID cluster) {
    return !EraDirectory.all(store, cluster).isEmpty();
  }

  public long highestEra() {
    return directories.getLast().era();
  }

  /** Returns the eras, the oldest first. */
  public List<ArchivedEra> eras() {
    return directories.stream().map(this::open).toList();
  }

  /** Returns the eras that no higher one has replaced. Several of them compete. */
  public List<ArchivedEra> current() {
    return eras().stream().filter(era -> !isReplaced(era)).toList();
  }

  /** Returns a readable era; for null the newest, unless another competes with it. */
  public ArchivedEra era(@Nullable Long number) {
    List<Long> numbers = directories.stream().map(EraDirectory::era).toList();
    int index = number == null ? numbers.size() - 1 : numbers.indexOf(number);
    if (index < 0) {
      throw new ArchiveException("the archive has no era %d, only %s".formatted(number, numbers));
    }
    ArchivedEra era = open(directories.get(index));
    if (!era.isReadable()) {
      throw new ArchiveException(
          "%s; put that object back%s"
              .formatted(
                  era.damage().getFirst(),
                  numbers.size() == 1 ? "" : ", or choose among " + numbers + " with --era"));
    }
    List<ArchivedEra> competing = number == null ? current() : List.of(era);
    if (competing.size() > 1) {
      throw new ArchiveException(
          ("several eras of this cluster took appends side by side, or a clock was wrong: %s;"
                  + " choose one with --era")
              .formatted(
                  competing.stream()
                      .map(
                          one ->
                              "%d (up to entry %d, used from %s to %s)"
                                  .formatted(
                                      one.number(), one.last(), one.created(), one.lastUsed()))
                      .collect(Collectors.joining(", "))));
    }
    return era;
  }

  /** Returns a reader of the kept files of all eras. */
  public KeptLog.Remote keptFiles() {
    return new KeptObjects(directories::getLast);
  }

  /**
   * Fails if an era began after a time, and lacks entries that the cluster had at that time.
   *
   * @param last the era's last entry by that time
   */
  public void requireCompleteAt(Instant time, ArchivedEra chosen, long last) {
    List<ArchivedEra> readable = eras().stream().filter(ArchivedEra::isReadable).toList();
    // the first era also has the entries from before the archive was turned on
    ArchivedEra used =
        readable.reversed().stream()
            .filter(era -> !era.created().isAfter(time))
            .findFirst()
            .orElse(readable.getFirst());
    boolean endsBeforeFork = last >= chosen.log().first() && last < chosen.lastSharedWith(used);
    if (used.number() == chosen.number() || endsBeforeFork) {
      return;
    }
    String has;
    try {
      long its = used.lastBy(time);
      if (its < used.log().first()
          || (its <= last && used.hashAt(its).filter(hash -> chosen.has(its, hash)).isPresent())) {
        return;
      }
      has = "had the entries up to " + its;
    } catch (ArchiveException e) {
      has = "may have had more (" + e.getMessage() + ")";
    }
    throw new ArchiveException(
        ("at %s the cluster was in era %2$d, and %3$s. The newest era, %4$d, began at %5$s and has"
                + " %6$s by that time; choose with --era %2$d or --era %4$d")
            .formatted(
                time,
                used.number(),
                has,
                chosen.number(),
                chosen.created(),
                last < chosen.log().first() ? "no entry" : "a log up to entry " + last));
  }

  /** See {@link ObjectStore#keepsVersions}. */
  public boolean keepsVersions() {
    return directories.getLast().store().keepsVersions();
  }

  /** Describes the damage that the calls so far have passed over. */
  public List<String> warnings() {
    return opened.values().stream()
        .flatMap(era -> era.damage().stream().map(what -> "in era " + era.number() + ", " + what))
        .toList();
  }

  /**
   * Deletes the objects whose entries are trimmed in every log that has them. Keeps the entry just
   * before a log's first one, for its hash, and the eras below {@link #firstPrunedEra}. Also
   * deletes the kept files that no restore needs any more, and all unfinished uploads.
   *
   * @param onDeleted receives each key
   */
  public void prune(boolean dryRun, Consumer<String> onDeleted) {
    var _ = era(highestEra()); // fails unless it is readable
    List<ArchivedEra> readable = eras().stream().filter(ArchivedEra::isReadable).toList();
    Map<EraDirectory, Long> keepFrom = new LinkedHashMap<>();
    KeptPruning kept = new KeptPruning();
    for (ArchivedEra era : readable) {
      boolean hasChild =
          readable.stream().anyMatch(other -> Objects.equals(other.parent(), era.number()));
      if (!hasChild || !isReplaced(era)) {
        long first = isReplaced(era) ? era.log().first() : kept.addCurrent(era);
        for (ArchivedLog.Part part : era.log().parts()) {
          keepFrom.merge(part.directory(), Math.min(first - 2, part.last()) + 1, Math::min);
        }
      }
    }
    for (ArchivedEra era : readable) {
      if (isReplaced(era)) {
        kept.addFrom(firstLeft(era.log(), keepFrom), era);
      }
    }
    long firstPruned = firstPrunedEra();
    keepFrom.keySet().removeIf(era -> era.era() < firstPruned);
    Map<EraDirectory, List<String>> unneeded = new LinkedHashMap<>();
    keepFrom.forEach(
        (era, keep) -> {
          List<String> keys =
              new ArrayList<>(
                  readable.stream().anyMatch(one -> one.number() == era.era())
                      ? kept.unneeded(era)
                      : List.of());
          era.objects(0).filter(name -> name.last() < keep).map(ObjectName::key).forEach(keys::add);
          StreamMarkers.superseded(era, keep).forEach(keys::add);
          unneeded.put(era, keys);
        });
    if (!dryRun && !unneeded.values().stream().allMatch(List::isEmpty)) {
      kept.verify(
          keepFrom.keySet().stream()
              .flatMap(era -> era.objects(EraDirectory.PACK, 0).limit(1))
              .mapToLong(ObjectName::first)
              .min()
              .orElse(0));
    }
    unneeded.forEach(
        (era, keys) -> {
          for (String key : keys) {
            if (!dryRun) {
              era.store().delete(key);
            }
            onDeleted.accept(key);
          }
        });
    if (!dryRun) {
      directories.forEach(EraDirectory::settle);
    }
  }

  /** Returns the sequence from which a replaced log still has its packs after a pruning. */
  private static long firstLeft(ArchivedLog log, Map<EraDirectory, Long> keepFrom) {
    return log.parts().stream()
        .mapToLong(
            part -> Math.min(keepFrom.getOrDefault(part.directory(), 1L) - 1, part.last()) + 1)
        .reduce(log.first(), Math::max);
  }

  /**
   * Returns the highest era whose origin is lost, or else the lowest era. Only the origin says what
   * an era needs from those below it.
   */
  public long firstPrunedEra() {
    List<Long> numbers = directories.stream().map(EraDirectory::era).toList();
    long first = numbers.getFirst();
    for (ArchivedEra era : eras()) {
      Long needed = era.isReadable() ? era.parent() : Long.valueOf(era.number());
      if (needed != null && (!era.isReadable() || !numbers.contains(needed))) {
        first = Math.max(first, needed);
      }
    }
    return first;
  }

  private ArchivedEra open(EraDirectory directory) {
    return opened.computeIfAbsent(directory.era(), _ -> new ArchivedEra(directory));
  }

  /**
   * Returns whether a higher era has all entries of an era, whatever the clocks say, or began after
   * the last of them. An era without an origin competes with no higher one.
   */
  private boolean isReplaced(ArchivedEra era) {
    if (era.number() == highestEra() || !era.isReadable()) {
      return era.number() < highestEra();
    }
    List<ArchivedEra> higher =
        eras().stream()
            .filter(other -> other.number() > era.number() && other.isReadable())
            .toList();
    Instant lastUsed = era.lastUsed();
    return higher.stream().anyMatch(other -> !other.created().isBefore(lastUsed))
        || higher.stream().anyMatch(other -> other.has(era.last(), era.lastHash()));
  }
}
