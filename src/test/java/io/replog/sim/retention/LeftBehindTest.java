package io.replog.sim.retention;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import io.replog.core.LogStart;
import io.replog.core.ReplicationState;
import io.replog.node.api.ClusterView;
import io.replog.replication.PeerMessage;
import io.replog.replication.PeerMessage.ReplicaStatus;
import io.replog.replication.PeerMessage.StatusResponse;
import io.replog.sim.SimulatorMain;
import io.replog.sim.harness.NetworkConditions;
import io.replog.sim.harness.PlantedPortBug;
import io.replog.sim.harness.Scenario;
import io.replog.sim.harness.SimCluster;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Trace;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What the master must not do to a secondary that it has left behind. */
@Tag("slow")
@Tag("simulated")
class LeftBehindTest {
  private boolean contradicts;
  private boolean beginsLater;
  private final Scenario run =
      new Scenario(
          new SimCluster.Shape(2, 2, true, 1, NetworkConditions.FINE, 1_000_000, 3000L)
              .withAbsentAfter(Duration.ofSeconds(2)),
          7,
          new PlantedPortBug() {
            @Override
            public List<PeerMessage> intercept(
                SimCluster cluster, String from, String to, PeerMessage message) {
              return List.of(
                  contradicts && from.equals("secondary-0") && message instanceof StatusResponse it
                      ? new StatusResponse(withOtherLastHash(it.status(), beginsLater))
                      : message);
            }
          },
          Trace.off());
  private final SimNode master = run.node("master-0");
  private final SimNode behind = run.node("secondary-0");

  @Test
  void aDivergedSecondaryKeepsItsLogAfterTheTrim() {
    start();
    behind.kill();
    contradicts = true;
    behind.start();
    run.await("the divergence", () -> stateOfBehind() == ReplicationState.DIVERGED);

    fillSegments();
    run.await("the trim", () -> master.node().log().firstSequence() > 2);
    contradicts = false; // the master can no longer compare the hash
    run.pass(Duration.ofSeconds(2));

    assertThat(stateOfBehind()).isEqualTo(ReplicationState.DIVERGED);
    assertThat(run.log(behind)).containsExactly("first");
  }

  /** As a former secondary does after `recover` on an older copy. */
  @Test
  void theForecastNamesNoEntriesThatOnlyADivergedSecondaryKnows() {
    run.cluster().masters().forEach(node -> node.setCompacts(true));
    start();
    fillSegments();
    run.await("the trim", () -> master.node().log().firstSequence() > 2);
    behind.kill();
    contradicts = true;
    beginsLater = true;
    behind.start();
    run.await("the divergence", () -> stateOfBehind() == ReplicationState.DIVERGED);

    ClusterView view = run.answer(master.node()::cluster);
    assertThat(view.lossForecast().kept().last()).isLessThanOrEqualTo(view.lastSequence());
  }

  private void start() {
    SimulatorMain.quiet(Level.OFF);
    run.start();
    run.commit(master, "first");
    run.pass(Duration.ofSeconds(1));
  }

  private void fillSegments() {
    for (int i = 0; i < 10; i++) {
      run.commit(master, i + "x".repeat(1000));
    }
  }

  private ReplicationState stateOfBehind() {
    return master.node().cluster().nodes().getFirst().state();
  }

  private static ReplicaStatus withOtherLastHash(ReplicaStatus status, boolean beginsLater) {
    return new ReplicaStatus(
        status.node(),
        status.store(),
        status.clusterId(),
        status.promisedEpoch(),
        status.promisedTo(),
        status.logEpoch(),
        status.logEpochStore(),
        beginsLater
            ? new LogStart(10_000, status.lastHash(), status.logEpoch(), 0)
            : status.start(),
        beginsLater ? 10_001 : status.lastSequence(),
        LogStart.ORIGIN.hashBefore(),
        status.durableSequence(),
        status.committedSequence(),
        status.committedHash(),
        status.membership(),
        status.activeNode(),
        status.activeUrl());
  }
}
