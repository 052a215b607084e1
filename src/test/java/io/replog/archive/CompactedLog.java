package io.replog.archive;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.FrameCodec;
import io.replog.core.Hash;
import io.replog.core.HashChain;
import io.replog.core.LogStart;
import io.replog.core.stream.CatalogEntry;
import io.replog.core.stream.Erasure;
import io.replog.core.stream.StreamEntry;
import io.replog.storage.SimDisk;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.KeptEntry;
import io.replog.storage.kept.KeptFileWriter;
import io.replog.storage.log.SegmentedLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** A master's log and archiver. The test takes the steps of compaction, with made-up files. */
final class CompactedLog {
  final SourceLog source;
  Archive archive;
  Archiver archiver;
  Catalog catalog = Catalog.emptyAt(LogStart.ORIGIN);
  CatalogEntry newest;
  List<Hash> lost = List.of();
  int fileBytes = 100;
  private long nanos;

  CompactedLog(SourceLog source) {
    this.source = source;
    source.data.saveState(source.data.state().withKeptFiles());
    newest = source.kept().readCurrent();
    if (newest != null) {
      catalog = source.kept().readCatalog(newest.catalog());
    }
    lead(source.directory.store());
  }

  void lead(ObjectStore store) {
    archive =
        new Archive(
            new Archive.Options("memory:", store, Duration.ZERO, 500, Runnable::run),
            source.log,
            source.data::state);
    archiver = archive.lead(source.epoch, new ArchiveNote(new SimDisk("note")), source.kept());
    if (newest != null) {
      archiver.follow(newest);
    }
    tick();
  }

  /** Runs a round with a survey, and another that publishes its result. */
  void tick() {
    for (int i = 0; i < 2; i++) {
      nanos += Duration.ofSeconds(3).toNanos();
      archiver.tick(source.log.lastSequence(), nanos, source.log.lastTimestamp());
    }
  }

  /** Appends entries, and returns a catalog with a new file for them. */
  Catalog build(boolean replacesLastFile) {
    SegmentedLog log = source.log;
    for (int i = 0; i < 3; i++) {
      source.append(log.lastTimestamp() + 10, "x".repeat(600));
    }
    List<Catalog.File> files = new ArrayList<>(catalog.files());
    long first = replacesLastFile ? files.removeLast().first() : catalog.boundary().sequence();
    LogStart end =
        new LogStart(log.lastSequence() + 1, log.lastHash(), source.epoch, log.lastTimestamp());
    try (var draft = source.kept().draft()) {
      KeptFileWriter writer = new KeptFileWriter(draft::write, KeptFileWriter.BLOCK_BYTES);
      writer.addAppend(
          "s", 1, 1, List.of(new KeptEntry(first, (end + " ".repeat(fileBytes)).getBytes(UTF_8))));
      files.add(writer.finish(end, 0, log.lastSequence()));
      draft.install(files.getLast().name());
    }
    return new Catalog(1, end, LogStart.ORIGIN, catalog.localFrom(), 0, files);
  }

  CatalogEntry offer(Catalog next) {
    return write(newest == null ? null : newest.catalog(), source.kept().save(next));
  }

  /** Also deletes what a node deletes then. */
  void keep(Catalog next) {
    catalog = next;
    Set<Hash> names = new HashSet<>(write(source.kept().save(next), null).catalogs());
    next.localFiles().forEach(file -> names.add(file.name()));
    source.kept().retain(names);
    try {
      source.sync();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    source.log.trimBefore(next.boundary().sequence());
  }

  /** Takes a whole step, and returns the sequence of its keep. */
  long step(Catalog next) {
    assertThat(archiver.hasKeptFiles(offer(next))).as("%s", archive.status()).isTrue();
    keep(next);
    return newest.sequence();
  }

  long addFile() {
    return step(build(false));
  }

  long replaceLastFile() {
    return step(build(true));
  }

  boolean confirms(long before) {
    List<Boolean> calls = new ArrayList<>();
    archiver.confirmKeptFiles(catalog, before, () -> calls.add(true));
    return !calls.isEmpty();
  }

  void leaveFilesToArchive() {
    long before = catalog.boundary().sequence();
    assertThat(confirms(before)).isTrue();
    step(new Catalog(1, catalog.boundary(), LogStart.ORIGIN, before, 0, catalog.files()));
  }

  /** Returns the archive's new first sequence, or the error. */
  Object trim(long before) {
    List<Object> results = new ArrayList<>();
    archiver.trim(before, results::add, results::add);
    return results.getFirst();
  }

  String keyOfFile(int index) {
    return source.directory.key(KeptObjects.nameOf(catalog.files().get(index)));
  }

  /** Restores as the command does, and checks the files of the new directory. */
  static SourceLog restore(ObjectStore store, long last) throws IOException {
    ArchivedLog log = new ArchivedCluster(store, null).era(null).log();
    long from = ArchivedCatalog.at(log, last).map(ArchivedCatalog::boundary).orElse(log.first());
    SourceLog restored = SourceLog.restore(store, new SimDisk("restored"), from, last);
    CatalogEntry entry = restored.kept().readCurrent();
    assertThat(restored.data.state().usesKeptFiles()).isEqualTo(entry != null);
    if (entry != null && entry.catalog() != null) {
      for (Catalog.File file : restored.kept().readCatalog(entry.catalog()).localFiles()) {
        assertThat(restored.kept().check(file.name(), false)).isTrue();
      }
    }
    return restored;
  }

  private CatalogEntry write(Hash inForce, Hash next) {
    SegmentedLog log = source.log;
    newest =
        new CatalogEntry(
            SourceLog.CLUSTER,
            source.epoch,
            log.lastSequence() + 1,
            inForce,
            next,
            lost,
            Erasure.NONE,
            0,
            List.of());
    log.append(
        FrameCodec.encode(
            new HashChain(),
            log.lastHash(),
            newest.sequence(),
            source.epoch,
            log.lastTimestamp(),
            StreamEntry.KEY,
            List.of(newest.encode())));
    archiver.follow(newest);
    tick();
    return newest;
  }
}
