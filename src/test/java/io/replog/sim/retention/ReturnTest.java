package io.replog.sim.retention;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import io.replog.core.stream.StreamOutcome;
import io.replog.node.NodeProbe;
import io.replog.sim.SimulatorMain;
import io.replog.sim.harness.NetworkConditions;
import io.replog.sim.harness.PlantedPortBug;
import io.replog.sim.harness.Scenario;
import io.replog.sim.harness.SimCluster;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Trace;
import io.replog.sim.streams.StreamWrite;
import io.replog.storage.kept.KeptDirectory;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A node returns after a restart, or after the others have gone on without it. */
@Tag("slow")
@Tag("simulated")
class ReturnTest {
  private Scenario run;
  private SimNode master;
  private SimNode behind;

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLaterMasterMakesNoSecondaryRollBackCommittedEntries(boolean trimsInTheLaterEpoch) {
    create(1, 2, 3000L);
    run.start();
    run.commit(master, "committed, which the secondary never learns");
    run.await("the copy", () -> behind.mirror().last() == 1);
    behind.kill();
    if (trimsInTheLaterEpoch) {
      restartMaster();
    }
    trim();
    if (!trimsInTheLaterEpoch) {
      restartMaster();
    }

    behind.start();
    assertThat(behind.committed()).isZero();
    run.await("the restart", () -> behind.node().log().firstSequence() > 2);

    assertThat(behind.disk().paths()).noneMatch(path -> path.startsWith("rolled-back"));
  }

  @Test
  void entriesThatTheLaterMasterNeverHadAreRolledBack() {
    create(2, 3, 3000L);
    run.start();
    run.commit(master, "first");
    run.pass(Duration.ofSeconds(1));
    run.cluster().unreachable().addAll(List.of("master-1", "secondary-1", "secondary-2"));
    var _ = run.appendLater(master, "only on the secondary", null);
    run.await("the copy", () -> behind.mirror().last() == 2);
    behind.kill();
    master.kill();
    run.cluster().unreachable().clear();
    master = run.node("master-1");
    run.awaitMaster(master);
    assertThat(run.log(master)).containsExactly("first");
    trim();

    behind.start();
    run.await("the restart", () -> behind.node().log().firstSequence() > 2);

    assertThat(behind.disk().paths()).anyMatch(path -> path.startsWith("rolled-back"));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 30})
  void aRestartedMasterCommitsWhileItReplaysItsStreams(int appends) throws Exception {
    startCompacting();
    fill("old", appends);
    run.pass(Duration.ofSeconds(12));
    assertThat(run.kept().catalog() != null).isEqualTo(appends > 1);

    master.kill();
    master.disk().paths().stream()
        .filter(path -> path.startsWith("streams"))
        .forEach(master.disk()::remove);
    master.start();
    NodeProbe.stallReplay(master.node());
    run.awaitMaster(master);
    run.commit(master, "during the replay");

    assertThat(NodeProbe.appliedSequence(master.node())).isLessThan(master.committed() - 1);
  }

  @Test
  void aTightDiskMakesRoomForTheLogByDeletingReplacedFiles() {
    startCompacting();
    fill("stays", 10);
    fill("old", 90);
    run.pass(Duration.ofSeconds(12));
    List<String> had = behind.disk().paths();
    behind.kill();
    behind.disk().setCapacity(Long.MAX_VALUE);
    behind.disk().setCapacity(Long.MAX_VALUE - behind.disk().usableBytes());
    write(new StreamWrite.Delete("old"));
    fill("new", 20);
    run.pass(Duration.ofSeconds(20));
    master.setCompacts(false); // lets the log grow beyond the room that the old one frees
    restartMaster();
    fill("new", 30);
    String shared = KeptDirectory.path(run.kept().catalog().files().getFirst().name());
    assertThat(had).contains(shared);
    behind.disk().onOpen(_ -> assertThat(behind.disk().exists(shared)).isTrue());

    behind.start();

    run.await(
        "the return", () -> behind.committed() == master.committed() && behind.node().isReady());
  }

  private void create(int masters, int secondaries, Long retainedBytes) {
    SimulatorMain.quiet(Level.OFF);
    var shape =
        new SimCluster.Shape(
            masters, secondaries, true, 1, NetworkConditions.FINE, 1_000_000, retainedBytes);

    run =
        new Scenario(
            shape.withAbsentAfter(Duration.ofSeconds(2)), 7, PlantedPortBug.NONE, Trace.off());
    master = run.node("master-0");
    behind = run.node("secondary-0");
  }

  private void startCompacting() {
    create(1, 2, null);
    master.setCompacts(true);
    run.start();
  }

  private void restartMaster() {
    master.kill();
    master.start();
    run.awaitMaster(master);
    run.pass(Duration.ofSeconds(1));
  }

  private void trim() {
    for (int i = 0; i < 10; i++) {
      run.commit(master, i + "x".repeat(1000));
    }
    run.await("the trim", () -> master.node().log().firstSequence() > 3);
  }

  /** Appends to a stream, and writes as much that is dead. */
  private void fill(String name, int appends) {
    write(new StreamWrite.Create(name, false, null, false, null, null, false));
    for (int i = 0; i < appends; i++) {
      write(new StreamWrite.Append(name, false, i + "x".repeat(400), false, null, null, null));
      write(new StreamWrite.Create("brief", false, "x".repeat(600), false, null, null, false));
      write(new StreamWrite.Delete("brief"));
    }
  }

  private void write(StreamWrite write) {
    StreamOutcome outcome =
        run.answer(
            then ->
                master
                    .node()
                    .streams()
                    .write(write.request(null), then, Runnable::run, () -> {}, Runnable::run));
    assertThat(outcome).isNotInstanceOf(StreamOutcome.Failed.class);
  }
}
