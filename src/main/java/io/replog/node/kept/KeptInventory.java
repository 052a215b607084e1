package io.replog.node.kept;

import static java.util.Objects.requireNonNull;

import io.replog.core.Hash;
import io.replog.core.stream.CatalogEntry;
import io.replog.node.local.CatalogEntries;
import io.replog.node.local.LastCopy;
import io.replog.node.local.LocalHistory;
import io.replog.node.local.LocalLog;
import io.replog.node.local.NodeLoop;
import io.replog.storage.disk.StorageException;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.CatalogRebuild;
import io.replog.storage.kept.KeptDirectory;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a node's directory obey the newest offer or keep: saves the entry, lists the missing files,
 * gives readers the catalog, and deletes the files that the entry does not name. The entry must be
 * durable in this log first, or a crash could revive a stream whose appends are gone.
 *
 * <p>On the node's thread only.
 */
public final class KeptInventory {
  private static final Logger LOG = LoggerFactory.getLogger(KeptInventory.class);

  private final LocalLog localLog;
  private final LocalHistory history;
  private final CatalogEntries entries;
  private final KeptDirectory directory;
  private final BackgroundJob job;
  private final boolean isOfMaster;
  private final Runnable onChange;
  private final Map<Hash, Catalog> catalogs = new HashMap<>();
  private final Map<Hash, MissingFile> missing = new LinkedHashMap<>();
  private final Set<Hash> complete = new HashSet<>();
  private int missingCount;
  private long missingBytes;

  /** The number of missing files of the offered catalog. */
  private int missingOfNext;

  private List<Hash> missingAtHeartbeat = List.of();
  private @Nullable Hash servedName;
  private @Nullable Catalog served;

  /** The newest saved entry whose catalog in force is the served one. */
  private long servedSequence;

  private boolean hasServedFiles;

  /** The node has deleted the replaced files of this entry, and must not fetch them again. */
  private @Nullable CatalogEntry replaced;

  private long seenChanges = -1;
  private boolean needsSweep = true;
  private boolean isPausing;
  private @Nullable String problem;

  KeptInventory(
      LocalLog localLog,
      LocalHistory history,
      NodeLoop loop,
      boolean isOfMaster,
      Runnable onChange) {
    this.isOfMaster = isOfMaster;
    this.localLog = localLog;
    this.history = history;
    this.entries = history.catalogEntries();
    this.directory = history.kept().directory();
    this.job = new BackgroundJob(loop);
    this.onChange = onChange;
    refresh(false);
  }

  /** Returns the missing files, the catalog in force first. A master has the newest first. */
  Map<Hash, MissingFile> missing() {
    return missing;
  }

  /** Returns the names of the missing files that the catalog in force needs. */
  public List<Hash> missingInForce() {
    return missing.values().stream().filter(MissingFile::isInForce).map(MissingFile::name).toList();
  }

  /**
   * Like {@link #missingInForce}, but a file that has arrived may stay until the next heartbeat.
   */
  List<Hash> missingAtHeartbeat() {
    return missingAtHeartbeat;
  }

  /** Returns the length of {@link #missingInForce}. */
  public int missingCount() {
    return missingCount;
  }

  /** Returns the size of the missing kept files of the catalog in force. */
  public long missingBytes() {
    return missingBytes;
  }

  /** Returns whether a file or a catalog is missing that only the open offer names. */
  boolean lacksOfferedFile() {
    return missing.size() > missingCount;
  }

  /** Returns whether this node has a catalog of the saved entry, with or without its files. */
  public boolean hasCatalog(@Nullable Hash name) {
    return name == null || (catalog(name) != null && !missing.containsKey(name));
  }

  /** Returns whether this master has the open offer's catalog, and the files that it adds. */
  public boolean hasOfferedFiles() {
    CatalogEntry entry = entries.saved();
    return entry != null && entry.next() != null && !lacksOfferedFile();
  }

  /** Returns whether this master has the offered files that go only to the archive. */
  public boolean canUploadOffer() {
    return toUpload().stream().allMatch(directory::has);
  }

  /** Returns the catalog in force by the newest committed entry, which may not be saved yet. */
  @Nullable Hash committedName() {
    CatalogEntry entry = entries.applied();
    return entry == null ? null : entry.catalog();
  }

  boolean isOfMaster() {
    return isOfMaster;
  }

