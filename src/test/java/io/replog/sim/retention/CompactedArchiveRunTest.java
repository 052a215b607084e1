package io.replog.sim.retention;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import io.replog.archive.Archive;
import io.replog.archive.ArchiveException;
import io.replog.archive.ArchivedCatalog;
import io.replog.archive.ArchivedCluster;
import io.replog.archive.ArchivedLog;
import io.replog.archive.MemoryStore;
import io.replog.archive.Restore;
import io.replog.core.AppendRequest;
import io.replog.core.Entry;
import io.replog.core.Frame;
import io.replog.core.Hash;
import io.replog.core.WriteConcern;
import io.replog.core.stream.CatalogEntry;
import io.replog.core.stream.Links;
import io.replog.core.stream.Offset;
import io.replog.core.stream.StreamRequest;
import io.replog.core.stream.StreamRequests;
import io.replog.core.stream.StreamTable;
import io.replog.core.stream.UnreadableStreamException;
import io.replog.history.EntryLookup;
import io.replog.history.Reach;
import io.replog.history.Result;
import io.replog.history.WholeLog;
import io.replog.sim.SimulatorMain;
import io.replog.sim.harness.NetworkConditions;
import io.replog.sim.harness.PlantedPortBug;
import io.replog.sim.harness.SimClock;
import io.replog.sim.harness.SimCluster;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Trace;
import io.replog.storage.DataDirectory;
import io.replog.storage.SimDisk;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.KeptLog;
import io.replog.storage.log.LogOptions;
import io.replog.storage.log.LogRead;
import io.replog.storage.log.SegmentedLog;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Compaction with an archive, under outages, takeovers, trims, pruning and restores. Every node and
 * every restore must have the committed appends of an old stream, and the messages that no trim has
 * given up.
 */
@Tag("slow")
@Tag("simulated")
public class CompactedArchiveRunTest {
  private static final int SEEDS = 6;
  private static final LogOptions SMALL = new LogOptions(2048, 256, 512, 2);

  private final Set<String> seen = new TreeSet<>();

  @BeforeAll
  static void quiet() {
    SimulatorMain.quiet(Level.OFF);
  }

  @Test
  void everyRestoreHasTheLiveEntriesOfItsTime() throws Exception {
    for (int seed = 1; seed <= SEEDS; seed++) {
      try {
        new Run(seed).runToEnd();
      } catch (RuntimeException | AssertionError e) {
        throw new AssertionError("seed " + seed + ": " + e, e);
      }
    }
    assertThat(seen)
        .containsExactly(
            "file only archived",
            "file pruned",
            "pack pruned",
            "point refused",
            "restored to an offer");
  }

  @Test
  void theRunFindsAKeepWhoseFilesAreNotArchived() {
    Run run = new Run(1);
    run.store.afterChange =
        () -> run.store.objects.keySet().removeIf(key -> key.contains("/kept/"));
    assertThatThrownBy(run::runToEnd).hasMessageContaining("the files of a committed keep");
  }

  /** Runs one seed for {@code SimulatorMain}. */
  public static void runSeed(long seed) throws Exception {
    new CompactedArchiveRunTest().new Run(seed).runToEnd();
  }

  private final class Run implements SimNode.Watcher {
    private final SplittableRandom random;
    private final SimClock clock = new SimClock(Trace.ifFollowed());
    private final MemoryStore store = new MemoryStore();
    private final SimCluster cluster;
    private final List<Entry> committed = new ArrayList<>();
    private long highestTrim = 1;
    private boolean isDown;

    Run(long seed) {
      random = new SplittableRandom(seed);
      Long retained = seed % 2 == 0 ? Long.valueOf(9000) : null;
      cluster =
          new SimCluster(
              new SimCluster.Shape(2, 2, true, 1, NetworkConditions.FINE, 1_000_000, retained),
              clock,
              Trace.ifFollowed(),
              random.split(),
              this,
              PlantedPortBug.NONE);
      cluster.masters().forEach(master -> master.setCompacts(true));
      store.reportsMd5 = random.nextBoolean();
      store.beforeRequest = () -> failIf(isDown);
      store.afterChange = () -> failIf(random.nextInt(100) == 0);
    }

    @Override
    public void started(SimNode node) {
      node.node()
          .requireArchive(
              new Archive(
                  options(store, thread(node)),
                  node.node().log(),
                  node.directory()::state,
                  thread(node)));
    }

