package io.replog.it.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.it.harness.Append;
import io.replog.it.harness.Json;
import io.replog.it.harness.Processes;
import io.replog.it.harness.ReleasedJar;
import io.replog.it.harness.SegmentFiles;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Segments that are damaged while the node runs. */
@Tag("slow")
@TestMethodOrder(OrderAnnotation.class)
class LogRepairIT {
  private static final Duration TO_REPAIR = Duration.ofSeconds(30);
  private static final int EARLY = 3000;
  private static final String TEXT = "x".repeat(2000);

  @RegisterExtension static final Processes ofClass = Processes.ofAllTests();
  private static TestCluster shared;

  @RegisterExtension final Processes processes = Processes.ofOneTest();

  @Test
  void aSecondaryFindsAndRepairsDamageThatNoReaderHits() throws IOException {
    TestCluster cluster = filled(plan(processes, true));
    TestNode secondary = cluster.secondary(0);
    long pid = secondary.process().pid();
    Path file = SegmentFiles.of(secondary).getFirst();
    byte[] before = Files.readAllBytes(file);

    SegmentFiles.flip(file, before.length / 2);

    Wait.until(
        "the damage is repaired",
        TO_REPAIR,
        secondary.process(),
        () -> secondary.process().output().contains("damage repaired"));
    assertThat(secondary.process().output())
        .contains("damage found file=" + file)
        .contains("offset=");
    assertThat(Files.readAllBytes(file)).isEqualTo(before);
    assertThat(secondary.process().pid()).isEqualTo(pid);
    cluster.awaitWhole();
    cluster.api().append(Append.of("goes on").w("all")).expect(201);
    cluster.assertEqualLogs();
    assertThat(meters(secondary))
        .contains("replog_damage_found_total 1.0")
        .contains("replog_damage_repaired_total 1.0")
        .containsPattern("replog_scrub_bytes_total [1-9]");
  }

  @Test
  @Order(1)
  void aReaderThatHitsDamageGetsFileAndOffsetAndTheMasterRepairsIt() throws IOException {
    TestCluster cluster = withoutScrubbing();
    TestNode master = cluster.master();
    Path file = SegmentFiles.of(master).getFirst();
    byte[] before = Files.readAllBytes(file);
    SegmentFiles.flip(file, EARLY);

    Json problem = master.api().poll("/messages?limit=10").expectProblem(503, "log-damaged");

    assertThat(problem.text("file")).isEqualTo(file.toString());
    assertThat(problem.number("offset")).isBetween(1L, (long) EARLY);
    Wait.until(
        "the same entries can be read",
        TO_REPAIR,
        master.process(),
        () -> master.api().poll("/messages?limit=10").status() == 200);
    assertThat(Files.readAllBytes(file)).isEqualTo(before);
    cluster.awaitWhole();
    cluster.api().append(Append.of("goes on").w("all")).expect(201);
    cluster.assertEqualLogs();
  }

  @Test
  @Order(3)
  void aMasterRepairsDamageThatItFindsWhileASecondaryCatchesUp() throws IOException {
    TestCluster cluster = withoutScrubbing();
    TestNode stopped = cluster.secondary(1);
    stopped.process().stop();
    Processes.delete(stopped.data());
    TestNode master = cluster.master();
    long pid = master.process().pid();
    Path file = SegmentFiles.of(master).getFirst();
    int earlier = master.process().output().length();
    SegmentFiles.flip(file, Files.size(file) / 2);

    stopped.start();

    Wait.until(
        "the damage is repaired",
        TO_REPAIR,
        master.process(),
        () -> master.process().output().substring(earlier).contains("damage repaired"));
    cluster.awaitWhole();
    assertThat(master.process().pid()).isEqualTo(pid);
    cluster.assertEqualLogs();
  }

  @Test
  @Order(2)
  void damageInTheOpenSegmentIsRepairedAtTheNextStart() throws IOException {
    TestCluster cluster = withoutScrubbing();
    TestNode secondary = cluster.secondary(0);
    Path file = SegmentFiles.last(secondary);
    SegmentFiles.flip(file, EARLY);
    long first = Long.parseLong(file.getFileName().toString().replace(".log", ""));

    secondary.api().poll("/messages?limit=10&from=" + first).expectProblem(503, "log-damaged");

    assertThat(secondary.process().awaitExit(TO_REPAIR)).isEqualTo(1);
    assertThat(secondary.process().output()).contains("the node stops: " + file + " is damaged at");
    secondary.start();
    cluster.awaitWhole();
    assertThat(secondary.process().output()).contains("damage repaired");
    assertThat(meters(secondary)).contains("replog_damage_found_total 1.0");
    cluster.assertEqualLogs();
  }

