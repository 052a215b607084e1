package io.replog.sim.retention;

import static io.replog.core.stream.StreamRequests.DELETE;
import static io.replog.core.stream.StreamRequests.put;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamRequest;
import io.replog.sim.SimulatorMain;
import io.replog.sim.harness.NetworkConditions;
import io.replog.sim.harness.PlantedPortBug;
import io.replog.sim.harness.Scenario;
import io.replog.sim.harness.SimCluster;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Trace;
import io.replog.storage.log.LogFiles;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A full node trims the anchor of a live stream before it has the entry that replaces it. */
class FullNodeTest {
  private Scenario scenario;

  static IntStream seeds() {
    return IntStream.of(0, 5, 6, 8, 11, 12, 14);
  }

  /** The bits of the seed choose the variant. */
  @Tag("slow")
  @Tag("simulated")
  @ParameterizedTest
  @MethodSource("seeds")
  void theStreamSurvivesAPowerFailureAndATakeoverAtThatMoment(int seed) throws IOException {
    SimulatorMain.quiet(Level.OFF);
    var shape = new SimCluster.Shape(2, 3, true, 2, NetworkConditions.FINE, 1_000_000, 4000L);
    scenario = new Scenario(shape, seed, PlantedPortBug.NONE, Trace.off());
    SimCluster cluster = scenario.cluster();
    SimNode full = ((seed & 1) == 0 ? cluster.secondaries() : cluster.masters()).getLast();

    scenario.start();
    write("stays", put(""));
    write("holds", put("a"));
    full.harmDisk();
    full.disk().setCapacity(Long.MAX_VALUE - full.disk().usableBytes() + 20_000);
    for (int i = 0; i < 100; i++) {
      scenario.commit(scenario.active(), i + "x".repeat(500));
      scenario.pass(Duration.ofMillis(100));
    }
    if ((seed & 4) != 0) {
      full.powerFailure();
      full.start();
    }
    if ((seed & 8) != 0) {
      scenario.active().kill();
      cluster.nodes().forEach(SimNode::start);
    }
    scenario.pass(Duration.ofSeconds(30));
    write("holds", DELETE);
    long end = scenario.active().committed();
    scenario.await("the full node trims", () -> full.node().log().firstSequence() > 1);
    assertThat(full.committed()).isLessThan(end);
    assertThat(full.disk().exists(LogFiles.INCOMPLETE)).isTrue();

    SimNode old = scenario.active();
    cluster.nodes().forEach(SimNode::powerFailure);
    cluster.nodes().stream().filter(node -> node != old).forEach(SimNode::start);
    scenario.pass(Duration.ofSeconds(30));
    scenario.converge();
    scenario.pass(Duration.ofSeconds(10));

    for (SimNode node : cluster.nodes()) {
      assertThat(node.node().streams().row("stays")).as(node.id()).isNotNull();
      assertThat(node.node().streams().row("holds")).as(node.id()).isNull();
      assertThat(node.disk().exists(LogFiles.INCOMPLETE)).as(node.id()).isFalse();
    }
    scenario.commit(scenario.active(), "appends go on");
  }

  private void write(String name, StreamRequest.Action action) {
    List<StreamOutcome> outcomes = new ArrayList<>();
    var request = new StreamRequest(name, action, null, null);
    scenario
        .active()
        .node()
        .streams()
        .write(request, outcomes::add, Runnable::run, () -> {}, Runnable::run);
    scenario.await("an answer", () -> !outcomes.isEmpty());
    assertThat(outcomes.getFirst()).isNotInstanceOf(StreamOutcome.Failed.class);
  }
}