    @Override
    public void afterTurn(SimNode node) {
      while (node.activeEpoch() > 0 && committed.size() < node.committed()) {
        committed.add(node.node().log().entryAt(committed.size() + 1L).orElseThrow());
        CatalogEntry keep = CatalogEntry.decode(committed.getLast().payload());
        if (keep != null && keep.next() == null && keep.catalog() != null) {
          Catalog.decode(keep.catalog(), objectOf(keep.catalog()))
              .files()
              .forEach(file -> objectOf(file.name()));
        }
      }
    }

    @Override
    public void crashed(SimNode node) {
      throw new AssertionError(node.id() + " crashed");
    }

    void runToEnd() throws Exception {
      cluster.start();
      load(10);
      faults(5);
      restoreCluster();
      long boundary = leader().node().kept().published().boundary().sequence();
      faults(4);
      store.afterChange = () -> {};
      clock.run(Duration.ofSeconds(40));
      assertThat(leader().node().archive().status().lastError()).isNull();
      assertThat(leader().node().kept().published().boundary().sequence()).isGreaterThan(boundary);
      checkRestore(committed.size());
      for (SimNode node : cluster.nodes()) {
        check(node.node().log(), node.node().kept());
      }
    }

    private void faults(int rounds) throws Exception {
      for (int i = 0; i < rounds; i++) {
        SimNode leader = leader();
        if (random.nextBoolean()) {
          long before = 1 + random.nextLong(leader.committed());
          highestTrim = Math.max(highestTrim, before);
          leader.node().trim(before, _ -> {});
          load(random.nextInt(8));
        }
        switch (random.nextInt(4)) {
          case 0 -> cluster.partition(List.of(leader));
          case 1 -> leader.powerFailure();
          case 2 -> isDown = true;
          default -> {}
        }
        load(3);
        isDown = false;
        cluster.network().mend();
        leader.start();
        load(4);
      }
    }

    private void load(int seconds) throws Exception {
      for (int i = 1; i <= 2 * seconds; i++) {
        for (SimNode node : leaders().toList()) {
          write(node, "old", StreamRequests.put("first"));
          write(node, "old", StreamRequests.append("append " + random.nextInt()));
          write(node, "brief-" + random.nextInt(6), StreamRequests.put("x".repeat(600)));
          write(node, "brief-" + random.nextInt(6), StreamRequests.DELETE);
          node.node()
              .append(
                  new AppendRequest(
                      List.of("message".getBytes(UTF_8)),
                      new WriteConcern.Majority(),
                      true,
                      null,
                      null,
                      null),
                  _ -> {});
        }
        clock.run(Duration.ofMillis(500));
        if (i % 4 == 0 && store.objects.keySet().stream().anyMatch(key -> key.contains("/pack/"))) {
          pruneAndCheck();
        }
      }
    }

    private void pruneAndCheck() throws Exception {
      archived()
          .prune(
              false,
              key -> {
                store.objects.remove(key);
                if (key.contains("/kept/") || key.contains("/pack/")) {
                  seen.add(key.contains("/kept/") ? "file pruned" : "pack pruned");
                }
              });
      ArchivedLog log = archived().era(null).log();
      checkRestore(log.last());
      long earlier = random.nextLong(log.first(), log.last() + 1);
      if (isRestorable(earlier)) {
        checkRestore(earlier);
      }
    }

    private boolean isRestorable(long last) {
      try {
        var _ = ArchivedCatalog.at(archived().era(null).log(), last);
        return true;
      } catch (ArchiveException e) {
        assertThat(e).hasMessageContaining("a restore must reach at least entry");
        assertThat(highestTrim).isGreaterThan(1);
        seen.add("point refused");
        return false;
      }
    }

    /** Loses all disks, and goes back to the last offer or to the archive's end. */
    private void restoreCluster() throws IOException {
      long last = archived().era(null).log().last();
      long offer =
          committed.stream()
              .limit(last)
              .filter(entry -> entry.message().contains(" offer __ds "))
              .toList()
              .getLast()
              .sequence();
      if (random.nextBoolean() && isRestorable(offer)) {
        seen.add("restored to an offer");
        last = offer;
      }
      for (SimNode node : cluster.nodes()) {
        node.powerFailure();
        node.loseDisk();
        node.joins();
      }
      SimNode master = cluster.masters().getFirst();
      restore(last, master.disk());
      committed.subList((int) last, committed.size()).clear();
      long era = archived().highestEra();
      clock.run(
          Duration.ofSeconds(5)); // eras compete unless they lie further apart than the clocks
      cluster.start();
      clock.run(Duration.ofSeconds(20));
      assertThat(archived().highestEra()).isGreaterThan(era);
      assertThat(master.state().membership().committed().seats()).hasSize(2);
    }

