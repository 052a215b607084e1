package io.replog.sim.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.NodeStatus;
import io.replog.node.NodeProbe;
import io.replog.node.replicator.PeerSession;
import io.replog.replication.PeerMessage.FreeSpace;
import io.replog.sim.harness.PlantedPortBug;
import io.replog.sim.harness.SimClock;
import io.replog.sim.harness.SimCluster;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Trace;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class FreeSpaceReportTest {
  private final SimClock clock = new SimClock(Trace.off());
  private final SimCluster cluster = SimCluster.ofThree(clock, 1, PlantedPortBug.NONE);
  private final SimNode master = cluster.masters().getFirst();
  private final SimNode current = cluster.secondaries().getFirst();

  @BeforeEach
  void start() {

    cluster.start();
    clock.run(Duration.ofSeconds(10));
  }

  @Test
  void theMasterKnowsTheRoomOfEachConnectedSecondary() {

    assertThat(session(current).freeSpace())
        .isEqualTo(
            new FreeSpace(
                current.directory().usableBytes(), 0, current.node().log().segmentBytes()));

    current.kill();
    clock.run(Duration.ofSeconds(15));
    assertThat(session(current).freeSpace()).isNull();
  }

  @Test
  void aReportDoesNotHideThatTheSecondaryHearsNothing() {
    cluster.network().cut(master.id(), current.id());
    clock.run(Duration.ofSeconds(15));
    assertThat(session(current).status()).isEqualTo(NodeStatus.UNHEALTHY);
  }

  private PeerSession session(SimNode secondary) {
    return NodeProbe.session(master.node(), secondary.id());
  }
}
