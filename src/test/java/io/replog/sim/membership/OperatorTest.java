package io.replog.sim.membership;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import io.replog.core.Seat;
import io.replog.node.api.ClusterView;
import io.replog.sim.SimulatorMain;
import io.replog.sim.harness.ManagedCluster;
import io.replog.sim.harness.PlantedPortBug;
import io.replog.sim.harness.SimNode;
import io.replog.sim.seeds.Profile;
import io.replog.sim.seeds.Simulation;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What zero secondaries mean, what the operator is told, and the recovery of a secondary. */
@Tag("slow")
@Tag("simulated")
class OperatorTest {
  private static final Duration A_WHILE = Duration.ofSeconds(10);
  private static final ManagedCluster.Pods EPHEMERAL = new ManagedCluster.Pods(true, null);

  @BeforeAll
  static void quiet() {
    SimulatorMain.quiet(Level.OFF);
  }

  @AfterAll
  static void loud() {
    SimulatorMain.quiet(Level.INFO);
  }

  @ParameterizedTest
  @FieldSource("io.replog.sim.seeds.Profile#OPERATORS")
  void routineCommandsLoseNothing(Profile profile) {
    for (long seed = 1; seed <= 10; seed++) {
      assertThat(Simulation.run(seed, profile, PlantedPortBug.NONE).violation())
          .as("seed %d", seed)
          .isNull();
    }
  }

  @Test
  void anEphemeralMasterKeepsTheSeatsAndSaysHowToGoOn() {
    ManagedCluster cluster = ManagedCluster.founded(EPHEMERAL, 3);
    cluster.commit("before");

    cluster.scale(0);
    cluster.run(Duration.ofSeconds(1));
    assertThat(cluster.node("secondary-0").up()).as("stops at once").isFalse();
    cluster.run(A_WHILE);

    String remedy =
        "secondary-0, secondary-1, secondary-2; scale the workload from 0 to 3 replicas";
    assertThat(view(cluster).readOnlyReason()).isEqualTo(ClusterView.ReadOnlyReason.NO_QUORUM);
    assertThat(view(cluster).readOnlyDetail()).contains(remedy + "; at least 2 of");
    assertThat(view(cluster).discovery().warning()).isNull();
    assertThat(cluster.append("refused").toString()).contains("NoQuorum", remedy);

    replaceMaster(cluster);
    assertThat(view(cluster).readOnlyDetail()).endsWith(remedy);
    assertThat(cluster.append("refused").toString()).contains("NotActive", remedy);

    cluster.scale(1);
    cluster.run(A_WHILE);
    assertThat(view(cluster).readOnlyDetail())
        .contains(
            ": secondary-1, secondary-2; scale the workload from 1 to 3 replicas; at least 1");

    cluster.scale(3);
    cluster.awaitVoting(3);
    assertThat(cluster.node("master-0").committed()).isEqualTo(1);
  }

  @Test
  void aMasterWithAClaimGoesOnAloneUnlessTheOperatorPauses() {
    ManagedCluster cluster = ManagedCluster.founded(new ManagedCluster.Pods(false, null), 2);
    cluster.orchestrator().isPaused = true;
    cluster.scale(0);
    cluster.run(A_WHILE);
    assertThat(seats(cluster)).containsExactly("secondary-0", "secondary-1");

    cluster.orchestrator().isPaused = false;
    cluster.scale(2);
    cluster.awaitVoting(2);
    cluster.scale(0);
    cluster.awaitVoting(0);
    cluster.commit("alone");
    assertThat(view(cluster).discovery().warning()).isNull();
  }

  @Test
  void anEphemeralMasterWhoseSecondariesLoseTheirDisksGoesOnAloneAndWarns() {
    ManagedCluster cluster = withoutSeats();

    assertThat(view(cluster).discovery().warning()).contains("master-0 has the only copy");
    assertThat(cluster.orchestrator().records().record().seats()).isEmpty();
  }

