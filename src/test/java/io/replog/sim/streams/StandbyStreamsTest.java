package io.replog.sim.streams;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.Records;
import io.replog.node.api.Faults;
import io.replog.sim.harness.Scenario;
import io.replog.sim.harness.SimNode;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** How soon a standby has a committed entry, in simulated time. */
class StandbyStreamsTest {
  private static final Duration SOON = Duration.ofMillis(100);

  private final Scenario scenario = new Scenario(2, 2);
  private final SimNode master = scenario.node("master-0");
  private final SimNode standby = scenario.node("master-1");
  private int messages;

  @Test
  void aStandbyFollowsCloselyBesideADelayedSecondary() {
    scenario.start();
    scenario.converge();
    var _ = standby.node().streams().followClosely();
    for (SimNode delayed : scenario.cluster().secondaries()) {
      delayed.switchFaults(Records.with(Faults.NONE, "delay", Duration.ofSeconds(1)));
      assertThat(entriesThatArriveSoon(20)).isGreaterThanOrEqualTo(17);
      delayed.switchFaults(Faults.NONE);
    }
  }

  /** The standby then tries a takeover every second, which ends its subscription. */
  @Test
  void aStandbyFollowsCloselyWhileASecondaryHearsNoMaster() {
    scenario.start();
    scenario.converge();
    var _ = standby.node().streams().followClosely();
    scenario.cluster().cut(master, scenario.node("secondary-1"));
    scenario.pass(Duration.ofSeconds(3));
    int soon = 0;
    for (int i = 0; i < 200; i++) {
      scenario.commit(master, "m" + i);
      soon += scenario.becomes(SOON, () -> standby.committed() == master.committed()) ? 1 : 0;
    }
    assertThat(soon).isGreaterThanOrEqualTo(190);
  }

  private int entriesThatArriveSoon(int entries) {
    int soon = 0;
    for (int i = 0; i < entries; i++) {
      scenario.commit(master, "m" + messages++);
      long sequence = master.committed();
      if (scenario.becomes(SOON, () -> standby.node().streams().appliedSequence() >= sequence)) {
        soon++;
      }
      scenario.converge();
    }
    return soon;
  }
}
