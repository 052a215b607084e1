package io.replog.sim.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.sim.harness.Scenario;
import io.replog.sim.harness.SimNode;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A takeover waits for slow disks that it needs, and for no slow seat that it can do without. */
@Tag("slow")
@Tag("simulated")
class SlowTakeoverTest {
  private final Scenario scenario = new Scenario(2, 3);
  private final SimNode master = scenario.node("master-0");
  private final SimNode standby = scenario.node("master-1");

  @Test
  void takeoversAreQuickAgainOnceTheDisksAre() {
    scenario.start();
    scenario.pass(Duration.ofSeconds(3));
    // the cluster is idle, so no node has measured its disk
    scenario.cluster().secondaries().forEach(node -> node.diskWaits().slowDown(1_000_000_000));
    master.kill();
    scenario.awaitMaster(standby);

    scenario.cluster().secondaries().forEach(node -> node.diskWaits().recover());
    master.start();
    for (int i = 0; i < 10; i++) {
      scenario.pass(Duration.ofSeconds(5));
      SimNode old = scenario.active();
      SimNode next = old == master ? standby : master;
      old.pause();
      assertThat(scenario.becomes(Duration.ofSeconds(2), () -> next.activeEpoch() > 0)).isTrue();
      old.resume();
    }
  }

  @Test
  void aCandidateLeavesASlowSourceForAnotherQuorum() {
    scenario.start();
    scenario.pass(Duration.ofSeconds(3));
    standby.kill();
    for (int i = 0; i < 200; i++) {
      scenario.commit(master, i + "x".repeat(400));
    }
    scenario.partition(scenario.node("secondary-1"), scenario.node("secondary-2"));
    var _ = scenario.appendLater(master, "only on the slow seat", null);
    scenario.pass(Duration.ofMillis(100));
    master.kill();
    scenario.node("secondary-2").kill();
    scenario.pass(Duration.ofSeconds(3));
    scenario.heal();
    scenario.cluster().network().slowDown("secondary-0", "master-1", 200_000);
    standby.start();
    scenario.await("the copy", () -> standby.mirror().last() > 0);
    scenario.node("secondary-2").start();

    assertThat(scenario.becomes(Duration.ofSeconds(10), () -> standby.activeEpoch() > 0)).isTrue();
    assertThat(scenario.log(standby)).hasSize(200);
  }
}
