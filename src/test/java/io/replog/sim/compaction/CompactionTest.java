package io.replog.sim.compaction;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.replog.core.Hash;
import io.replog.core.HashChain;
import io.replog.core.stream.Links;
import io.replog.core.stream.Offset;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.UnreadableStreamException;
import io.replog.history.Reach;
import io.replog.node.api.CompactionApi;
import io.replog.node.api.MasterApi;
import io.replog.node.api.StreamApi;
import io.replog.sim.harness.Scenario;
import io.replog.sim.harness.SimNode;
import io.replog.sim.streams.StreamWrite;
import io.replog.storage.kept.KeptDirectory;
import io.replog.storage.kept.KeptFileException;
import io.replog.storage.kept.ServedCatalog;
import io.replog.storage.kept.ServedCatalogs;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Directed runs of compaction. {@link KeptInvariants} checks every turn of them too. */
@Tag("slow")
@Tag("simulated")
class CompactionTest {
  private final Scenario run = new Scenario(2, 2);
  private final SimNode master = run.node("master-0");
  private final SimNode standby = run.node("master-1");
  private final SimNode secondary = run.node("secondary-0");
  private final List<String> old = new ArrayList<>();

  @Test
  void withoutTheSwitchNothingChanges() {
    run.start();
    churn(20);
    run.pass(Duration.ofSeconds(20));
    for (SimNode node : run.cluster().nodes()) {
      assertThat(node.state().format()).isOne();
      assertThat(node.disk().exists("kept")).isFalse();
      assertThat(node.node().compaction()).isNull();
    }
  }

  @Test
  void theFenceNeedsOnlyAMajority() {
    run.start();
    standby.kill();
    secondary.kill();
    master.kill();
    master.setCompacts(true);
    master.start();

    run.await("the fence", () -> master.state().usesKeptFiles());
    assertThat(secondary.disk().exists("kept")).isFalse();
    secondary.start();
    run.await("on", () -> progress().state() == CompactionApi.State.ON);
    assertThat(secondary.state().usesKeptFiles()).isTrue();
    assertThat(master.committed()).isZero();
  }

  @Test
  void aStreamSurvivesTheReplacementOfEveryDisk() {
    compacted();
    for (SimNode node : run.cluster().nodes()) {
      run.loseDisk(node);
      node.joins();
      node.start();
      run.converge();
      run.await(node.id() + " is ready", () -> node.node().isReady());
      run.pass(Duration.ofSeconds(node.activeEpoch() > 0 ? 3 : 0));
      assertThat(read(node)).isEqualTo(old);
      run.awaitSeats(run.active(), 2);
      churn(10);
    }
  }

  @Test
  void aDamagedOrDeletedFileIsReportedAndRepaired() {
    compacted();
    for (String path :
        secondary.disk().paths().stream().filter(any -> any.startsWith("kept/")).toList()) {
      byte[] intact = secondary.disk().content(path);
      secondary.stop();
      secondary.harmDisk();
      secondary.disk().remove(path);
      secondary.start();
      run.await(path, () -> Arrays.equals(secondary.disk().onMedium(path), intact));
      run.converge();
    }
    secondary
        .disk()
        .damage(
            KeptDirectory.path(firstFile()),
            secondary.disk().content(KeptDirectory.path(firstFile())).length - 9,
            1);
    assertThatThrownBy(() -> read(secondary)).isInstanceOf(KeptFileException.class);
    run.pass(Duration.ofSeconds(2));
    assertThat(read(secondary)).isEqualTo(old);
  }

  @Test
  void aBadSectorInAnyFileBesideTheLogIsRepaired() {
    compacted();
    for (SimNode node : List.of(secondary, master)) {
      for (boolean restarts : List.of(false, true)) {
        List<String> paths =
            node.disk().paths().stream()
                .filter(path -> path.matches("kept/.*|streams|epoch-clocks|reserve"))
                .toList();
        assertThat(paths).contains("kept/current", "kept/spare", "streams");
        for (String path : paths) {
          node.disk().spoilSector(path, 0);
          if (restarts) {
            node.kill();
            run.converge();
          }
          if (path.matches("kept/.{64}")) { // as the background check does
            Hash name = Hash.parse(path.substring("kept/".length()));
            boolean isCatalog = run.active().node().kept().published().name().equals(name);
            node.node().kept().directory().check(name, isCatalog);
          }
          if (path.matches("kept/.{64}") || (restarts && path.startsWith("kept/"))) {
            run.await(path, () -> !node.disk().hasBadSector(path));
          }
          run.pass(Duration.ofSeconds(1));
          assertThat(read(node)).as(path).isEqualTo(old);
        }
      }
    }
    secondary.kill(); // empties its cache of blocks
    run.converge();
    run.pass(Duration.ofSeconds(1));
    String path = KeptDirectory.path(firstFile());
    secondary.disk().spoilSector(path, secondary.disk().content(path).length - 9);
    assertThatThrownBy(() -> read(secondary)).hasMessageContainingAll(path, "cannot be read");
    run.await(path, () -> !secondary.disk().hasBadSector(path));
    churn(20);
    run.converge();
    assertThat(secondary.disk().hasBadSector("streams")).isFalse();
    assertThat(read(secondary)).isEqualTo(old);
  }

