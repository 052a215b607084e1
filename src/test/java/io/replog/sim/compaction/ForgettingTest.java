package io.replog.sim.compaction;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.Records;
import io.replog.core.AppendOutcome;
import io.replog.core.AppendRequest;
import io.replog.core.Refusal;
import io.replog.core.WriteConcern;
import io.replog.core.stream.Caps;
import io.replog.core.stream.Offset;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamRequest;
import io.replog.core.stream.StreamRequests;
import io.replog.node.api.CompactionApi;
import io.replog.node.api.CompactionApi.EraseResult;
import io.replog.node.api.Faults;
import io.replog.sim.harness.ArchivingCluster;
import io.replog.sim.harness.NetworkConditions;
import io.replog.sim.harness.PlantedPortBug;
import io.replog.sim.harness.Scenario;
import io.replog.sim.harness.SimCluster;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Trace;
import io.replog.sim.harness.Violation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Floors and erasure in simulated time. */
class ForgettingTest {
  private final Scenario run = new Scenario(2, 2);
  private final SimNode master = run.node("master-0");
  private final SimNode standby = run.node("master-1");

  @Test
  @Tag("slow")
  @Tag("simulated")
  void theInvariantsHoldUnderFaults() {
    List<String> wanted =
        List.of(
            "read",
            "cut",
            "cut by age",
            "erased",
            "erased by a later master",
            "packs compacted",
            "archived file rewritten",
            "rolled-back file",
            "new era");
    Set<String> met = new TreeSet<>();
    List<String> failed = new ArrayList<>();
    // Any change of the product's timing moves the rare states to other seeds.
    for (int seed = 1; seed <= 9 || (seed <= 40 && !met.containsAll(wanted)); seed++) {
      ForgettingRun random = new ForgettingRun(seed);
      Violation found = random.run();
      if (found != null) {
        failed.add("seed " + seed + ": " + found.getMessage());
      }
      met.addAll(random.met());
    }
    assertThat(failed).isEmpty();
    assertThat(met).containsAll(wanted);
  }

  @Test
  void withoutTheSwitchCapsCutsImportsAndErasuresChangeNothing() {
    run.start();
    run.pass(Duration.ofSeconds(1));
    assertThat(List.of(write(capped(1)), write(new StreamRequest.Cut(Offset.BEGINNING))))
        .containsOnly(StreamOutcome.refused(new Refusal.CompactionOff()));
    assertThat(erase()).isEqualTo(new EraseResult.CompactionOff());
    master.disableStreams();
    restartWithoutStandby();
    assertThat(importCap()).isEqualTo(new AppendOutcome.Refused(new Refusal.CompactionOff()));
    assertThat(master.committed()).isZero();
  }

  @Test
  void anImportOfCapsStartsTheFence() {
    master.disableStreams();
    start();
    assertThat(importCap().toString()).contains("compaction is still starting");
    run.pass(Duration.ofSeconds(2));
    assertThat(run.cluster().nodes()).allMatch(node -> node.state().usesKeptFiles());
    assertThat(importCap()).isInstanceOf(AppendOutcome.Appended.class);
  }

  @Test
  void appendsAgeOverRestartsOfAnIdleClusterAndWhileCompactionIsPaused() {
    start();
    write(capped(60));
    master.setCompacts(false);
    for (int i = 0; i < 3; i++) {
      assertThat(master.node().streams().row("s").floor().n()).isZero();
      restartWithoutStandby();
      run.pass(Duration.ofSeconds(22));
    }
    assertThat(master.node().streams().row("s").floor().n()).isOne();
    assertThat(write(capped(60))).isInstanceOf(StreamOutcome.Created.class);
  }

  @Test
  void anEmptyLogIsErasedToo() {
    start();
    assertThat(erase()).isEqualTo(new EraseResult.Sealed(1));
    run.await("erased", () -> progress().erasedBefore() == 1);
    assertThat(progress().checked()).hasSize(4);
  }

