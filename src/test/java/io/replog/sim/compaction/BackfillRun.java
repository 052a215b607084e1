package io.replog.sim.compaction;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import io.replog.core.stream.Links;
import io.replog.core.stream.Offset;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.UnreadableStreamException;
import io.replog.history.Reach;
import io.replog.node.api.CompactionApi;
import io.replog.node.api.StreamApi;
import io.replog.node.membership.ClusterEnvironment;
import io.replog.sim.SimulatorMain;
import io.replog.sim.harness.NetworkConditions;
import io.replog.sim.harness.PlantedPortBug;
import io.replog.sim.harness.Scenario;
import io.replog.sim.harness.SimCluster;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Trace;
import io.replog.sim.harness.Violation;
import io.replog.sim.retention.RandomTrims;
import io.replog.sim.streams.StreamWrite;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.ServedCatalog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A compacted cluster whose masters fetch only the kept files that something waits for. */
public class BackfillRun {
  public static final String TRIM = "trim-without-files";

  static final int SEGMENT_BYTES = 2048;
  static final int ROUNDS = 60;

  final List<String> old = new ArrayList<>();
  long standbysLimit = Long.MAX_VALUE;
  boolean isStandbyOnEmptyDir;
  public Scenario run;
  SimNode first;
  public SimNode second;

  /** Trims on a master without kept files, and returns the violation or null. */
  public @Nullable Violation trimWithoutFiles() {
    try {
      compacted(2);
      SimNode master = loseAllMasters();
      RandomTrims.trim(master, catalog(master).boundary().sequence(), Trace.ifFollowed());
      run.pass(Duration.ofSeconds(10));
      return null;
    } catch (Violation found) {
      return found;
    }
  }

  void create(int secondaries) {
    SimulatorMain.quiet(Level.OFF);
    var shape =
        new SimCluster.Shape(2, secondaries, true, 12, NetworkConditions.FINE, 1_000_000, null);
    run =
        new Scenario(
            secondaries == 3 ? shape.withKeys() : shape,
            7,
            PlantedPortBug.NONE,
            Trace.ifFollowed(),
            id ->
                new ClusterEnvironment(
                    ClusterEnvironment.NONE.records(),
                    null,
                    true,
                    id.equals("master-1") ? standbysLimit : Long.MAX_VALUE,
                    id.equals("master-1") && isStandbyOnEmptyDir));
    first = run.node("master-0");
    second = run.node("master-1");
  }

  public void compacted(int secondaries) {
    create(secondaries);
    run.cluster().masters().forEach(node -> node.setCompacts(true));
    run.start();
    grow(ROUNDS);
    run.pass(Duration.ofSeconds(20));
    assertThat(bytesOf(catalog(first))).isGreaterThan(15 * SEGMENT_BYTES);
    run.cluster().masters().forEach(node -> node.holdBackfill(true));
  }

  void grow(int rounds) {
    write(new StreamWrite.Create("old", false, null, false, null, null, false));
    for (int i = 0; i < rounds; i++) {
      old.add("append " + old.size());
      write(new StreamWrite.Append("old", false, old.getLast(), false, null, null, null));
      run.commit(run.active(), "message " + old.size() + "x".repeat(600));
    }
  }

  public void replace(SimNode master) {
    run.loseDisk(master);
    master.start();
  }

  /** Returns the only master that runs afterwards. */
  public SimNode loseAllMasters() {
    run.loseDisk(first);
    replace(second);
    run.awaitMaster(second);
    run.await("the catalog", () -> catalog(second) != null);
    run.pass(Duration.ofSeconds(1));
    return second;
  }

  void assertHasOnlyTheTail(SimNode master) {
    assertThat(master.node().storage().keptBytes()).isZero();
    long catalogAndSpare =
        2L * master.node().kept().directory().readCatalog(catalog(master).name()).encode().length;
    assertThat(KeptInvariants.usedBytes(master)).isLessThan(6 * SEGMENT_BYTES + catalogAndSpare);
  }

  void write(StreamWrite write) {
    StreamOutcome outcome =
        run.answer(
            then ->
                run.active()
                    .node()
                    .streams()
                    .write(write.request(null), then, Runnable::run, () -> {}, Runnable::run));
    assertThat(outcome).isNotInstanceOf(StreamOutcome.Failed.class);
  }

  StreamApi.Lookup lookUp(SimNode node) {
    return run.answer(then -> node.node().streams().lookUp("old", run.active().committed(), then));
  }

  List<String> read(SimNode node) {
    return read(node, lookUp(node));
  }

  static List<String> read(SimNode node, StreamApi.Lookup lookup) {
    try {
      var log = node.node().wholeLog().lookup(Reach.LONG_ARCHIVE);
      return Links.page(lookup.row(), Offset.BEGINNING, 1000, Links.PAGE_BYTES, log)
          .appends()
          .stream()
          .map(body -> new String(body, UTF_8))
          .toList();
    } catch (UnreadableStreamException e) {
      throw new AssertionError(e);
    }
  }

  /** Returns the sequence of the first message, without a read of a kept file. */
  long firstMessage(SimNode node) {
    long sequence = 1;
    while (!run.committedLog().at(sequence).message().startsWith("message")) {
      sequence++;
    }
    assertThat(sequence).isLessThan(node.node().log().firstSequence());
    return sequence;
  }

  static ServedCatalog catalog(SimNode node) {
    return node.node().kept().published();
  }

  static long bytesOf(ServedCatalog catalog) {
    return catalog.files().stream().mapToLong(Catalog.File::bytes).sum();
  }

  static CompactionApi.Status status(SimNode node) {
    return node.node().compaction();
  }
}