  @Test
  void withoutStreamsTheSwitchLeavesTrimmingAlone() {
    master.setCompacts(true);
    master.disableStreams();
    run.start();
    for (int i = 0; i < 20; i++) {
      run.commit(master, i + "x".repeat(600));
    }
    run.pass(Duration.ofSeconds(3));
    MasterApi.TrimResult result = run.answer(then -> master.node().trim(master.committed(), then));
    assertThat(((MasterApi.TrimResult.Done) result).firstSequence()).isGreaterThan(10);
    assertThat(progress().heldBy()).contains("replog.streams.enabled");
    assertThat(run.cluster().nodes()).noneMatch(any -> any.state().usesKeptFiles());
  }

  @Test
  void runningNodesWriteACatalogAgainThatEveryDiskHasLost() {
    compacted();
    byte[] intact = ServedCatalogs.of(master.node().kept()).encode();
    Hash name = HashChain.ofContent(intact);
    String path = KeptDirectory.path(name);
    for (SimNode node : run.cluster().nodes()) {
      node.harmDisk();
      node.disk().damage(path, 5, 1);
      assertThat(node.node().kept().directory().check(name, true)).isFalse();
    }
    for (SimNode node : run.cluster().nodes()) {
      run.await(node.id(), () -> Arrays.equals(node.disk().onMedium(path), intact));
    }
  }

  @Test
  void aLearnerMakesTheMastersRepairTheirCopies() {
    compacted();
    for (SimNode node : run.cluster().masters()) {
      node.harmDisk();
      node.disk().damage(KeptDirectory.path(firstFile()), 5, 1);
    }
    run.loseDisk(secondary);
    secondary.start();
    run.await("ready", () -> secondary.node().isReady());
    assertThat(read(secondary)).isEqualTo(old);
  }

  @Test
  void aFileThatIsLostEverywhereHoldsStepsAndSeatsUntilItIsGivenUp() {
    compacted();
    Hash lost = firstFile();
    assertThat(giveUp(lost)).isEqualTo(CompactionApi.GiveUpResult.Plain.NOT_LOST);
    assertThat(giveUp(HashChain.ofContent(new byte[1])))
        .isEqualTo(CompactionApi.GiveUpResult.Plain.UNKNOWN_FILE);
    for (SimNode node : run.cluster().nodes()) {
      node.kill();
      node.harmDisk();
      node.disk().remove(KeptDirectory.path(lost));
    }

    run.converge();
    run.awaitMaster(run.active());
    run.cluster().removeMember(secondary);
    churn(20);
    run.pass(Duration.ofSeconds(5));
    assertThat(progress().heldBy()).contains("no reachable node has kept/" + lost);
    assertThat(progress().steps()).isZero();
    assertThat(run.active().state().membership().newest().seats()).hasSize(2);

    assertThat(giveUp(lost)).isEqualTo(CompactionApi.GiveUpResult.Plain.DONE);
    run.awaitSeats(run.active(), 1);
    run.await("a step", () -> progress().steps() > 0);
    assertThatThrownBy(() -> read(run.active())).isInstanceOf(KeptFileException.class);
  }

