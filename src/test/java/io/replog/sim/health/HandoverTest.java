package io.replog.sim.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.Records;
import io.replog.core.AppendOutcome;
import io.replog.core.WriteConcern;
import io.replog.node.api.Faults;
import io.replog.node.api.LossForecast;
import io.replog.node.local.NodeConfig;
import io.replog.replication.PeerMessage;
import io.replog.sim.harness.PlantedPortBug;
import io.replog.sim.harness.Scenario;
import io.replog.sim.harness.SimCluster;
import io.replog.sim.harness.SimNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A sick master hands over to a standby that is better off, and only then. */
@Tag("slow")
@Tag("simulated")
class HandoverTest {
  private static final long SLOW_NANOS = 300_000_000;
  private static final Duration PAUSE = Duration.ofMillis(200);
  private static final Duration LONG = Duration.ofSeconds(30);
  private static final Faults FULL = Records.with(Faults.NONE, "diskFull", true);

  private boolean handsOverWhenSlow = true;
  private boolean losesInvitations;
  private Duration requestTimeout;
  private final Scenario scenario =
      new Scenario(
          2,
          2,
          7,
          new PlantedPortBug() {
            @Override
            public NodeConfig configured(NodeConfig config, long incarnation) {
              // the manual names the setting for the masters alone
              boolean handsOver = handsOverWhenSlow || config.id().startsWith("secondary");
              return Records.with(
                  config,
                  "detection",
                  Records.with(config.detection(), "handsOverWhenSlow", handsOver),
                  "replication",
                  requestTimeout == null
                      ? config.replication()
                      : Records.with(config.replication(), "requestTimeout", requestTimeout));
            }

            @Override
            public List<PeerMessage> intercept(
                SimCluster cluster, String from, String to, PeerMessage message) {
              return losesInvitations && message instanceof PeerMessage.StepDown
                  ? List.of()
                  : List.of(message);
            }
          });
  private final SimNode master = scenario.node("master-0");
  private final SimNode standby = scenario.node("master-1");
  private final SimNode secondary = scenario.node("secondary-1");

  @Test
  void aStalledMasterHandsOverAndRejoinsWhenItsDiskRecovers() {
    start();
    master.diskWaits().hang();
    var waiting = append(master, "all", new WriteConcern.Copies(3), true);

    scenario.awaitMaster(standby);
    scenario.pass(Duration.ofSeconds(2));
    assertThat(waiting.get()).isInstanceOf(AppendOutcome.Unknown.class);
    assertThat(conditionsAt(standby)).containsExactly("master-0 DISK_STALLED");
    assertThat(master.diskWaits().isStuck()).isFalse();
    assertThat(master.node().isReady()).isFalse();
    assertThat(standby.node().cluster().lossForecast().standbys()).isEmpty();

    master.diskWaits().recover();
    scenario.await("recovery", () -> conditionsAt(standby).isEmpty() && master.node().isReady());
    scenario.converge();
    assertThat(scenario.log(master)).containsExactly("all");
  }

  @Test
  void aHandoverKeepsTheAppendsThatOnlyTheMasterHad() {
    start();
    scenario
        .cluster()
        .secondaries()
        .forEach(node -> node.switchFaults(Faults.delayed(Duration.ofSeconds(3))));
    master.diskWaits().hang();
    List<String> acknowledged = new ArrayList<>();
    for (int i = 0; i < 100 && master.activeEpoch() > 0; i++) {
      var outcome = append(master, "m" + i, new WriteConcern.Copies(1), false);
      scenario.pass(PAUSE);
      if (outcome.get() instanceof AppendOutcome.Appended) {
        acknowledged.add("m" + i);
      }
    }

    assertThat(master.activeEpoch()).isZero();
    scenario.awaitMaster(standby);
    assertThat(scenario.log(standby)).hasSizeGreaterThan(20).isEqualTo(acknowledged);
  }

  @Test
  void aMasterGoesOnIfNobodyTakesOverAndTriesAgainLater() {
    start();
    losesInvitations = true;
    master.diskWaits().hang();
    scenario.commit(master, "one");
    scenario.await("the handover", () -> !master.node().cluster().readWrite());
    assertThat(master.node().cluster().readOnlyDetail()).contains("DISK_STALLED", "master-1");
    assertThat(master.node().isReady()).isTrue();

    scenario.awaitMaster(master);
    scenario.commit(master, "two");
    losesInvitations = false;
    scenario.awaitMaster(standby);
    assertThat(scenario.log(standby)).containsExactly("one", "two");
  }

