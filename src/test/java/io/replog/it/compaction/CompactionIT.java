package io.replog.it.compaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.replog.it.harness.LongLivedData;
import io.replog.it.harness.NodeApi;
import io.replog.it.harness.Processes;
import io.replog.it.harness.SmallDisks;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import io.replog.it.retention.ArchiveIT;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Takes one cluster from the last release through compaction and the loss of its disks. The archive
 * is on the server of {@code src/build/s3-server} if that runs, otherwise in a directory.
 */
@Tag("slow")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class CompactionIT {
  private static final String ENDPOINT = System.getenv("TEST_S3_ENDPOINT");
  private static final Duration TO_HAPPEN = Duration.ofMinutes(1);
  private static final String SWITCH = "REPLOG_COMPACTION_ENABLED";

  @RegisterExtension static final Processes processes = Processes.ofAllTests();
  private static final SmallDisks disks = new SmallDisks(processes);
  private static TestCluster cluster;
  private static LongLivedData data;

  @BeforeAll
  static void plan() {
    TestCluster.Plan plan = TestCluster.with(processes).masters(2);
    ArchiveIT.aws(ENDPOINT).forEach(plan::setting);
    cluster =
        plan.setting("REPLOG_SEGMENT_SIZE", "1MiB")
            .setting("REPLOG_ARCHIVE_INTERVAL", "200ms")
            .make();
  }

  @AfterAll
  static void unmount() {
    disks.unmount();
  }

  @Test
  @Order(1)
  void theSwitchRescuesAClusterAtItsReserve() throws IOException {
    for (TestNode master : cluster.masters()) {
      mount(master, "16000k");
    }
    mount(cluster.secondary(0), "15700k");
    cluster.nodes().forEach(node -> node.process().setVariable(SWITCH, "false"));
    cluster.start();
    data = new LongLivedData(master());
    NodeApi old = master();
    Wait.until("the disks are at their reserve", TO_HAPPEN, () -> LongLivedData.waste(old) == 507);

    switchOn(cluster.nodes());

    for (Path disk : disks.mounted()) {
      Wait.untilAsserted(
          "half of " + disk + " is free",
          TO_HAPPEN,
          () ->
              assertThat(disk.toFile().getUsableSpace())
                  .as("%s", cluster.active().api().cluster().at("compaction"))
                  .isGreaterThan(8_000_000));
    }
    cluster.awaitWhole();
    compactAndCheck(cluster.nodes());
  }

  @Test
  @Order(2)
  void theDataOutlivesEveryDiskInTurnAScaleDownAndARestore() throws IOException {
    startUnlessRescued();
    String archive =
        ENDPOINT == null
            ? processes.newDirectory("archive").toUri().toString()
            : "s3://replog/" + UUID.randomUUID();
    TestNode leader = cluster.awaitActive();
    TestNode standby = cluster.otherMaster(leader);
    for (TestNode node : List.of(cluster.secondary(0), cluster.secondary(1), standby, leader)) {
      loseDisk(node);
      cluster.awaitActive();
      node.start();
      cluster.awaitWhole();
      data.assertServedBy(node.api());
    }
    compactAndCheck(cluster.nodes());

    succeed("remove-secondary", "secondary-1", "--url", cluster.awaitActive().url().toString());
    Wait.untilAsserted("the seat is gone", TO_HAPPEN, () -> master().assertUpToDate(1));
    loseDisk(cluster.secondary(1));
    compactAndCheck(List.of(leader, standby, cluster.secondary(0)));

    cluster.nodes().forEach(node -> node.process().setVariable("REPLOG_ARCHIVE_URL", archive));
    cluster.masters().forEach(node -> node.process().kill());
    standby.start();
    compactAndCheck(List.of(standby));
    long last = master().lastSequence();
    Wait.untilAsserted(
        "the archive has the log",
        TO_HAPPEN,
        () ->
            assertThat(master().cluster().number("archive", "archivedSequence"))
                .isGreaterThanOrEqualTo(last));
    for (TestNode node : cluster.nodes()) {
      loseDisk(node);
    }
    succeed("restore", archive, cluster.master().data().toString(), "--accept-data-loss");
    List<TestNode> restored = List.of(cluster.master(), cluster.secondary(0));
    restored.forEach(TestNode::start);
    restored.forEach(TestNode::awaitReady);
    compactAndCheck(restored);
    assertThat(succeed("archive", "verify", archive)).contains("intact");
  }

  private static void startUnlessRescued() {
    if (data == null) {
      cluster.masters().forEach(node -> node.process().setVariable(SWITCH, "true"));
      cluster.start();
      data = new LongLivedData(master());
      compactAndCheck(cluster.nodes());
    }
  }

  private static void switchOn(List<TestNode> nodes) {
    for (TestNode node : nodes) {
      node.process().kill();
      node.process().setVariable(SWITCH, "true");
    }
    nodes.forEach(TestNode::start);
    nodes.forEach(TestNode::awaitLive);
  }

  private static void compactAndCheck(List<TestNode> nodes) {
    data.growAndCompact(master());
    nodes.forEach(node -> data.assertServedBy(node.api()));
  }

  private static NodeApi master() {
    return cluster.awaitActive().api();
  }

  private static void mount(TestNode node, String size) throws IOException {
    assumeTrue(disks.mount(node, size), SmallDisks.NOT_PERMITTED);
  }

  private static void loseDisk(TestNode node) throws IOException {
    node.process().kill();
    try (Stream<Path> files = Files.list(node.data())) {
      files.forEach(Processes::delete);
    }
  }

  private static String succeed(String... arguments) {
    Processes.Finished command = processes.run(ArchiveIT.aws(ENDPOINT), "", arguments);
    assertThat(command.exitCode()).as("%s", command).isZero();
    return command.out();
  }
}