  @Test
  void noFileIsGivenUpThatOnlyAnIncompleteSecondaryHas() {
    compacted();
    Hash lost = firstFile();
    Hash rare = master.node().kept().published().files().get(1).name();
    for (SimNode node : run.cluster().nodes()) {
      node.kill();
      node.harmDisk();
      node.disk().remove(KeptDirectory.path(lost));
    }
    run.converge();
    run.pass(Duration.ofSeconds(5));
    KeptDirectory ofMaster = run.active().node().kept().directory();
    run.active().disk().remove(KeptDirectory.path(rare));
    assertThat(ofMaster.check(rare, false)).isFalse();

    assertThat(giveUp(rare)).isEqualTo(CompactionApi.GiveUpResult.Plain.TRY_AGAIN);
    run.await("the fetched file", () -> ofMaster.has(rare));
    run.pass(Duration.ofSeconds(1));
    assertThat(giveUp(rare)).isEqualTo(CompactionApi.GiveUpResult.Plain.NOT_LOST);
    assertThat(giveUp(lost)).isEqualTo(CompactionApi.GiveUpResult.Plain.DONE);
  }

  @Test
  void anAbsentSecondaryHoldsTheStepsUntilItIsRemoved() {
    compacted();
    secondary.kill();
    long steps = progress().steps();
    churn(20);
    run.pass(Duration.ofSeconds(5));
    assertThat(progress().heldBy()).contains("secondary-0 is absent", "remove-secondary");
    assertThat(progress().steps()).isEqualTo(steps);
    assertThat(progress().deadBytes()).isGreaterThan(20 * 600);
    run.cluster().removeMember(secondary);
    run.await("a step", () -> progress().steps() > steps);
  }

  @Test
  void aPausedClusterTakesOnlyTheStepsOfATrim() {
    compacted();
    restartMasters(false);
    churn(20);
    run.pass(Duration.ofSeconds(15));
    assertThat(progress().state()).isEqualTo(CompactionApi.State.PAUSED);
    assertThat(progress().steps()).isZero();
    assertThat(progress().deadBytes()).isGreaterThan(progress().liveBytes());

    long boundary = run.active().node().compaction().boundary();
    MasterApi.TrimResult result =
        run.answer(then -> run.active().node().trim(run.active().committed(), then));
    assertThat(((MasterApi.TrimResult.Done) result).firstSequence())
        .isGreaterThan(boundary)
        .isEqualTo(run.active().node().log().firstSequence());
    assertThat(run.active().node().kept().published().files())
        .allMatch(file -> file.messages() == 0);
    assertThat(read(run.active())).isEqualTo(old);
  }

  @Test
  void theSwitchRescuesUnequalDisksAtTheReserve() {
    run.start();
    churn(60);
    run.converge();
    for (SimNode node : run.cluster().secondaries()) {
      node.disk()
          .setCapacity(
              Long.MAX_VALUE
                  - node.disk().usableBytes()
                  + 2 * 2048
                  + (node == secondary ? 100 : 200));
    }
    run.await("the reserve", () -> !master.node().cluster().readWrite());
    restartMasters(true);
    run.await("room", () -> secondary.disk().usableBytes() > 30_000);
    run.awaitMaster(run.active());
    churn(5);
    assertThat(read(secondary)).isEqualTo(old);
  }

  @Test
  void aTrimNamesTheAbsentSecondaryBeforeClientsGiveUpAndThenGoesOn() {
    compacted();
    secondary.kill();
    long before = master.node().compaction().boundary();
    long began = run.clock().nowNanos();
    MasterApi.TrimResult.Done held = trim(before);

    assertThat(Duration.ofNanos(run.clock().nowNanos() - began)).isLessThan(Duration.ofSeconds(8));
    assertThat(held.unfinished()).isTrue();
    assertThat(held.heldBy()).contains("continues the trim", "secondary-0 is absent");
    assertThat(trim(1).unfinished()).as("a trim without work").isFalse();

    secondary.start();
    run.await(
        "the trim", () -> master.node().kept().published().messagesFrom().sequence() == before);
    assertThat(trim(before).unfinished()).isFalse();
  }

  @Test
  void stoppedNodesRepairTheCatalogFromItsSecondCopy() {
    compacted();
    ServedCatalog intact = master.node().kept().published();
    damageEverywhere(KeptDirectory.path(intact.name()));
    run.converge();

    for (SimNode node : run.cluster().nodes()) {
      run.await(node.id(), () -> node.node().kept().published() != null && node.node().isReady());
      assertThat(read(node)).isEqualTo(old);
    }
  }