  @Test
  void eachHandoverForSlownessDoublesTheTimeBeforeTheNext() {
    start();
    scenario.keepAppending(Duration.ofSeconds(1));
    List<Long> seconds = new ArrayList<>();
    for (SimNode slow : List.of(master, standby, master)) {
      long began = scenario.clock().nowNanos();
      slow.diskWaits().slowDown(SLOW_NANOS);
      assertThat(scenario.becomes(Duration.ofMinutes(3), () -> slow.activeEpoch() == 0)).isTrue();
      seconds.add((scenario.clock().nowNanos() - began) / 1_000_000_000);
      slow.diskWaits().recover();
      scenario.awaitMaster(slow == master ? standby : master);
    }
    assertThat(seconds.get(0)).isLessThan(10);
    assertThat(seconds.get(1)).isBetween(59L, 65L);
    assertThat(seconds.get(2)).isBetween(119L, 125L);
  }

  @Test
  void theSettingEndsOnlyTheHandoversForSlowness() {
    handsOverWhenSlow = false;
    start();
    master.diskWaits().slowDown(SLOW_NANOS);
    assertThatTheEpochStays();
    assertThat(conditionsAt(master)).containsExactly("master-0 DISK_SLOW");

    master.diskWaits().hang();
    scenario.awaitMaster(standby);
  }

  @Test
  void disksThatAreSlowAndRecoverTogetherCauseNoHandover() {
    start();
    scenario.cluster().nodes().forEach(node -> node.diskWaits().slowDown(3 * SLOW_NANOS));
    assertThatTheEpochStays();
    assertThat(conditionsAt(master)).hasSize(4);
    assertThat(standby.node().isReady()).isTrue();

    scenario.cluster().nodes().forEach(node -> node.diskWaits().recover());
    assertThatTheEpochStays();
    assertThat(conditionsAt(master)).isEmpty();
  }

  @Test
  void aMasterKeepsItsRoleIfNoTakeoverCouldFinish() {
    start();
    secondary.diskWaits().hang();
    master.diskWaits().slowDown(SLOW_NANOS);
    assertThatTheEpochStays();
    assertThat(conditionsAt(master))
        .containsExactly("master-0 DISK_SLOW", "secondary-1 DISK_STALLED");
    LossForecast forecast = master.node().cluster().lossForecast();
    assertThat(forecast.ifLost(Set.of("secondary-0")).readOnly()).isTrue();
    assertThat(forecast.ifLost(Set.of("secondary-1")).readOnly()).isFalse();
    assertThat(master.node().cluster().quorum().available()).isEqualTo(2);
  }

  @Test
  void aSlowMasterKeepsItsRoleWhileANeededSecondaryIsFarBehind() {
    start();
    secondary.switchFaults(Faults.delayed(Duration.ofMinutes(1)));
    master.diskWaits().slowDown(SLOW_NANOS);
    assertThatTheEpochStays();
  }

  @Test
  void aFullMasterKeepsItsRoleBesideAFullStandby() {
    start();
    standby.switchFaults(FULL);
    master.switchFaults(FULL);
    assertThatTheEpochStays();
    assertThat(standby.node().isReady()).isTrue();
  }

  @Test
  void theForecastDoesNotCountOnTheStalledDiskOfTheOnlyMaster() {
    start();
    standby.kill();
    master.diskWaits().hang();
    scenario.commit(master, "one");
    scenario.pass(LONG);

    assertThat(master.node().isReady()).isTrue();
    LossForecast forecast = master.node().cluster().lossForecast();
    assertThat(forecast.ifLost(Set.of()).readOnly()).isFalse();
    assertThat(forecast.ifLost(Set.of("secondary-0")))
        .isEqualTo(new LossForecast.Loss(List.of("secondary-0"), 0, 0, 0, true));
    assertThat(forecast.ifLost(Set.of("secondary-0", "secondary-1")).confirmed()).isOne();
  }

  @Test
  void aStarvedMasterHandsOverButNotAfterOnePause() {
    start();
    starve(List.of(master), 1);
    assertThatTheEpochStays();

    starve(List.of(master), 20);
    assertThat(standby.activeEpoch()).isPositive();
    assertThat(conditionsAt(standby)).containsExactly("master-0 SLOW");
  }