  @Test
  void anEphemeralMasterKeepsItsLastSeatUntilAnotherNodeHasOne() {
    ManagedCluster cluster = withoutSeats();
    cluster.orchestrator().replicas = 2;
    cluster.start("secondary-1");
    assertThat(cluster.until(A_WHILE, () -> cluster.voting().size() == 1)).isTrue();

    cluster.orchestrator().replicas = 1;
    cluster.run(A_WHILE);
    assertThat(seats(cluster)).containsExactly("secondary-1");

    cluster.start("secondary-0");
    cluster.run(A_WHILE);
    assertThat(seats(cluster)).containsExactly("secondary-0");
  }

  @Test
  void aFounderRepeatsARefusedWriteOfTheRecordOnceASecond() {
    ManagedCluster cluster = new ManagedCluster(7, 1, 2, EPHEMERAL);
    cluster.records().refuseWrites(true);
    cluster.startAll();
    cluster.run(Duration.ofSeconds(30));
    assertThat(cluster.records().writes()).isBetween(10, 31);

    cluster.records().refuseWrites(false);
    cluster.awaitVoting(2);
  }

  @Test
  void aFormedClusterRepeatsARefusedWriteOfTheRecordEveryTenSeconds() {
    ManagedCluster cluster = ManagedCluster.founded(EPHEMERAL, 3);
    cluster.run(A_WHILE);
    int before = cluster.records().writes();
    cluster.records().refuseWrites(true);
    cluster.scale(2);
    cluster.run(Duration.ofSeconds(60));
    assertThat(cluster.records().writes() - before).isBetween(2, 7);

    cluster.records().refuseWrites(false);
    cluster.run(Duration.ofSeconds(11));
    assertThat(cluster.records().record().seats())
        .contains("secondary-1")
        .doesNotContain("secondary-2");
  }

  @Test
  void aMasterWithoutARecordBeginsNoLogDuringAPause() {
    ManagedCluster cluster = new ManagedCluster(7, 1, 0, EPHEMERAL);
    cluster.orchestrator().isPaused = true;
    cluster.startAll();
    cluster.run(A_WHILE);

    assertThat(view(cluster).clusterId()).isNull();
    assertThat(view(cluster).readOnlyDetail()).contains("waits for the end of the pause");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aClusterWithoutSeatsContinuesFromARecoveredSecondary(boolean othersStartFirst) {
    ManagedCluster cluster = withoutSeats();
    replaceMaster(cluster);
    cluster.scale(3);
    cluster.run(A_WHILE);
    assertThat(view(cluster).readOnlyDetail()).contains("run 'replog recover' on the newest copy");

    SimNode newest = cluster.node("secondary-2");
    cluster.node("master-0").kill();
    cluster.node("master-0").loseDisk();
    cluster.recoverAsSecondary(newest);
    cluster.start("master-0");
    cluster.run(othersStartFirst ? A_WHILE : Duration.ZERO);
    newest.start();

    cluster.awaitVoting(3);
    assertThat(cluster.active().committed()).isEqualTo(1);
    cluster.commit("after");
    replaceMaster(cluster);
    cluster.commit("after the next master");
  }

  private static ManagedCluster withoutSeats() {
    ManagedCluster cluster = ManagedCluster.founded(EPHEMERAL, 3);
    cluster.commit("on all");
    cluster.orchestrator().keepsDisks = false;
    cluster.scale(0);
    cluster.awaitVoting(0);
    cluster.run(A_WHILE);
    cluster.commit("alone");
    return cluster;
  }

  private static void replaceMaster(ManagedCluster cluster) {
    cluster.node("master-0").kill();
    cluster.node("master-0").loseDisk();
    cluster.start("master-0");
    cluster.run(A_WHILE);
  }

  private static ClusterView view(ManagedCluster cluster) {
    return cluster.node("master-0").node().cluster();
  }

  private static List<String> seats(ManagedCluster cluster) {
    return view(cluster).membership().newest().seats().stream().map(Seat::node).toList();
  }
}