  @Test
  void oneConsentRebuildsACatalogOfWhichEveryCopyIsLost() {
    compacted();
    ServedCatalog intact = master.node().kept().published();
    Hash name = intact.name();
    assertThat(giveUp(name)).isEqualTo(CompactionApi.GiveUpResult.Plain.NOT_LOST);
    damageEverywhere(KeptDirectory.path(name), "kept/spare");
    run.converge();
    run.pass(Duration.ofSeconds(5));
    assertThat(progress().heldBy()).contains("give-up-file " + name + " --accept-data-loss");

    assertThat(giveUp(name)).isEqualTo(CompactionApi.GiveUpResult.Plain.DONE);
    run.pass(Duration.ofSeconds(3));
    for (SimNode node : run.cluster().nodes()) {
      assertThat(read(node)).isEqualTo(old);
    }
    ServedCatalog rebuilt = run.active().node().kept().published();
    assertThat(rebuilt.messagesFrom().sequence()).as("no trim").isEqualTo(rebuilt.start());
    churn(20);
    run.await("a step", () -> progress().steps() > 0);
    run.pass(Duration.ofSeconds(5));
    assertThat(trim(run.active().committed()).unfinished()).isFalse();
    assertThat(read(secondary)).isEqualTo(old);
  }

  @Test
  void aMasterWithoutFilesRebuildsNoCatalogThatWouldDeleteThoseOfOthers() {
    compacted();
    Hash name = master.node().kept().published().name();
    String file = KeptDirectory.path(firstFile());
    damageEverywhere(KeptDirectory.path(name), "kept/spare");
    for (SimNode node : run.cluster().masters()) {
      node.disk().paths().stream()
          .filter(path -> path.startsWith("kept/"))
          .toList()
          .forEach(node.disk()::remove);
    }
    run.converge();
    run.pass(Duration.ofSeconds(5));

    assertThat(giveUp(name)).isEqualTo(CompactionApi.GiveUpResult.Plain.TRY_AGAIN);
    run.pass(Duration.ofSeconds(1));
    assertThat(progress().heldBy()).contains("secondary-0 has kept/", "which the master lacks");
    assertThat(secondary.disk().exists(file)).isTrue();
  }

  @Test
  void aRebuildWaitsForAFileThatOnlyASecondaryOrAStandbyHas() {
    compacted();
    ServedCatalog intact = master.node().kept().published();
    Hash name = intact.name();
    damageEverywhere(KeptDirectory.path(name), "kept/spare");
    List<SimNode> nodes = run.cluster().nodes();
    List<SimNode> holders = List.of(standby, secondary);
    for (int i = 0; i < holders.size(); i++) {
      String path = KeptDirectory.path(intact.files().get(i).name());
      SimNode holder = holders.get(i);
      nodes.stream().filter(node -> node != holder).forEach(node -> node.disk().remove(path));
    }
    nodes.stream().filter(node -> node != standby).forEach(SimNode::start);
    run.awaitMaster(master);
    run.pass(Duration.ofSeconds(5));
    assertRebuildIsRefused(name, "no list of kept files has come from master-1;");
    standby.start();
    run.pass(Duration.ofSeconds(5));

    for (int i = 0; i < holders.size(); i++) {
      String path = KeptDirectory.path(intact.files().get(i).name());
      assertRebuildIsRefused(name, holders.get(i).id() + " has " + path);
      master.disk().put(path, holders.get(i).disk().content(path));
    }
    assertThat(giveUp(name)).isEqualTo(CompactionApi.GiveUpResult.Plain.DONE);
    run.pass(Duration.ofSeconds(15));
    nodes.forEach(node -> assertThat(read(node)).isEqualTo(old));
  }

  @Test
  void aStandbyThatHasMissedARebuildSetsAsideTheFileThatOnlyItHas() {
    compacted();
    ServedCatalog intact = master.node().kept().published();
    String path = KeptDirectory.path(intact.files().get(1).name());
    byte[] content = standby.disk().content(path);
    standby.kill();
    Hash name = intact.name();
    damageEverywhere(KeptDirectory.path(name), "kept/spare");
    for (SimNode node : run.cluster().nodes()) {
      if (node != standby) {
        node.disk().remove(path);
        node.disk().put("kept/masters", "master-1 departed".getBytes(UTF_8)); // after ten minutes
        node.start();
      }
    }
    run.kept().acceptLoss();
    run.awaitMaster(master);
    run.pass(Duration.ofSeconds(5));
    assertThat(giveUp(name)).isEqualTo(CompactionApi.GiveUpResult.Plain.DONE);
    run.pass(Duration.ofSeconds(1));
    write(new StreamWrite.Delete("old"));
    churn(20);
    run.await("a step", () -> progress().steps() > 1);

    standby.start();
    run.await("the file", () -> standby.disk().exists(path + ".set-aside"));
    assertThat(standby.disk().content(path + ".set-aside")).isEqualTo(content);
    run.pass(Duration.ofSeconds(10));
    List<String> aside = setAside(standby);
    assertThat(setAside(secondary)).isEmpty();

    standby.kill();
    standby.start();
    churn(20);
    var _ = run.<CompactionApi.EraseResult>answer(then -> master.node().erase(false, then));
    run.await("the obstacle", () -> String.valueOf(progress()).contains(path + ".set-aside"));
    assertThat(setAside(standby)).as("later steps delete as usual").isEqualTo(aside);
    aside.forEach(standby.disk()::remove);
    run.await("the erasure", () -> progress().erasure().erasedBefore() > 0);
  }

