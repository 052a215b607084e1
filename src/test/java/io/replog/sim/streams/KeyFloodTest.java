package io.replog.sim.streams;

import static io.replog.core.stream.StreamRequests.produce;
import static io.replog.core.stream.StreamRequests.put;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamOutcome.Appended;
import io.replog.core.stream.StreamRequest;
import io.replog.core.stream.StreamRequest.Action;
import io.replog.core.stream.StreamRow;
import io.replog.sim.harness.PlantedPortBug;
import io.replog.sim.harness.Scenario;
import io.replog.sim.harness.SimNode;
import io.replog.sim.seeds.Profile;
import io.replog.sim.seeds.Simulation;
import java.time.Duration;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The recent appends to streams, across changes of the master. */
class KeyFloodTest {
  private static final Action FIRST = produce("p", 0, 0, "first");

  private final Scenario scenario = new Scenario(2, 2);
  private final SimNode founder = scenario.node("master-0");
  private final SimNode standby = scenario.node("master-1");

  @Tag("slow")
  @Tag("simulated")
  @Test
  void aRandomRunRepeatsTheAppendsOfForgottenProducers() {
    var outcome = Simulation.run(9, Profile.named("calm+streams"), PlantedPortBug.NONE);

    assertThat(outcome.violation()).isNull();
    assertThat(outcome.streams()).containsKey("forgotten repetition");
  }

  @Test
  void aMasterThatLeadsAgainStoresTheAppendThatItHasRolledBack() {
    start();
    scenario.partition(founder);
    send(founder, FIRST, _ -> {});
    scenario.awaitMaster(standby);
    scenario.commit(standby, "takes the sequence");
    scenario.converge();
    replace(standby, founder);

    assertThat(isStored(founder, FIRST)).isTrue();
  }

  @Test
  void aNewStandbyTakesTheAgeOfAnAppendFromItsTimestamp() {
    Action young = produce("young", 0, 0, "x");
    start();
    scenario.loseDisk(standby);
    write(founder, FIRST);
    scenario.pass(Duration.ofMinutes(3));
    write(founder, young);
    for (int key = 0; key < StreamRow.MAX_PRODUCERS; key++) {
      write(founder, produce("key-" + key, 0, 0, "x"));
    }
    scenario.pass(Duration.ofMinutes(1));
    scenario.commit(founder, "dates the log");
    scenario.converge();
    replace(founder, standby);

    assertThat(isStored(standby, young)).isFalse();
    assertThat(isStored(standby, FIRST)).isTrue();
  }

  private void start() {
    scenario.start();
    assertThat(write(founder, put(""))).isInstanceOf(StreamOutcome.Created.class);
    scenario.converge();
  }

  private void replace(SimNode active, SimNode next) {
    active.kill();
    scenario.awaitMaster(next);
    scenario.pass(Duration.ofSeconds(1));
  }

  private boolean isStored(SimNode master, Action append) {
    return !((Appended) write(master, append)).isDuplicate();
  }

  private StreamOutcome write(SimNode master, Action action) {
    return scenario.answer(onResult -> send(master, action, onResult));
  }

  private static void send(SimNode master, Action action, Consumer<StreamOutcome> onResult) {
    var request = new StreamRequest("s", action, null, null);
    var _ =
        master.node().streams().write(request, onResult, Runnable::run, () -> {}, Runnable::run);
  }
}
