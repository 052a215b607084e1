package io.replog.archive;

import io.replog.core.DamagedFrameException;
import io.replog.core.Era;
import io.replog.core.ForcedConfiguration;
import io.replog.core.Frame;
import io.replog.core.FrameCodec;
import io.replog.core.Hash;
import io.replog.core.HashChain;
import io.replog.core.LogStart;
import io.replog.core.NodeState;
import io.replog.core.stream.CatalogEntry;
import io.replog.core.stream.StreamEntry;
import io.replog.storage.disk.Disk;
import io.replog.storage.kept.KeptDirectory;
import io.replog.storage.log.LogFiles;
import io.replog.storage.log.LogOptions;
import io.replog.storage.log.Mark;
import io.replog.storage.log.MarkFile;
import io.replog.storage.log.SegmentedLog;
import io.replog.storage.recovery.LogRecovery;
import io.replog.storage.recovery.StateFile;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Writes a range of an archived log into an empty data directory. The directory has the file {@link
 * LogFiles#RESTORING} and no state until it is complete, so no node starts on a part of the log.
 *
 * @param expectedHash hash that the last restored entry must have; null for any
 * @param onBadFile receives the description of a missing or damaged kept file. The restore goes on
 *     without that file unless this throws
 */
public record Restore(
    ArchivedLog source,
    long from,
    long last,
    @Nullable Hash expectedHash,
    Consumer<String> onBadFile) {
  private static final List<String> HARMLESS = List.of("lost+found", LogFiles.LOCK);
  private static final List<String> LEFT_BY_A_RESTORE =
      List.of(
          LogFiles.RESTORING,
          LogFiles.LOG,
          LogFiles.MARK,
          LogFiles.STATE_TEMPORARY,
          ArchiveNote.FILE,
          KeptDirectory.NAME);

  /** The disk writes this much while the download goes on. */
  private static final int SYNC_BYTES = 32 << 20;

  /** The end of the entries, their last offer or keep, and whether they need format 2. */
  private record Scanned(LogStart end, @Nullable CatalogEntry newest, boolean needsFence) {}

  /** Fails unless a directory is missing, empty, or the result of an interrupted restore. */
  public static void requireEmpty(Disk disk) throws IOException {
    List<String> names = new ArrayList<>(disk.list(""));
    names.removeAll(HARMLESS);
    if (names.contains(LogFiles.RESTORING)) {
      names.removeAll(LEFT_BY_A_RESTORE);
    }
    if (!names.isEmpty()) {
      throw new ArchiveException(
          "%s is not empty: it has '%s'; nothing was changed. %s"
              .formatted(
                  disk.describe(""),
                  names.getLast(),
                  names.contains(LogFiles.STATE)
                      ? "If a restore has written this directory, it is complete: start the master"
                          + " on it. Otherwise choose an empty directory"
                      : "Choose an empty directory"));
    }
  }

  /** Fails if a log does not end with the expected hash. */
  public static void requireHash(LogStart end, @Nullable Hash expected) {
    if (expected != null && !expected.equals(end.hashBefore())) {
      throw new ArchiveException(
          "entry %d has the hash %s, not %s".formatted(end.before(), end.hashBefore(), expected));
    }
  }

  /** Returns the place after the last entry that a restore writes. Fetches one block. */
  public LogStart end() {
    return source.verify(last, last, _ -> {});
  }

  /**
   * Downloads and checks the entries and all kept files, and returns the place after the entries.
   *
   * @param progress receives the last checked sequence
   */
  public LogStart verify(LongConsumer progress) {
    Scanned scanned = scan(run -> progress.accept(run.end().before()));
    catalogOf(scanned).ifPresent(catalog -> catalog.verify(0, onBadFile));
    return scanned.end();
  }

  /** Returns the state of a master that leads alone, in an era above all archived ones. */
  public NodeState masterState(String node, long highestEra, RandomGenerator random) {
    UUID store = new UUID(random.nextLong(), random.nextLong());
    return ForcedConfiguration.of(
        NodeState.formatted(node, store).withCluster(source.cluster()),
        node,
        store,
        highestEra * Era.EPOCHS,
        random.nextInt(Era.MAX_SKIPPED));
  }

  /**
   * Restores the log, and returns where it begins and ends.
   *
   * @param url the archive's; the restored master takes an empty store there for an error
   * @param progress receives the last written sequence
   */
  public Mark into(
      Disk disk, LogOptions options, NodeState state, String url, LongConsumer progress)
      throws IOException {
    disk.createDirectory("");
    try (var _ = disk.lock(LogFiles.LOCK, false)) {
      requireEmpty(disk);
      format(disk);
      SegmentedLog log = LogRecovery.scan(disk).apply(options, HashChain.origin(source.cluster()));
      Scanned scanned;
      try (Closeable _ = log.durableMark()::close;
          Closeable _ = log::close;
          var syncThread = Executors.newSingleThreadExecutor()) {
        AtomicLong unsynced = new AtomicLong();
        scanned =
            scan(
                run -> {
                  append(run, log);
                  if (unsynced.addAndGet(run.size()) >= SYNC_BYTES) {
                    unsynced.set(0);
                    var _ =
                        syncThread.submit(log::sync); // after a failure, the last fsync fails too
                  }
                  progress.accept(log.lastSequence());
                });
        LogStart end = scanned.end();
        var _ = log.sync();
        Hash hash = end.before() == 0 ? Mark.NO_HASH : end.hashBefore();
        log.durableMark()
            .write(log.mark().endingAt(end.before(), hash).withCommitted(end.before(), hash));
      }
      CatalogEntry newest = scanned.newest();
      if (newest != null) {
        KeptDirectory kept = new KeptDirectory(disk);
        catalogOf(scanned).ifPresent(catalog -> catalog.copyTo(kept, onBadFile));
        kept.saveCurrent(newest);
      }
      ArchiveNote.write(disk, source.cluster(), url, source.first());
      new StateFile(disk).write(scanned.needsFence() ? state.withKeptFiles() : state);
      disk.delete(LogFiles.RESTORING);
      disk.syncDirectory("");
      return log.mark();
    }
  }

  private Scanned scan(Consumer<FrameRun> consumer) {
    AtomicReference<@Nullable CatalogEntry> newest = new AtomicReference<>();
    AtomicBoolean hasFloors = new AtomicBoolean();
    LogStart end =
        source.scan(
            from,
            last,
            run -> {
              List<Frame> frames = run.streamFrames();
              if (newest.get() == null && !hasFloors.get()) {
                hasFloors.set(
                    frames.stream()
                        .flatMap(frame -> frame.entries().stream())
                        .anyMatch(entry -> StreamEntry.needsFence(entry.payload())));
              }
              frames.stream()
                  .map(frame -> CatalogEntry.of(frame, source.cluster()))
                  .filter(Objects::nonNull)
                  .forEach(newest::set);
              consumer.accept(run);
            });
    requireHash(end, expectedHash);
    return new Scanned(end, newest.get(), newest.get() != null || hasFloors.get());
  }

  /** The log decides about the catalog, because its newest keep may lack a marker. */
  private Optional<ArchivedCatalog> catalogOf(Scanned scanned) {
    CatalogEntry newest = scanned.newest();
    if (newest == null || newest.catalog() == null) {
      return Optional.empty();
    }
    ArchivedCatalog catalog = new ArchivedCatalog(source, newest);
    if (catalog.boundary() < from) {
      throw new ArchiveException(
          "the kept files end before entry %d, so the log cannot begin with entry %d"
              .formatted(catalog.boundary(), from));
    }
    return Optional.of(catalog);
  }

  private static void format(Disk disk) throws IOException {
    if (!disk.exists(LogFiles.RESTORING)) {
      disk.open(LogFiles.RESTORING, Disk.Access.CREATE).close();
    }
    disk.syncDirectory("");
    disk.createDirectory(LogFiles.LOG);
    for (String directory : List.of(LogFiles.LOG, KeptDirectory.NAME)) {
      for (String name : disk.list(directory)) {
        disk.delete(directory + "/" + name);
      }
    }
    if (disk.exists(KeptDirectory.NAME)) {
      disk.syncDirectory(KeptDirectory.NAME);
    }
    disk.delete(LogFiles.MARK);
    MarkFile.create(disk).close();
    disk.syncDirectory("");
  }

  private static void append(FrameRun run, SegmentedLog log) {
    if (log.lastSequence() == 0 && run.start().sequence() > 1) {
      log.restartAt(run.start());
    }
    try {
      log.append(FrameCodec.decodeAll(run.bytes()));
    } catch (DamagedFrameException e) {
      throw new ArchiveException(
          "cannot restore the entries from %d on: %s"
              .formatted(run.start().sequence(), e.getMessage()),
          e);
    }
  }
}