  private static List<String> setAside(SimNode node) {
    return node.disk().paths().stream().filter(path -> path.endsWith(".set-aside")).toList();
  }

  @Test
  void aRebuildWaitsForAnAbsentSecondaryUntilItReturnsEvenEmpty() {
    compacted();
    Hash name = loseCatalog();
    secondary.kill();
    run.pass(Duration.ofSeconds(10));
    assertThat(giveUp(name)).isInstanceOf(CompactionApi.GiveUpResult.SilentSeat.class);
    assertThat(progress().heldBy()).contains("secondary-0 does not answer", "empty directory");

    run.loseDisk(secondary);
    secondary.start();
    run.pass(Duration.ofSeconds(10));
    assertThat(giveUp(name)).isEqualTo(CompactionApi.GiveUpResult.Plain.DONE);
    run.pass(Duration.ofSeconds(5));
    assertThat(read(secondary)).isEqualTo(old);
  }

  @Test
  void aRebuiltCatalogKeepsTheTrimPoint() {
    compacted();
    assertThat(trim(run.active().committed()).unfinished()).isFalse();
    run.pass(Duration.ofSeconds(5));
    long trimPoint = master.node().kept().published().messagesFrom().sequence();
    assertThat(giveUp(loseCatalog())).isEqualTo(CompactionApi.GiveUpResult.Plain.DONE);
    run.pass(Duration.ofSeconds(3));

    ServedCatalog rebuilt = run.active().node().kept().published();
    assertThat(trimPoint).isGreaterThan(rebuilt.start());
    assertThat(rebuilt.messagesFrom().sequence()).isGreaterThanOrEqualTo(trimPoint);
    assertThat(read(secondary)).isEqualTo(old);
  }

  @Test
  void aRebuildTrimsNoStreamThatIsTrimmedWithTheLog() {
    run.cluster().masters().forEach(node -> node.setCompacts(true));
    run.start();
    write(new StreamWrite.Create("old", false, null, false, null, null, true));
    for (int i = 0; i < 30; i++) {
      appendToOld("append " + i);
      write(new StreamWrite.Create("brief", false, "x".repeat(600), false, null, null, false));
      write(new StreamWrite.Delete("brief"));
    }
    run.pass(Duration.ofSeconds(20));

    assertThat(giveUp(loseCatalog())).isEqualTo(CompactionApi.GiveUpResult.Plain.DONE);
    run.pass(Duration.ofSeconds(5));
    assertThat(read(secondary)).isEqualTo(old);
  }

  @Test
  void theReserveHasRoomToCopyAFrameOfManySegments() {
    compacted();
    run.cluster().nodes().forEach(node -> leaveFree(node, 60_000));
    secondary.kill(); // no step frees anything, so the disks reach the reserve
    appendToOld("y".repeat(20_000));
    for (int i = 0; master.node().cluster().readWrite(); i++) {
      var _ =
          send(
              new StreamWrite.Create(
                  "brief" + i, false, "x".repeat(600), false, null, null, false));
      var _ = send(new StreamWrite.Delete("brief" + i));
    }
    assertThat(master.disk().usableBytes()).isBetween(22_000L, 32_000L);

    run.converge();
    long end = master.committed();
    run.await("the steps", () -> master.node().log().firstSequence() > end - 20);
    run.pass(Duration.ofSeconds(1)); // the secondaries trim, and report their free space
    churn(5);
    assertThat(read(secondary)).isEqualTo(old);
  }