  @Tag("slow")
  @Tag("simulated")
  @Test
  void anAbsentStandbyOutlivesARestartOfAllAndErasesBeforeItIsReady() {
    start();
    write(StreamRequests.put("body-1."));
    run.converge();
    standby.stop();
    write(StreamRequests.DELETE);
    restartWithoutStandby();
    erase();
    run.pass(Duration.ofMinutes(9));
    assertThat(progress().waitsFor()).startsWith("master-1 has not erased");
    run.pass(Duration.ofSeconds(70));
    assertThat(progress().erasedBefore()).isPositive();
    assertThat(progress().unchecked()).containsExactly("master-1");
    restartWithoutStandby();
    erase();
    run.pass(Duration.ofSeconds(20));
    assertThat(progress().waitsFor()).isNull();
    assertThat(progress().unchecked()).containsExactly("master-1");

    standby.start();
    run.await("ready", () -> standby.node().isReady());
    assertThat(standby.disk().paths())
        .allMatch(path -> ForgettingModel.wordsIn(standby.disk().content(path)).isEmpty());
  }

  @Test
  void aStoppedStandbyOutlivesEveryOtherDisk() {
    start();
    write(StreamRequests.put("body-1."));
    run.converge();
    standby.stop();
    write(StreamRequests.DELETE);
    for (SimNode secondary : run.cluster().secondaries()) {
      replaceDisk(secondary);
    }

    erase();
    run.pass(Duration.ofSeconds(30));
    assertThat(progress().waitsFor()).startsWith("master-1 has not erased");

    replaceDisk(master);
    run.await("erased", () -> progress().erasedBefore() > 0);
    assertThat(progress().unchecked()).containsExactly("master-1");
  }

  private void replaceDisk(SimNode node) {
    node.kill();
    run.loseDisk(node);
    node.joins();
    node.start();
    run.pass(Duration.ofSeconds(20));
    run.awaitSeats(master, 2);
  }

  @Test
  void theTimesOfErasuresOutliveTheMaster() {
    start();
    run.node("secondary-1").kill();
    long asked = master.wallMillis();
    erase();
    run.pass(Duration.ofSeconds(30));
    long since = progress().pendingSinceMillis();
    assertThat(since).isBetween(asked, asked + 1000);

    standby.kill();
    master.kill();
    master.start();
    run.awaitMaster(master);
    run.pass(Duration.ofSeconds(2));
    assertThat(progress().pendingSinceMillis()).isEqualTo(since);

    run.converge();
    run.await("erased", () -> progress().erasedBefore() > 0);
    long ended = progress().erasedAtMillis();
    assertThat(ended).isGreaterThan(since + 30_000);
    run.pass(Duration.ofSeconds(5));
    restartWithoutStandby();
    assertThat(progress().pendingSinceMillis()).isZero();
    assertThat(progress().erasedAtMillis()).isEqualTo(ended);
  }

  @Test
  void anAbsentSecondaryHoldsTheErasureButNoCap() {
    start();
    run.node("secondary-1").kill();
    standby.kill();
    master.kill();
    master.start();
    run.awaitMaster(master);
    run.pass(Duration.ofSeconds(2));
    assertThat(write(capped(600))).isInstanceOf(StreamOutcome.Created.class);
    assertThat(erase()).isInstanceOf(EraseResult.Sealed.class);
    run.pass(Duration.ofSeconds(10));
    assertThat(progress().waitsFor()).startsWith("secondary-1 is absent");
    run.converge();
    run.await("erased", () -> progress().erasedBefore() > 0);
  }

  @Test
  void theStepsOfAnErasureWaitNeitherForTheWindowNorForAStandby() {
    var shape =
        new SimCluster.Shape(2, 2, true, 100, NetworkConditions.FINE, 1_000_000, null)
            .withAges(Duration.ofHours(1), null);
    Scenario slow = new Scenario(shape, 1, PlantedPortBug.NONE, Trace.off());
    SimNode only = slow.node("master-0");
    only.setCompacts(true);
    slow.start();
    slow.pass(Duration.ofSeconds(2));
    slow.node("master-1").kill();
    slow.node("secondary-1").node().setFaults(Faults.delayed(Duration.ofSeconds(2)));
    slow.appendLater(only, "a message", "its key");
    slow.pass(Duration.ofSeconds(1));

    only.node().erase(false, _ -> {});
    slow.pass(Duration.ofSeconds(30));
    assertThat(only.node().compaction().progress().erasure().waitsFor())
        .startsWith("master-1 has not erased");
    slow.node("master-1").start();
    slow.pass(Duration.ofSeconds(15));
    assertThat(only.node().compaction().progress().erasure().erasedBefore()).isPositive();
  }

