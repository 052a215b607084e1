package io.replog.sim.compaction;

import static io.replog.sim.harness.SimArchive.options;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.replog.archive.Archive;
import io.replog.archive.ArchiveException;
import io.replog.archive.ArchivedCatalog;
import io.replog.archive.ArchivedCluster;
import io.replog.archive.ArchivedLog;
import io.replog.archive.MemoryStore;
import io.replog.archive.Restore;
import io.replog.core.DamagedFrameException;
import io.replog.core.Entry;
import io.replog.core.Frame;
import io.replog.core.FrameCodec;
import io.replog.core.stream.Links;
import io.replog.core.stream.Offset;
import io.replog.core.stream.Page;
import io.replog.core.stream.ReadCache;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamTable;
import io.replog.core.stream.UnreadableStreamException;
import io.replog.history.MessageHistory;
import io.replog.history.Reach;
import io.replog.history.Result;
import io.replog.history.WholeLog;
import io.replog.sim.compaction.ForgettingModel.Plain;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Violation;
import io.replog.storage.DataDirectory;
import io.replog.storage.SimDisk;
import io.replog.storage.kept.KeptFileException;
import io.replog.storage.kept.KeptLog;
import io.replog.storage.kept.ServedCatalogs;
import io.replog.storage.log.LogOptions;
import io.replog.storage.log.LogRead;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Compares the pages, the disks and the restores of a run with its {@link ForgettingModel}. */
public record ForgettingChecks(ForgettingModel model, MemoryStore store, SplittableRandom random) {
  private static final LogOptions SMALL = new LogOptions(2048, 256, 512, 2);

  /** Reads a stream from its beginning, and at one of its offsets. */
  void checkReads(StreamRow row, Plain stream, ReadCache cache, WholeLog log) {
    int from = stream.from();
    String found = read(row, Offset.BEGINNING, cache, log);
    String expected = String.join("", stream.bodies());
    if (found.equals(expected) && !stream.appends().isEmpty()) {
      int after = 1 + random.nextInt(stream.appends().size());
      found = read(row, Offset.parse(stream.appends().get(after - 1).offset()), cache, log);
      expected =
          after < from
              ? "resume at " + stream.appends().get(from - 1).offset()
              : stream.bodies().stream().skip(after - from).collect(Collectors.joining());
    }
    if (!found.equals(expected)) {
      throw new Violation("F1", row + " gives " + found + ", not " + expected);
    }
    checkHistory(row, stream, cache, log);
  }

  /** Pages backwards to the floor, and reads each page forwards again from its start. */
  private static void checkHistory(StreamRow row, Plain stream, ReadCache cache, WholeLog log) {
    var entries = log.lookup(Reach.LONG_ARCHIVE);
    int size = 1 << Math.floorMod(row.anchor() + row.end().n(), 7);
    List<String> found = new ArrayList<>();
    try {
      Page page = cache.read(before(row, row.end(), size), entries);
      while (!page.isEmpty()) {
        Links.Page first = Links.page(row, page.start(), 1, 0, entries);
        if (!first.next().equals(page.items().getFirst().end())) {
          throw new Violation("F1", row + " has a page that does not begin at " + page.start());
        }
        for (Page.Item item : page.items().reversed()) {
          found.add(
              item.end() + " " + new String(page.body(), item.from(), item.length(), ISO_8859_1));
        }
        page = cache.read(before(row, page.start(), size), entries);
      }
    } catch (UnreadableStreamException e) {
      throw new Violation("F1", row + " has no page before " + found, e);
    }
    List<String> expected =
        stream.appends().stream()
            .skip(stream.from())
            .map(a -> a.offset() + " " + a.body())
            .toList();
    if (!found.reversed().equals(expected)) {
      throw new Violation("F1", row + " gives " + found + " backwards, not " + expected);
    }
  }

  private static ReadCache.Request before(StreamRow row, Offset end, int appends) {
    return ReadCache.Request.endingAt(row, end, appends, Links.PAGE_BYTES).itemized();
  }

  /** Reads a stream after so many appends, or after its floor. */
  private static void checkReadAfter(
      int appends, StreamRow row, Plain stream, ReadCache cache, WholeLog log) {
    int after = Math.max(appends, stream.from() + 1);
    if (after < stream.appends().size()) {
      String found = read(row, Offset.parse(stream.appends().get(after - 1).offset()), cache, log);
      if (!found.equals(
          String.join(
              "", stream.bodies().subList(after - stream.from(), stream.bodies().size())))) {
        throw new Violation("F1", row + " gives " + found + " after " + after + " appends");
      }
    }
  }

  /** Returns what a node with this directory reads. The copy of the store has no faults. */
  public WholeLog wholeLog(DataDirectory data) {
    Archive archive =
        new Archive(options(store.copy(), Runnable::run), data.log(), data::state, Runnable::run);
    KeptLog kept = new KeptLog(data.kept().directory(), data.log()::firstSequence);
    Optional.ofNullable(ServedCatalogs.of(data.kept())).ifPresent(kept::publish);
    kept.expectCatalog(data.kept().isExpected());
    kept.setRemote(archive.keptFiles());
    return WholeLog.of(data.log(), kept, archive);
  }

