package io.replog.it.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.it.harness.Append;
import io.replog.it.harness.FaultClients;
import io.replog.it.harness.HistoryCheck;
import io.replog.it.harness.Json;
import io.replog.it.harness.Processes;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import io.replog.storage.disk.DurableFiles;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Secondaries join and leave while clients append with a majority: from two secondaries to four by
 * registration, and back by {@code DELETE /secondaries/ID}, two at a time. Appends fail only with
 * statuses that allow a retry.
 */
@Tag("slow")
class MembershipIT {
  private static final Duration TO_CHANGE = Duration.ofSeconds(30);
  private static final int PROGRESS = 100;

  @RegisterExtension final Processes processes = Processes.ofOneTest();

  @Test
  void aMasterThatReturnsWithAnEmptyDirectoryAcknowledgesNoAppend() throws Exception {
    TestCluster cluster = TestCluster.with(processes).secondaries(1).registering().make().start();
    TestNode master = cluster.master();
    master.api().append(Append.of("first log").w("all")).expect(201);
    master.process().kill();
    DurableFiles.deleteTree(master.data());
    master.start();
    master.awaitListening();

    Json problem = master.api().append(Append.of("second log").w("all")).expect(503).json();
    assertThat(problem.text("detail")).contains("secondary-0", "--join", "--new-cluster");

    master.process().stop();
    master.process().setVariable("REPLOG_NEW_CLUSTER", "true");
    master.start();
    master.awaitReady();
    assertThat(master.api().append(Append.of("second log")).expect(201).sequence()).isOne();
  }

  @Test
  void secondariesJoinAndLeaveUnderLoad() throws Exception {
    TestCluster cluster = TestCluster.with(processes).secondaries(4).registering().make();
    List<TestNode> first = List.of(cluster.master(), cluster.secondary(0), cluster.secondary(1));
    List<TestNode> more = List.of(cluster.secondary(2), cluster.secondary(3));
    first.forEach(TestNode::start);
    first.forEach(TestNode::awaitLive);
    awaitVoting(cluster, "secondary-0", "secondary-1");
    try (FaultClients clients = FaultClients.ofMajority(cluster, 4, 3)) {
      awaitProgress(clients, "with two secondaries");

      more.forEach(TestNode::start);
      awaitVoting(cluster, "secondary-0", "secondary-1", "secondary-2", "secondary-3");
      awaitProgress(clients, "with four secondaries");
      assertThat(cluster.api().cluster().number("quorum", "majority")).isEqualTo(3);

      more.forEach(node -> cluster.api().delete("/secondaries/" + node.id()).expect(202));
      awaitVoting(cluster, "secondary-0", "secondary-1");
      awaitProgress(clients, "with two again");
      assertThat(cluster.api().cluster().number("quorum", "majority")).isEqualTo(2);
      more.forEach(node -> node.process().stop());
      awaitProgress(clients, "with two alone");
      // The removed secondaries do not count any more: one of the two remaining ones may fail.
      cluster.secondary(0).process().kill();
      awaitProgress(clients, "with one of the two remaining secondaries");

      cluster.secondary(0).start();
      awaitVoting(cluster, "secondary-0", "secondary-1");
      clients.finish();
      assertThat(Set.of("201", "202", "503")).containsAll(clients.statuses().keySet());
      List<Json> log = cluster.api().records();
      for (TestNode node : first) {
        Wait.until(
            node.id() + " has all",
            TO_CHANGE,
            () -> node.api().lastSequence() == log.getLast().number("sequence"));
        assertThat(node.api().records()).isEqualTo(log);
      }
      System.out.println(HistoryCheck.check(clients, log, directories(cluster)));
    }
    theMasterCrashesWhileSecondariesJoin(cluster, more);
  }

  /** The removed secondaries start with their old directories, and join as learners. */
  private static void theMasterCrashesWhileSecondariesJoin(TestCluster cluster, List<TestNode> more)
      throws Exception {
    TestNode master = cluster.master();
    try (FaultClients clients = FaultClients.ofMajority(cluster, 4, 4)) {
      awaitProgress(clients, "before they come");
      more.forEach(TestNode::start);
      Wait.until(
          "a change of the configuration is under way, or over",
          TO_CHANGE,
          () ->
              master.api().cluster().list("configuration", "seats").size() > 2
                  || master.api().cluster().at("configuration").has("proposed"));
      master.process().kill();
      master.start();
      awaitVoting(cluster, "secondary-0", "secondary-1", "secondary-2", "secondary-3");
      awaitProgress(clients, "with four secondaries, after the master's crash");
      clients.finish();
      cluster.assertEqualLogs();
      System.out.println(
          HistoryCheck.check(clients, cluster.api().records(), directories(cluster)));
    }
  }

  private static List<Path> directories(TestCluster cluster) {
    return cluster.nodes().stream().map(TestNode::data).toList();
  }

  private static void awaitVoting(TestCluster cluster, String... ids) {
    Wait.untilAsserted(
        "the seats are those of " + List.of(ids) + ", and each votes",
        TO_CHANGE,
        () -> {
          Json seen = cluster.api().cluster();
          assertThat(seen.text("mode")).as("%s", seen).isEqualTo("READ_WRITE");
          assertThat(seen.at("configuration").has("proposed")).as("%s", seen).isFalse();
          Set<String> seats =
              seen.list("configuration", "seats").stream()
                  .map(seat -> seat.text("node"))
                  .collect(Collectors.toSet());
          assertThat(seats).containsExactlyInAnyOrder(ids);
          assertThat(seen.list("nodes").stream().map(node -> node.text("node")))
              .containsExactlyInAnyOrder(ids);
          assertThat(seen.list("nodes")).allMatch(node -> node.bool("voting"));
        });
  }

  private static void awaitProgress(FaultClients clients, String when) {
    int before = clients.committed();
    Wait.until(
        PROGRESS + " appends are committed " + when,
        TO_CHANGE,
        () -> clients.committed() >= before + PROGRESS);
  }
}