  /** Takes a fetched kept file off the list, which spares a scan of the whole catalog. */
  void onFetched(Hash name) {
    MissingFile arrived = missing.get(name);
    Catalog.File file = arrived == null ? null : arrived.file();
    // the last files of a catalog make it complete, which only the scan decides
    if (arrived == null
        || file == null
        || !arrived.isInForce()
        || missingCount == 1
        || directory.changes() != seenChanges + 1
        || !directory.has(name)) {
      return;
    }
    CatalogEntry entry = entries.saved();
    Catalog next = entry == null ? null : catalogs.get(entry.next());
    if (next != null && file.equals(next.fileOf(file.first())) && --missingOfNext <= 0) {
      return;
    }
    seenChanges++;
    missing.remove(name);
    missingCount--;
    missingBytes -= file.bytes();
  }

  @Nullable Hash servedName() {
    return servedName;
  }

  long servedSequence() {
    return servedSequence;
  }

  /** Returns whether the catalog that readers get lists a file. */
  boolean serves(Catalog.File file) {
    return served != null && file.equals(served.fileOf(file.first()));
  }

  /** Returns a catalog of the saved entry, or null while this node lacks it. */
  public @Nullable Catalog catalog(Hash name) {
    return catalogs.get(name);
  }

  /** Returns whether a catalog of the saved entry and all its local files are durable here. */
  public boolean isComplete(@Nullable Hash catalog) {
    return catalog == null || complete.contains(catalog);
  }

  /** Returns whether the newest entry is saved, and no deletion is to come. */
  boolean isSettled() {
    return entries.isSaved() && !job.isRunning() && !isSweepDue();
  }

  /** Returns whether the last sweep has left only the files of the saved entry. */
  boolean isSwept() {
    CatalogEntry entry = entries.saved();
    return entry != null
        && !needsSweep
        && !job.isRunning()
        && Objects.equals(servedName, entry.catalog());
  }

  /** Returns whether no catalog here reaches the log, so that no reader can use their files. */
  boolean mayHaveReplacedFiles() {
    long first = localLog.log().firstSequence();
    return !Objects.equals(replaced, entries.saved())
        && first > 1
        && Stream.concat(catalogs.values().stream(), Stream.ofNullable(served))
            .allMatch(catalog -> catalog.boundary().sequence() < first);
  }

  /** Deletes the files that a committed catalog omits, which is later than the saved entry. */
  void deleteReplaced(CatalogEntry saved, Catalog later) {
    if (job.isRunning() || !saved.equals(entries.saved()) || !mayHaveReplacedFiles()) {
      return;
    }
    Set<Hash> needed = new HashSet<>(saved.catalogs());
    later.localFiles().forEach(file -> needed.add(file.name()));
    replaced = saved;
    seenChanges = -1;
    run(() -> directory.retain(needed), () -> {});
  }

  /** Takes a catalog for which the disk has no room before the sweep. Its file stays missing. */
  void learn(Hash name, Catalog catalog) {
    catalogs.put(name, catalog);
    seenChanges = -1;
    onChange.run();
  }

  void sweepAgain() {
    needsSweep = true;
  }

  /**
   * Returns the new files of an offer that only the archive will keep. Only their builder has them.
   */
  List<Hash> toUpload() {
    CatalogEntry entry = entries.saved();
    Catalog next = entry == null ? null : catalogs.get(entry.next());
    Catalog inForce = entry == null ? null : catalogs.get(entry.catalog());
    return next == null || inForce == null
        ? List.of()
        : next.files().stream()
            .filter(
                file ->
                    file.last() < next.localFrom() && !file.equals(inForce.fileOf(file.first())))
            .map(Catalog.File::name)
            .toList();
  }

  @Nullable String problem() {
    return problem;
  }

  /** Called at every heartbeat. */
  void tick() {
    isPausing = false;
    if (missingAtHeartbeat.size() != missingCount) {
      missingAtHeartbeat = missingInForce();
    }
  }

  /**
   * Does the next thing that is due.
   *
   * @param needsRoom whether the disk is too full for a missing file
   */
  void advance(boolean needsRoom) {
    refresh(needsRoom);
    CatalogEntry newest = entries.applied();
    if (job.isRunning() || isPausing || newest == null) {
      return;
    }
    if (entries.isSaved()) {
      if (isSweepDue()) {
        sweep();
      }
    } else if (newest.sequence() <= localLog.durableSequence()
        && (entries.saved() != null
            || localLog.streams().appliedSequence() >= localLog.committedSequence())) {
      run(
          () -> directory.saveCurrent(newest),
          () -> {
            entries.onSaved(newest);
            seenChanges = -1;
            needsSweep = true;
          });
    }
  }

