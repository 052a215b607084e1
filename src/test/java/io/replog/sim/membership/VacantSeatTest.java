package io.replog.sim.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.Records;
import io.replog.node.api.Faults;
import io.replog.sim.harness.Scenario;
import io.replog.sim.harness.SimNode;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** A vacant seat keeps no standby from taking over. */
class VacantSeatTest {
  private static final Duration LONG = Duration.ofSeconds(10);

  private final Scenario scenario = new Scenario(2, 2);
  private final SimNode founder = scenario.node("master-0");
  private final SimNode standby = scenario.node("master-1");
  private final SimNode late = scenario.node("secondary-1");

  @Test
  void aStandbyLeadsAndSeatsTheSecondaryThatHasMissedTheFounder() {
    startWithoutOneSecondary();
    founder.stop();
    late.start();

    scenario.awaitMaster(standby);
    scenario.awaitSeats(standby, 2);
    scenario.commit(standby, "two");
    scenario.converge();
    assertThat(scenario.log(late)).containsExactly("one", "two");
  }

  @Test
  void aStandbyLeadsWhileAReplacedDiskIsCopied() {
    scenario.start();
    scenario.commit(founder, "one");
    scenario.loseDisk(late);
    late.start();
    late.switchFaults(Faults.delayed(Duration.ofMinutes(5)));
    scenario.pass(LONG);
    assertThat(founder.state().membership().votes(late.state().store())).isFalse();
    founder.powerFailure();

    scenario.awaitMaster(standby);
    scenario.commit(standby, "two");
    assertThat(scenario.log(standby)).containsExactly("one", "two");
  }

  @Test
  void theNodeOfAVacantSeatDoesNotReplaceTheVoter() {
    startWithoutOneSecondary();
    founder.kill();
    scenario.node("secondary-0").kill();
    late.start();

    assertThat(scenario.becomes(LONG, () -> standby.activeEpoch() > 0)).isFalse();
  }

  @Test
  void aMasterReliesOnItsStandby() {
    startWithoutOneSecondary();
    assertThat(founder.node().cluster().lossForecast().ifLost(Set.of("master-0")).readOnly())
        .isFalse();

    founder.diskWaits().hang();
    var _ = scenario.appendLater(founder, "two", null);
    assertThat(scenario.becomes(LONG, () -> standby.activeEpoch() > 0)).isTrue();
  }

  @Test
  void aFullMasterHandsOver() {
    startWithoutOneSecondary();
    founder.switchFaults(Records.with(Faults.NONE, "diskFull", true));

    scenario.awaitMaster(standby);
    assertThat(scenario.log(standby)).containsExactly("one");
  }

  private void startWithoutOneSecondary() {
    scenario.cluster().nodes().stream().filter(node -> node != late).forEach(SimNode::start);
    scenario.awaitMaster(founder);
    scenario.commit(founder, "one");
    scenario.pass(Duration.ofSeconds(3));
  }
}