  /** Searches a disk as it is, and as a power failure would leave it. */
  void search(SimNode node, Predicate<String> isErased) {
    for (SimDisk disk : List.of(node.disk(), node.disk().afterPowerFailure())) {
      disk.paths().forEach(path -> search(node.id() + "/" + path, disk.content(path), isErased));
    }
  }

  /** Searches what a node's readers get before its segments, through the node's own caches. */
  void searchReads(SimNode node, Predicate<String> isErased) {
    MessageHistory history = node.node().wholeLog().messages();
    long end = node.node().log().firstSequence();
    try {
      for (long next = 1; next < end; ) {
        switch (history.read(next)) {
          case Result.Found<LogRead.Frames>(LogRead.Frames frames) -> {
            for (Frame frame : FrameCodec.decodeAll(frames.bytes().duplicate())) {
              if (frame.last().sequence() >= next) {
                frame
                    .entries()
                    .forEach(entry -> search("a read of " + node.id(), entry.payload(), isErased));
              }
            }
            next = frames.lastSequence() + 1;
          }
          case Result.Hole<?> hole -> next = hole.next();
          case Result.GivenUp<?> gone -> next = gone.first();
          case Result.Unavailable<?> _, Result.NeedsSlowerThread<?> _ -> next = end;
        }
      }
    } catch (ArchiveException | KeptFileException unavailable) {
      // a reader gets an error, and no entry
    } catch (DamagedFrameException e) {
      throw new Violation("F1", node.id() + " serves a damaged frame", e);
    }
  }

  void search(String place, byte[] bytes, Predicate<String> isErased) {
    List<String> found = ForgettingModel.wordsIn(bytes).stream().filter(isErased).toList();
    if (!found.isEmpty()) {
      throw new Violation("E1", place + " still has " + found);
    }
  }

  /** Restores the archive's end, and returns its sequence. */
  public long restore(SimDisk disk) {
    ArchivedCluster all = new ArchivedCluster(store.copy(), null);
    ArchivedLog log = all.era(null).log();
    Restore restore =
        new Restore(
            log,
            ArchivedCatalog.at(log, log.last()).map(ArchivedCatalog::boundary).orElse(log.first()),
            log.last(),
            null,
            why -> {
              throw new ArchiveException(why);
            });
    try {
      restore.into(
          disk,
          SMALL,
          restore.masterState("master-0", all.highestEra(), random),
          "memory",
          _ -> {});
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return log.last();
  }

  /**
   * A restore must have every live stream and every message.
   *
   * @param from earlier entries are only in packs. A restored node reads those once it has led,
   *     which {@link ForgettingRun} checks
   */
  public void checkRestore(long from) {
    SimDisk disk = new SimDisk("restored");
    long last = restore(disk);
    try (DataDirectory data = DataDirectory.open(disk, "master-0", UUID::randomUUID, SMALL)) {
      KeptLog kept = data.kept();
      kept.publish(kept.directory().readCatalog(kept.directory().readCurrent().catalog()));
      kept.setRemote(
          new Archive(options(store.copy(), Runnable::run), data.log(), data::state, Runnable::run)
              .keptFiles());
      StreamTable table = new StreamTable(1);
      for (long next = data.log().firstSequence(); next <= last; ) {
        Frame frame = data.log().frameAt(next).orElseThrow();
        table.apply(frame);
        next = frame.last().sequence() + 1;
      }
      model
          .at(last)
          .forEach(
              (name, stream) -> {
                ReadCache cache = new ReadCache(() -> 0, () -> 1);
                long packed =
                    stream.appends().stream().filter(one -> one.entry().sequence() < from).count();
                if (packed == 0) {
                  checkReads(table.get(name), stream, cache, wholeLog(data));
                } else {
                  checkReadAfter((int) packed + 1, table.get(name), stream, cache, wholeLog(data));
                }
              });
      MessageHistory withoutPacks = WholeLog.of(data.log(), kept, null).messages();
      for (Entry entry : model.committed.subList(0, (int) data.log().firstSequence() - 1)) {
        if (entry.payload()[0] != 0x1e
            && entry.sequence() >= Math.max(from, model.trimmedBefore)
            && !(withoutPacks.read(entry.sequence()) instanceof Result.Found)) {
          throw new Violation("E2", "a restore lacks message " + entry.sequence());
        }
      }
    }
  }

  private static String read(StreamRow row, Offset from, ReadCache cache, WholeLog log) {
    try {
      StringBuilder all = new StringBuilder();
      Offset next = from;
      do {
        var request = new ReadCache.Request(row, next, 0, Links.PAGE_APPENDS, Links.PAGE_BYTES);
        Page page = cache.read(request, log.lookup(Reach.LONG_ARCHIVE));
        all.append(new String(page.body(), ISO_8859_1));
        next = page.next();
      } while (!next.equals(row.end()));
      return all.toString();
    } catch (UnreadableStreamException e) {
      return "resume at " + e.resumeOffset();
    }
  }
}