  @Test
  void aFrameThatNoStepCouldCopyIsRefusedAndTheAdviceForAFullDiskCoversTheLongestOne() {
    compacted();
    standby.kill(); // or the full master would hand over
    leaveFree(master, 40_000);
    run.pass(Duration.ofSeconds(1));
    assertThat(
            send(new StreamWrite.Append("old", false, "y".repeat(20_000), false, null, null, null)))
        .isInstanceOf(StreamOutcome.Failed.class);

    leaveFree(master, 1_000_000);
    run.pass(Duration.ofSeconds(1));
    secondary.kill();
    appendToOld("z".repeat(20_000));
    churn(30);
    leaveFree(master, 8_000);
    secondary.start();
    run.await("the advice", () -> String.valueOf(progress().heldBy()).contains("enlarge it by"));
    long advice = Long.parseLong(progress().heldBy().replaceAll(".* by (\\d+) bytes", "$1"));
    long steps = progress().steps();
    leaveFree(master, master.disk().usableBytes() + advice);

    run.await("a step", () -> progress().steps() > steps);
    assertThat(read(master)).isEqualTo(old);
  }

  private static void leaveFree(SimNode node, long bytes) {
    node.disk().setCapacity(Long.MAX_VALUE);
    node.disk().setCapacity(Long.MAX_VALUE - node.disk().usableBytes() + bytes);
  }

  private Hash loseCatalog() {
    Hash name = master.node().kept().published().name();
    damageEverywhere(KeptDirectory.path(name), "kept/spare");
    run.converge();
    run.pass(Duration.ofSeconds(5));
    return name;
  }

  private void assertRebuildIsRefused(Hash catalog, String why) {
    assertThat(giveUp(catalog)).isEqualTo(CompactionApi.GiveUpResult.Plain.TRY_AGAIN);
    run.pass(Duration.ofSeconds(1));
    assertThat(progress().heldBy()).contains(why);
  }

  private void damageEverywhere(String... paths) {
    for (SimNode node : run.cluster().nodes()) {
      node.kill();
      node.harmDisk();
      Arrays.stream(paths).forEach(path -> node.disk().damage(path, 5, 1));
    }
  }

  private MasterApi.TrimResult.Done trim(long before) {
    MasterApi.TrimResult result = run.answer(then -> run.active().node().trim(before, then));
    return (MasterApi.TrimResult.Done) result;
  }

  private void appendToOld(String text) {
    old.add(text);
    write(new StreamWrite.Append("old", false, text, false, null, null, null));
  }

  private void compacted() {
    run.cluster().masters().forEach(node -> node.setCompacts(true));
    run.start();
    churn(40);
    run.pass(Duration.ofSeconds(20));
    assertThat(master.node().kept().published().files()).hasSizeGreaterThan(2);
  }

  private void restartMasters(boolean compacts) {
    for (SimNode node : run.cluster().masters()) {
      node.kill();
      node.setCompacts(compacts);
    }
    run.converge();
    run.pass(Duration.ofSeconds(1));
  }

  /** Writes short-lived streams between messages and the appends of an old stream. */
  private void churn(int rounds) {
    write(new StreamWrite.Create("old", false, null, false, null, null, false));
    for (int i = 0; i < rounds; i++) {
      appendToOld("append " + old.size());
      run.commit(run.active(), "message " + old.size());
      write(new StreamWrite.Create("brief", false, "x".repeat(600), false, null, null, false));
      write(new StreamWrite.Delete("brief"));
    }
  }

  private void write(StreamWrite write) {
    assertThat(send(write)).isNotInstanceOf(StreamOutcome.Failed.class);
  }

  private StreamOutcome send(StreamWrite write) {
    return run.answer(
        then ->
            run.active()
                .node()
                .streams()
                .write(write.request(null), then, Runnable::run, () -> {}, Runnable::run));
  }

  private List<String> read(SimNode node) {
    StreamApi.Lookup lookup =
        run.answer(then -> node.node().streams().lookUp("old", run.active().committed(), then));
    try {
      return Links.page(
              lookup.row(),
              Offset.BEGINNING,
              1000,
              Links.PAGE_BYTES,
              node.node().wholeLog().lookup(Reach.LONG_OLD))
          .appends()
          .stream()
          .map(body -> new String(body, UTF_8))
          .toList();
    } catch (UnreadableStreamException e) {
      throw new AssertionError(e);
    }
  }

  private CompactionApi.GiveUpResult giveUp(Hash name) {
    return run.answer(then -> run.active().node().giveUpFile(name, then));
  }

  private Hash firstFile() {
    return run.active().node().kept().published().files().getFirst().name();
  }

  private CompactionApi.Progress progress() {
    return run.active().node().compaction().progress();
  }
}