  private void refresh(boolean needsRoom) {
    CatalogEntry entry = entries.saved();
    if (entry == null) {
      return;
    }
    if (seenChanges != directory.changes()) {
      seenChanges = directory.changes();
      catalogs.keySet().retainAll(entry.catalogs());
      missing.clear();
      complete.clear();
      entry.catalogs().forEach(name -> findMissing(entry, name));
      hasServedFiles = served != null && hasFiles(served, entry);
      missingAtHeartbeat = missingInForce();
      missingCount = missingAtHeartbeat.size();
      missingBytes =
          missing.values().stream()
              .filter(MissingFile::isInForce)
              .mapToLong(MissingFile::bytes)
              .sum();
    }
    Hash name = entry.catalog();
    Catalog inForce = name == null ? null : catalogs.get(name);
    // No step waits for a standby, so it serves the files that it has until it has the next ones.
    // It needs all of them, because the secondaries delete those that the next catalog replaces.
    boolean mayWait =
        served != null
            && hasServedFiles
            && served.boundary().sequence() >= localLog.log().firstSequence()
            && !needsRoom;
    if (inForce != null && !Objects.equals(name, servedName) && (isComplete(name) || !mayWait)) {
      servedName = name;
      served = inForce;
      hasServedFiles = isComplete(name);
      needsSweep = true;
      history.kept().publish(inForce);
    }
    servedSequence = Objects.equals(name, servedName) ? entry.sequence() : servedSequence;
  }

  private boolean hasFiles(Catalog catalog, CatalogEntry entry) {
    return catalog.localFiles().stream()
        .allMatch(file -> directory.has(file.name()) || entry.lost().contains(file.name()));
  }

  private void findMissing(CatalogEntry entry, Hash name) {
    if (directory.has(name) && !catalogs.containsKey(name)) {
      try {
        catalogs.put(name, directory.readCatalog(name));
      } catch (StorageException e) {
        directory.markDamaged(name, e);
      }
    }
    boolean isInForce = name.equals(entry.catalog());
    Catalog catalog = catalogs.get(name);
    List<MissingFile> lacking = new ArrayList<>();
    if (catalog == null || !directory.has(name)) {
      lacking.add(new MissingFile(name, null, isInForce));
    }
    List<Catalog.File> files = catalog == null ? List.of() : catalog.localFiles();
    for (Catalog.File file : isOfMaster ? files.reversed() : files) {
      if (!directory.has(file.name()) && !entry.lost().contains(file.name())) {
        lacking.add(new MissingFile(file.name(), file, isInForce));
      }
    }
    if (!entry.equals(replaced)) {
      lacking.forEach(file -> missing.putIfAbsent(file.name(), file));
    }
    missingOfNext = isInForce ? 0 : lacking.size();
    if (lacking.isEmpty()) {
      complete.add(name);
    }
  }

  /** Without a catalog, the node cannot know which files it names. */
  private boolean isSweepDue() {
    CatalogEntry entry = entries.saved();
    return needsSweep
        && entry != null
        && catalogs.keySet().containsAll(entry.catalogs())
        && !entries.mayHaveForgottenAfter(localLog.streams().appliedSequence());
  }

  private void sweep() {
    Set<Hash> names = new HashSet<>(catalogs.keySet());
    names.addAll(toUpload());
    if (servedName != null) {
      names.add(servedName); // an export asks for it
    }
    Stream.concat(catalogs.values().stream(), Stream.ofNullable(served))
        .forEach(catalog -> catalog.localFiles().forEach(file -> names.add(file.name())));
    needsSweep = false;
    CatalogEntry entry = requireNonNull(entries.saved());
    Catalog inForce = catalogs.get(entry.catalog());
    boolean lacksFiles = !isComplete(entry.catalog());
    boolean servesIt = Objects.equals(servedName, entry.catalog());
    run(
        () -> {
          directory.setAsideIntact(entry.lost().stream().filter(directory::has).toList());
          boolean followsRebuild = !directory.hasNotedRebuild(entry.rebuiltAt());
          if (followsRebuild || (lacksFiles && LastCopy.isOn(localLog.disk()))) {
            CatalogRebuild.setAsideOthers(directory, names);
          }
          directory.retain(names);
          if (followsRebuild && servesIt) {
            directory.noteRebuild(entry.rebuiltAt());
          }
          if (inForce != null) {
            directory.saveSpare(inForce);
          }
        },
        () -> {});
  }

  private void run(Runnable task, Runnable onDone) {
    job.run(
        () -> {
          task.run();
          return true;
        },
        _ -> {
          problem = null;
          onDone.run();
          onChange.run();
        },
        why -> {
          if (problem == null) {
            LOG.warn("cannot follow the catalog node={} why={}", localLog.state().node(), why);
          }
          problem = why;
          needsSweep = true;
          replaced = null;
          isPausing = true;
        });
  }
}