    private void restore(long last, SimDisk disk) throws IOException {
      ArchivedCluster all = archived();
      ArchivedLog log = all.era(null).log();
      long from = ArchivedCatalog.at(log, last).map(ArchivedCatalog::boundary).orElse(log.first());
      Restore restore =
          new Restore(
              log,
              from,
              last,
              null,
              why -> {
                throw new ArchiveException(why);
              });
      restore.into(
          disk,
          SMALL,
          restore.masterState("master-0", all.highestEra(), random),
          "memory",
          _ -> {});
    }

    private void checkRestore(long last) throws Exception {
      SimDisk disk = new SimDisk("restored");
      restore(last, disk);
      try (DataDirectory data = DataDirectory.open(disk, "master-0", UUID::randomUUID, SMALL)) {
        KeptLog kept = data.kept();
        CatalogEntry entry = kept.directory().readCurrent();
        if (entry != null && entry.catalog() != null) {
          kept.publish(kept.directory().readCatalog(entry.catalog()));
        }
        kept.expectCatalog(false);
        kept.setRemote(
            new Archive(options(store.copy(), Runnable::run), data.log(), data::state).keptFiles());
        check(data.log(), kept);
      }
    }

    private void check(SegmentedLog log, KeptLog kept) throws UnreadableStreamException {
      StreamTable table = new StreamTable(1);
      for (long next = log.firstSequence(); next <= log.lastSequence(); ) {
        Frame frame = log.frameAt(next).orElseThrow();
        table.apply(frame);
        next = frame.last().sequence() + 1;
      }
      WholeLog whole = WholeLog.of(log, kept, null); // the packs must not stand in for a file
      List<String> appends = new ArrayList<>();
      for (Entry entry : committed.subList(0, (int) log.lastSequence())) {
        long sequence = entry.sequence();
        if (entry.message().contains("stream append old ")) {
          appends.add(entry.message().split("\n", 2)[1]);
        } else if (entry.message().equals("message")
            && sequence >= highestTrim
            && sequence < log.firstSequence()) {
          var found = (Result.Found<LogRead.Frames>) whole.messages().read(sequence);
          assertThat(found.value().firstSequence()).isLessThanOrEqualTo(sequence);
        }
      }
      if (!appends.isEmpty()) {
        EntryLookup entries = whole.lookup(Reach.LONG_ARCHIVE);
        Links.Page page =
            Links.page(
                table.get("old"), Offset.BEGINNING, Links.PAGE_APPENDS, Links.PAGE_BYTES, entries);
        assertThat(page.appends()).map(body -> new String(body, UTF_8)).isEqualTo(appends);
      }
      if (kept.catalog() != null
          && kept.catalog().localFiles().size() < kept.catalog().files().size()) {
        seen.add("file only archived");
      }
    }

    private byte[] objectOf(Hash name) {
      return store.objects.entrySet().stream()
          .filter(
              object ->
                  object.getKey().endsWith(name.toString())
                      && !object.getKey().contains("/catalog/"))
          .findFirst()
          .orElseThrow(
              () ->
                  new AssertionError(
                      "the archive lacks " + name + " of the files of a committed keep"))
          .getValue();
    }

    private Executor thread(SimNode node) {
      long downs = node.downs();
      Deque<Runnable> tasks = new ArrayDeque<>();
      return task -> {
        tasks.add(task);
        clock.in(
            random.nextLong(200_000_000L),
            node.id(),
            "archive",
            null,
            () -> {
              if (node.downs() == downs) {
                tasks.remove().run();
              }
            });
      };
    }

    private ArchivedCluster archived() {
      return new ArchivedCluster(store.copy(), null);
    }

    private SimNode leader() {
      assertThat(clock.until(Duration.ofSeconds(60), () -> leaders().count() == 1)).isTrue();
      return leaders().findFirst().orElseThrow();
    }

    private Stream<SimNode> leaders() {
      return cluster.masters().stream().filter(node -> node.activeEpoch() > 0);
    }
  }

  private static Archive.Options options(MemoryStore store, Executor thread) {
    return new Archive.Options("memory", store, Duration.ofMillis(500), 1500, thread);
  }

  private static void write(SimNode node, String name, StreamRequest.Action action) {
    node.node()
        .streams()
        .write(
            new StreamRequest(name, action, null, null),
            _ -> {},
            Runnable::run,
            () -> {},
            Runnable::run);
  }

  private static void failIf(boolean fails) {
    if (fails) {
      throw new ArchiveException("no answer");
    }
  }
}
