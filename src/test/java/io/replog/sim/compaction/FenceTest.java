package io.replog.sim.compaction;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import io.replog.Records;
import io.replog.config.CompactionMode;
import io.replog.core.stream.Caps;
import io.replog.core.stream.CatalogEntry;
import io.replog.core.stream.Offset;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamRequest;
import io.replog.node.NodeProbe;
import io.replog.node.api.CompactionApi.EraseResult;
import io.replog.sim.SimulatorMain;
import io.replog.sim.harness.Scenario;
import io.replog.sim.harness.SimNode;
import io.replog.sim.streams.StreamWrite;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Without a setting, compaction begins with the first stream. */
class FenceTest {
  private final Scenario run = new Scenario(2, 2);
  private final SimNode master = run.node("master-0");

  @BeforeEach
  void useTheDefault() {
    SimulatorMain.quiet(Level.OFF);
    run.cluster().nodes().forEach(node -> node.setCompaction(CompactionMode.WITH_STREAMS));
  }

  @Test
  void aLogOfMessagesStaysAsItIs() {
    run.start();
    assertThat(
            write(new StreamRequest("none", new StreamRequest.Cut(Offset.BEGINNING), null, null)))
        .isNotInstanceOf(StreamOutcome.Cut.class);
    for (int i = 0; i < 150; i++) {
      run.commit(master, i + "x".repeat(600));
    }
    run.pass(Duration.ofSeconds(30));

    assertThat(master.committed()).isEqualTo(150);
    assertThat(master.node().log().firstSequence()).isOne();
    assertThat(master.node().compaction()).isNull();
    assertThat(run.cluster().nodes()).noneMatch(node -> node.state().usesKeptFiles());
  }

  @Test
  void streamsThatLiveOnlyForAMomentAreFreed() {
    run.start();
    churn();
    assertThat(run.cluster().nodes()).allMatch(node -> node.state().usesKeptFiles());
    long first = master.node().log().firstSequence();
    assertThat(first).isGreaterThan(1);

    master.kill();
    run.awaitMaster(run.node("master-1"));
    run.pass(Duration.ofSeconds(2));
    assertThat(run.active().node().compaction().progress().state()).hasToString("ON");
  }

  @Test
  void aFirstStreamThatIsDeletedAtOnceBeginsCompaction() {
    run.start();
    write(new StreamWrite.Create("brief", false, "x", false, null, null, false).request(null));
    write(new StreamWrite.Delete("brief").request(null));
    run.pass(Duration.ofSeconds(15));

    assertThat(run.cluster().nodes()).allMatch(node -> node.state().usesKeptFiles());
  }

  @Test
  void aStartWithoutASavedCatalogEntryReplaysOnlyIfTheLogMayHaveOne() {
    SimNode node = run.node("secondary-0");
    run.start();
    write(capped());
    run.pass(Duration.ofSeconds(2));
    assertThat(node.state().usesKeptFiles()).isTrue();
    assertThat(NodeProbe.savedCatalogEntry(node.node())).isNull();
    long applied = NodeProbe.appliedSequence(node.node());
    node.stop();
    node.start();
    assertThat(NodeProbe.appliedSequence(node.node())).isEqualTo(applied).isPositive();

    churn();
    CatalogEntry saved = NodeProbe.savedCatalogEntry(node.node());
    assertThat(saved).isNotNull();
    run.partition(node);
    node.stop();
    node.disk().spoilSector("kept/current", 0);
    node.start();
    assertThat(NodeProbe.appliedSequence(node.node())).isLessThan(saved.sequence());
    run.await("the entry", () -> saved.equals(NodeProbe.savedCatalogEntry(node.node())));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theFirstRequestMayHaveACap(boolean isSecondaryAbsent) {
    run.start();
    if (isSecondaryAbsent) {
      run.node("secondary-1").kill();
    }
    assertThat(write(capped())).isInstanceOf(StreamOutcome.Created.class);
  }

  @Test
  void anErasureBeginsCompaction() {
    run.start();
    EraseResult result = run.answer(then -> master.node().erase(false, then));
    assertThat(result).isInstanceOf(EraseResult.Sealed.class);
  }

  @Test
  void aFullSecondaryThatConnectsLateHoldsTheFence() {
    SimNode full = run.node("secondary-1");
    run.start();
    run.node("master-1").kill();
    master.kill();
    run.partition(full);
    TightDiskRun.leaveFree(full, 100);
    master.setCompacts(true);
    master.start();
    run.awaitMaster(master);
    run.pass(Duration.ofSeconds(1));
    run.heal();
    run.pass(Duration.ofSeconds(10));

    assertThat(master.state().usesKeptFiles()).isFalse();
    assertThat(master.node().compaction().progress().heldBy()).contains("disk of secondary-1");
  }

  @Test
  void theSettingHoldsTheFence() {
    master.setCompacts(false);
    run.start();
    churn();
    assertThat(write(capped()).toString()).contains("CompactionOff");
    assertThat(run.cluster().nodes()).noneMatch(node -> node.state().usesKeptFiles());
  }

  private void churn() {
    for (int i = 0; i < 30; i++) {
      write(
          new StreamWrite.Create("brief", false, "x".repeat(600), false, null, null, false)
              .request(null));
      write(new StreamWrite.Delete("brief").request(null));
    }
    run.pass(Duration.ofSeconds(15));
  }

  private static StreamRequest capped() {
    StreamRequest plain =
        new StreamWrite.Create("capped", false, null, false, null, null, false).request(null);
    return Records.with(
        plain,
        "action",
        Records.with((StreamRequest.Create) plain.action(), "caps", new Caps(1, 0, 0)));
  }

  private StreamOutcome write(StreamRequest request) {
    return run.answer(
        then ->
            master.node().streams().write(request, then, Runnable::run, () -> {}, Runnable::run));
  }
}
