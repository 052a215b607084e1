package io.replog.it.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.it.harness.Append;
import io.replog.it.harness.Processes;
import io.replog.it.harness.ReleasedJar;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The founder stops before the second of two secondaries has ever run. */
@Tag("slow")
class VacantSeatIT {
  @RegisterExtension final Processes processes = Processes.ofOneTest();

  @Test
  void theStandbyLeads() {
    assertThatTheStandbyLeads(TestCluster.with(processes).masters(2).make());
  }

  @Test
  void theStandbyLeadsNodesOfTheLastRelease() {
    Path release = ReleasedJar.previous(processes).path();
    TestCluster cluster = TestCluster.with(processes).masters(2).make();
    List.of(cluster.master(), cluster.secondary(0), cluster.secondary(1))
        .forEach(node -> node.process().setJar(release));

    assertThatTheStandbyLeads(cluster);
  }

  private static void assertThatTheStandbyLeads(TestCluster cluster) {
    TestNode founder = cluster.master();
    TestNode standby = cluster.otherMaster(founder);
    List<TestNode> first = List.of(founder, standby, cluster.secondary(0));
    first.forEach(TestNode::start);
    first.forEach(TestNode::awaitReady);
    founder.api().append(Append.of("one").w("majority")).expect(201);

    assertThat(founder.process().stop()).isIn(0, 143);
    cluster.secondary(1).start();

    assertThat(cluster.awaitActive()).isEqualTo(standby);
    standby.api().append(Append.of("two").w("majority")).expect(201);
    founder.start();
    cluster.awaitWhole();
    cluster.assertEqualLogs();
    assertThat(founder.api().messages()).containsExactly("one", "two");
  }
}