  @Test
  void starvedSecondariesMakeNoMasterSlow() {
    start();
    scenario.keepAppending(PAUSE);
    starve(scenario.cluster().secondaries(), 40);
    assertThat(master.activeEpoch()).isOne();
    assertThat(conditionsAt(master)).isEmpty();
  }

  @Test
  void withTheSettingOffASilentMasterKeepsTheTimeForItsSaves() {
    handsOverWhenSlow = false;
    start();
    master.diskWaits().slowDown(2_000_000_000);
    scenario.commit(master, "one");
    scenario.pass(Duration.ofSeconds(3));

    master.pause();

    assertThat(scenario.becomes(Duration.ofSeconds(15), () -> standby.activeEpoch() > 0)).isFalse();
    scenario.awaitMaster(standby);
  }

  @Test
  void aStalledMasterHandsOverAlthoughTheElectionTimeoutExceedsTheDrain() {
    requestTimeout = Duration.ofMillis(260);
    start();
    master.diskWaits().hang();

    var _ = append(master, "all", new WriteConcern.Copies(3), true);

    assertThat(scenario.becomes(Duration.ofSeconds(9), () -> standby.activeEpoch() > 0)).isTrue();
  }

  @Test
  void longFsyncsWithQuickOnesBetweenCauseAHandover() {
    start();
    scenario.keepAppending(Duration.ofMillis(100));

    for (int i = 0; i < 3; i++) {
      master.diskWaits().slowDown(4_000_000_000L);
      scenario.pass(PAUSE);
      master.diskWaits().recover();
      scenario.pass(Duration.ofMillis(4800));
    }

    assertThat(standby.activeEpoch()).isPositive();
    assertThat(conditionsAt(standby)).containsExactly("master-0 DISK_SLOW");
    scenario.pass(Duration.ofSeconds(4));
    assertThat(conditionsAt(standby)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"secondary-1, false", "secondary-1, true", "master-1, false", "master-1, true"})
  void aConditionEndsWithItsProcess(String id, boolean losesPower) {
    start();
    SimNode sick = scenario.node(id);
    sick.diskWaits().slowDown(6_000_000_000L);
    scenario.commit(master, "one");
    scenario.pass(Duration.ofSeconds(8));
    assertThat(conditionsAt(master)).containsExactly(id + " DISK_STALLED");

    if (losesPower) {
      sick.powerFailure();
    } else {
      sick.kill();
    }
    sick.diskWaits().recover();
    scenario.pass(Duration.ofSeconds(1));
    sick.start();
    scenario.pass(Duration.ofSeconds(1));

    assertThat(conditionsAt(master)).isEmpty();
  }

  @Test
  void aPauseOfAllMachinesIsNoCondition() {
    start();
    scenario.cluster().nodes().forEach(node -> node.slowSyncs(20_000_000));
    var _ = scenario.appendLater(master, "one", null);
    scenario.pass(Duration.ofMillis(10));

    scenario.cluster().nodes().forEach(SimNode::pause);
    scenario.pass(LONG);
    scenario.cluster().nodes().forEach(SimNode::resume);

    assertThat(
            scenario.becomes(
                LONG,
                () ->
                    scenario.cluster().nodes().stream()
                        .anyMatch(node -> !conditionsAt(node).isEmpty())))
        .isFalse();
  }

  private void start() {
    scenario.start();
    scenario.pass(Duration.ofSeconds(3));
  }

  private void starve(List<SimNode> nodes, int times) {
    for (int i = 0; i < times; i++) {
      nodes.forEach(SimNode::pause);
      scenario.pass(Duration.ofMillis(450));
      nodes.forEach(SimNode::resume);
      scenario.pass(Duration.ofMillis(50));
    }
  }

  private void assertThatTheEpochStays() {
    scenario.keepAppending(PAUSE);
    assertThat(scenario.becomes(LONG, () -> master.activeEpoch() != 1)).isFalse();
    scenario.stopAppending();
  }

  private AtomicReference<AppendOutcome> append(
      SimNode at, String message, WriteConcern concern, boolean isDurable) {
    return scenario.appendLater(at, List.of(message), null, concern, isDurable);
  }

  private static List<String> conditionsAt(SimNode node) {
    return node.node().cluster().conditions().stream()
        .map(one -> one.node() + " " + one.condition())
        .toList();
  }
}