  @Test
  void aNodeWithoutOthersStopsWithFileAndOffset() throws IOException {
    TestCluster cluster = filled(plan(processes, true).registering().secondaries(0));
    TestNode master = cluster.master();
    Path file = SegmentFiles.of(master).getFirst();

    SegmentFiles.flip(file, EARLY);

    assertThat(master.process().awaitExit(TO_REPAIR)).isEqualTo(1);
    assertThat(master.process().output()).contains("the node stops: " + file + " is damaged at");
  }

  @Test
  void damageThatAStartSkipsIsRepairedAlsoByTheLastRelease() throws IOException {
    TestCluster cluster =
        TestCluster.with(processes)
            .setting("REPLOG_SEGMENT_SIZE", "1MiB")
            .setting("REPLOG_DEDUPLICATION_WINDOW_ENTRIES", "10")
            .make()
            .start();
    for (int i = 0; i < 150; i++) {
      cluster.api().append(Append.of(TEXT.repeat(250)).w("all")).expect(201);
    }
    TestNode master = cluster.master();
    Path file = SegmentFiles.of(master).get(1);
    byte[] intact = Files.readAllBytes(file);

    master.process().kill();
    SegmentFiles.flip(file, EARLY);
    master.start();
    Wait.until(
        "the check ends",
        TestNode.TO_LOAD,
        master.process(),
        () -> master.process().output().contains("checked the segments that the start skipped"));
    assertThat(master.process().output())
        .containsSubsequence("listening node=", "damage found file=" + file, "damage repaired");
    assertThat(file).hasBinaryContent(intact);
    cluster.awaitWhole();

    TestNode secondary = cluster.secondary(0);
    stopForSkippedDamage(secondary);
    assertRepairsAtItsStart(secondary, cluster);
    stopForSkippedDamage(secondary);
    secondary.process().setJar(ReleasedJar.previous(processes).path());
    assertRepairsAtItsStart(secondary, cluster);
  }

  private static void stopForSkippedDamage(TestNode node) {
    node.process().stop();
    SegmentFiles.flip(SegmentFiles.of(node).get(1), EARLY);
    node.process().setVariable("REPLOG_SCRUB_PAUSE", "300ms");
    node.process().setVariable("REPLOG_REPAIR_TIMEOUT", "0");
    node.process().start();
    assertThat(node.process().awaitExit(TestNode.TO_LOAD)).isEqualTo(1);
    assertThat(node.process().output()).containsSubsequence("listening node=", "the node stops");
    node.process().removeVariable("REPLOG_REPAIR_TIMEOUT");
  }

  private static void assertRepairsAtItsStart(TestNode node, TestCluster cluster) {
    node.start();
    cluster.awaitWhole();
    assertThat(node.process().output()).containsSubsequence("damage repaired", "listening node=");
    cluster.api().append(Append.of("goes on").w("all")).expect(201);
    assertThat(SegmentFiles.of(node).get(1))
        .hasSameBinaryContentAs(SegmentFiles.of(cluster.master()).get(1));
  }

  /** Returns the cluster that several tests share. Each of them leaves it repaired. */
  private static TestCluster withoutScrubbing() {
    if (shared == null) {
      shared = filled(plan(ofClass, false));
    }
    return shared;
  }

  private static TestCluster.Plan plan(Processes owner, boolean scrub) {
    return TestCluster.with(owner)
        .setting("REPLOG_SEGMENT_SIZE", "1MiB")
        .setting("REPLOG_REPAIR_TIMEOUT", "10s")
        .setting("REPLOG_SCRUB_RATE", scrub ? "64MiB" : "0")
        .setting("REPLOG_SCRUB_PAUSE", "300ms");
  }

  /** Starts a cluster whose nodes have at least two sealed segments and an open one. */
  private static TestCluster filled(TestCluster.Plan plan) {
    TestCluster cluster = plan.make().start();
    for (int batch = 0; batch < 25; batch++) {
      List<String> messages = IntStream.range(0, 50).mapToObj(i -> TEXT + i).toList();
      cluster.api().append(Append.batch(messages).w("all")).expect(201);
    }
    for (TestNode node : cluster.nodes()) {
      assertThat(SegmentFiles.of(node)).as(node.id()).hasSizeGreaterThan(2);
    }
    return cluster;
  }

  private static String meters(TestNode node) {
    return node.api().get("/prometheus").expect(200).body();
  }
}
