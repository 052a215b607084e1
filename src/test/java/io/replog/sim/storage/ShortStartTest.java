package io.replog.sim.storage;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import io.replog.core.AppendOutcome;
import io.replog.core.AppendRequest;
import io.replog.core.WriteConcern;
import io.replog.repair.RepairSettings;
import io.replog.sim.SimulatorMain;
import io.replog.sim.harness.NetworkConditions;
import io.replog.sim.harness.PlantedPortBug;
import io.replog.sim.harness.SimClock;
import io.replog.sim.harness.SimCluster;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.SimRepairs;
import io.replog.sim.harness.Trace;
import io.replog.sim.streams.StreamWrite;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Counts all bytes that a node reads from its start until it serves. */
class ShortStartTest {
  private static final int SEGMENT_BYTES = 64 << 10;

  /** Two for the scan, five for the streams, and three for the window of keys and all searches. */
  private static final int BOUND = 10 * SEGMENT_BYTES;

  private static final int HEADER_BYTES_PER_SEGMENT = 64 + 64 + 68;

  private final SimClock clock = new SimClock(Trace.off());
  private final SimCluster cluster =
      SimCluster.of(
          new SimCluster.Shape(2, 2, true, 8, NetworkConditions.FINE, 1_000_000, null),
          clock,
          1,
          PlantedPortBug.NONE);

  @Tag("slow")
  @Tag("simulated")
  @Test
  void aTenfoldLogAddsOnlyHeadersAfterAStopOrAKill() {
    SimulatorMain.quiet(Level.OFF);
    var pace = new RepairSettings.Pace(Duration.ofDays(1), 1);
    var settings = new RepairSettings(SEGMENT_BYTES, pace, pace, Duration.ZERO);
    for (SimNode node : cluster.nodes()) {
      node.setSegmentBytes(SEGMENT_BYTES);
      node.setRepairs(new SimRepairs(node, cluster, settings, new HashMap<>()));
    }
    cluster.start();
    await(this::allServe);
    var create = new StreamWrite.Create("s", false, "x", false, null, null, false).request(null);
    var _ =
        active().node().streams().write(create, _ -> {}, Runnable::run, () -> {}, Runnable::run);

    for (int segments : List.of(15, 150)) {
      append(segments);
      for (var end : List.<Consumer<SimNode>>of(SimNode::stop, SimNode::kill)) {
        append(3);
        cluster.nodes().forEach(end);
        assertThat(cluster.nodes()).noneMatch(SimNode::up);
        assertShortStarts();
      }
    }
  }

  private void assertShortStarts() {
    var before = new HashMap<SimNode, Long>();
    cluster.nodes().forEach(node -> before.put(node, node.disk().bytesRead()));
    cluster.start();
    await(this::allServe);
    for (SimNode node : cluster.nodes()) {
      int headers = HEADER_BYTES_PER_SEGMENT * node.node().log().view().sealed().size();
      assertThat(node.disk().bytesRead() - before.get(node))
          .as(node.id())
          .isLessThan(BOUND + headers);
    }
  }

  private void append(int segments) {
    List<byte[]> message = List.of(new byte[SEGMENT_BYTES / 17]);
    var request = new AppendRequest(message, new WriteConcern.All(), true, null, null, null);
    for (int i = 0; i < 16 * segments; i++) {
      AtomicReference<AppendOutcome> outcome = new AtomicReference<>();
      var _ = active().node().append(request, outcome::set);
      await(() -> outcome.get() != null);
      assertThat(outcome.get()).isInstanceOf(AppendOutcome.Appended.class);
    }
    clock.run(Duration.ofSeconds(2));
    await(this::allServe);
  }

  private boolean allServe() {
    SimNode master = active();
    return master != null
        && master.node().cluster().readWrite()
        && cluster.nodes().stream()
            .map(SimNode::node)
            .allMatch(
                node -> node.isReady() && node.streams().appliedSequence() == master.committed());
  }

  private SimNode active() {
    return cluster.masters().stream().filter(node -> node.activeEpoch() > 0).findAny().orElse(null);
  }

  private void await(BooleanSupplier condition) {
    assertThat(clock.until(Duration.ofMinutes(1), condition)).isTrue();
  }
}