  @Test
  void frequentRequestsLeaveTimeForTheStepsOfAnErasure() {
    start();
    run.node("secondary-1").node().setFaults(Faults.delayed(Duration.ofMillis(500)));
    write(StreamRequests.put("a"));
    List<EraseResult> results = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      master.node().erase(false, results::add);
      run.pass(Duration.ofMillis(300));
    }
    assertThat(progress().erasedBefore()).isPositive();
    run.await("all are answered", () -> results.size() == 100);
    assertThat(results).hasOnlyElementsOfType(EraseResult.Sealed.class);
  }

  @Tag("slow")
  @Tag("simulated")
  @Test
  void aLaterEraAndADamagedObjectHoldTheErasureAndALateUploadGoesToo() {
    ArchivingCluster archiving = new ArchivingCluster(1);
    archiving.cluster.masters().forEach(node -> node.setCompacts(true));
    archiving.start();
    var objects = archiving.store.objects;
    String pack = archiving.keys("pack").getFirst();
    byte[] bytes = objects.get(pack);
    String damaged = pack.replace("/pack/", "/damaged/");
    String laterEra = pack.replaceFirst("0/pack/.*", "9/origin");
    objects.put(damaged, bytes);
    objects.put(laterEra, bytes);
    Supplier<CompactionApi.ErasureProgress> later =
        () -> {
          archiving.clock.run(Duration.ofSeconds(25));
          return archiving.active().node().compaction().progress().erasure();
        };

    archiving.active().node().erase(true, _ -> {});
    assertThat(later.get().waitsFor())
        .contains("a later era (9)", "below " + laterEra.replace("origin", ""));
    assertThat(objects).containsKey(pack);
    objects.remove(laterEra);
    assertThat(later.get().waitsFor()).contains(damaged);
    objects.remove(damaged);
    assertThat(later.get().erasedBefore()).isPositive();
    assertThat(objects.put(pack, bytes)).isNull();
    assertThat(later.get().waitsFor()).isNull();
    assertThat(objects).doesNotContainKey(pack);
  }

  private void start() {
    master.setCompacts(true);
    run.start();
    run.pass(Duration.ofSeconds(2));
  }

  private void restartWithoutStandby() {
    run.cluster().nodes().forEach(SimNode::kill);
    run.cluster().secondaries().forEach(SimNode::start);
    master.start();
    run.awaitMaster(master);
    run.pass(Duration.ofSeconds(1));
  }

  private static StreamRequest.Create capped(long seconds) {
    return Records.with(StreamRequests.put("a"), "caps", new Caps(0, 0, seconds));
  }

  private StreamOutcome write(StreamRequest.Action action) {
    return run.answer(
        then ->
            master
                .node()
                .streams()
                .write(
                    new StreamRequest("s", action, null, null),
                    then,
                    Runnable::run,
                    () -> {},
                    Runnable::run));
  }

  private AppendOutcome importCap() {
    byte[] entry =
        "\u001estream create s id=00000001 type=text/plain n=0 bytes=0 sum=00000001 max=1,0,0"
            .getBytes(UTF_8);
    return run.answer(
        then ->
            master
                .node()
                .append(
                    new AppendRequest(
                        List.of(entry), new WriteConcern.Majority(), true, null, 1L, ""),
                    then));
  }

  private EraseResult erase() {
    return run.answer(then -> master.node().erase(false, then));
  }

  private CompactionApi.ErasureProgress progress() {
    return master.node().compaction().progress().erasure();
  }
}
