package io.replog.it.upgrades;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.it.harness.Append;
import io.replog.it.harness.Json;
import io.replog.it.harness.LongLivedData;
import io.replog.it.harness.NodeApi;
import io.replog.it.harness.Processes;
import io.replog.it.harness.ReleasedJar;
import io.replog.it.harness.ReplogProcess;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Takes a compacted cluster of the last release through an upgrade and back, under load. It has
 * kept files with idempotency keys, caps, cuts, a finished erasure and an archive. Each version
 * leads a mixed cluster, compacts and erases in it, and gives its kept files to an empty node of
 * the other version. A secondary of the release also returns behind the beginning of the log.
 */
@Tag("slow")
class CompactedUpgradeIT {
  private static final Pattern TRIMMED = Pattern.compile("log trimmed: firstSequence=(\\d+)");
  private static final Duration TO_ERASE = Duration.ofMinutes(2);

  @RegisterExtension final Processes processes = Processes.ofOneTest();

  private final Map<String, Long> sequencesOfKeys = new HashMap<>();
  private ReleasedJar release;
  private Path archive;
  private TestCluster cluster;
  private LongLivedData kept;
  private ForgottenData forgotten;
  @AutoClose private SteadyProducer load;
  private long erasure;

  @Test
  void keptAndErasedDataSurviveAnUpgradeAndARollback() throws Exception {
    release = ReleasedJar.previous(processes);
    archive = processes.newDirectory("archive");
    String archiveUrl = "file://" + archive;
    cluster =
        release.start(
            TestCluster.with(processes)
                .masters(2)
                .setting("REPLOG_COMPACTION_ENABLED", "true")
                .setting("REPLOG_ARCHIVE_URL", archiveUrl)
                .setting("REPLOG_ARCHIVE_INTERVAL", "200ms")
                .setting("REPLOG_RETENTION_ABSENT_AFTER", "2s")
                .setting("REPLOG_DEDUPLICATION_WINDOW_BYTES", "2MiB")
                .setting("REPLOG_SEGMENT_SIZE", "1MiB"));
    kept = new LongLivedData(master());
    kept.growAndCompact(master());
    forgotten = new ForgottenData(master());
    load = new SteadyProducer(cluster);
    forgetAndErase();

    for (Path version : List.of(ReplogProcess.jar(), release.path())) {
      TestNode leader = cluster.awaitActive();
      stop(version, cluster.otherMaster(leader), cluster.secondary(0));
      Processes.delete(cluster.secondary(0).data());
      start(cluster.otherMaster(leader), cluster.secondary(0));
      check();
      growAndCompact("all");
      forgetAndErase();

      stop(version, leader);
      cluster.awaitActive();
      start(leader);
      check();
      forgetAndErase();

      if (!version.equals(release.path())) {
        leaveReleasedSecondaryBehind();
      }
      stop(version, cluster.secondary(1));
      start(cluster.secondary(1));
      check();
      if (!version.equals(release.path())) {
        assertReleasedProgramsWork();
      }
    }

    load.close();
    cluster.nodes().forEach(node -> node.process().kill());
    assertThat(release.run("archive", "verify", archiveUrl)).contains("intact");
    assertRestores(archiveUrl);
  }

  /** The last node of the release misses its files, and then restores the majority by itself. */
  private void leaveReleasedSecondaryBehind() {
    TestNode released = cluster.secondary(1);
    TestNode leader = cluster.awaitActive();
    NodeApi master = leader.api();
    released.process().kill();
    long missed = master.lastSequence() + 1;
    growAndCompact("majority");
    Wait.until(
        "the master trims what the secondary has missed",
        TO_ERASE,
        () ->
            TRIMMED
                .matcher(leader.process().output())
                .results()
                .anyMatch(line -> Long.parseLong(line.group(1)) > missed));

    cluster.secondary(0).process().kill();
    released.start();
    Wait.until("appends go on", TO_ERASE, () -> LongLivedData.waste(master) == 201);

    assertThat(released.process().output()).contains("log restarted");
    assertThat(released.api().cluster().at("compaction").number("boundary")).isGreaterThan(missed);
    kept.awaitConfirmedReads(released.api());
    kept.assertServedBy(released.api());
    start(cluster.secondary(0));
  }

  /** Ordinary steps pass a key only once the new data has pushed it out of the window. */
  private void growAndCompact(String writeConcern) {
    sequencesOfKeys.clear();
    kept.growAndCompact(master(), writeConcern);
  }

  private static void stop(Path nextVersion, TestNode... nodes) {
    for (TestNode node : nodes) {
      node.process().stop();
      node.process().setJar(nextVersion);
    }
  }

  private void start(TestNode... nodes) {
    List.of(nodes).forEach(TestNode::start);
    cluster.awaitWhole();
  }

  private void check() {
    load.awaitProgress();
    sequencesOfKeys.forEach((key, sequence) -> assertThat(appendWith(key)).isEqualTo(sequence));
    for (TestNode node : cluster.nodes()) {
      load.assertServedBy(node.api());
      kept.assertServedBy(node.api());
      forgotten.assertServedBy(node.api());
      forgotten.assertErasedIn(node.data());
    }
    forgotten.assertErasedIn(archive);
    awaitErasure();
  }

  /**
   * Asks the standby, which may have another version than the master. The erasure moves a new
   * idempotency key into a kept file.
   */
  private void forgetAndErase() {
    sequencesOfKeys.computeIfAbsent("k" + erasure, this::appendWith);
    forgotten.advance(master());
    NodeApi standby = cluster.otherMaster(cluster.awaitActive()).api();
    erasure =
        standby.post("/erase", "{\"giveUpHistory\":true}").expect(202).json().number("sequence");
    assertThat(awaitErasure().strings("checked"))
        .containsExactlyInAnyOrderElementsOf(cluster.nodes().stream().map(TestNode::id).toList());
  }

  /** A new master rejects a key until it has read those of the kept files. */
  private long appendWith(String key) {
    Append append = Append.of("keyed").key(key);
    NodeApi master = master();
    Wait.until(
        "the master takes " + key, TestNode.TO_START, () -> master.append(append).status() == 201);
    return master.append(append).expect(201).sequence();
  }

  private Json awaitErasure() {
    NodeApi master = master();
    Wait.untilAsserted(
        "the erasure at entry " + erasure + " is complete",
        TO_ERASE,
        () -> {
          Json status = master.get("/erase").expect(200).json();
          assertThat(status.number("erasedBefore")).as("%s", status).isEqualTo(erasure);
        });
    return master.get("/erase").expect(200).json();
  }

  private void assertReleasedProgramsWork() throws Exception {
    TestNode standby = cluster.otherMaster(cluster.awaitActive());
    String url = "--url=" + standby.url();
    assertThat(release.call(ReleasedPoolClient.class, standby.url()))
        .isEqualTo(
            List.of(
                "capped [2,3,4]", "worked [3] after 2", "stored 3", "erased true", "kept true"));

    release.run("stream", "create", "jobs/1", "--type=application/json", "--max-appends=5", url);
    String before = append("jobs/1", "1");
    String end = append("jobs/1", "2");
    release.run("stream", "cut", "jobs/1", "--offset", before, url);
    ReplogProcess worker = release.begin("stream", "work", "jobs/", "--reader=r", url, "--", "cat");
    Wait.until(
        "the released worker stores its position",
        TestNode.TO_START,
        worker,
        () -> master().get("/v1/readers/r/jobs/1").body().strip().equals(end));
    worker.stop();
    assertThat(worker.output().lines()).contains("2").doesNotContain("1");

    assertThat(release.run("erase", "--give-up-history", "--wait=90s", url)).contains("Checked");
    erasure = master().get("/erase").expect(200).json().number("sequence");
    assertThat(release.run("status", url)).contains("Compaction: on", "Erased: ");
    Path export = Files.createDirectories(processes.newDirectory("export")).resolve("log");
    release.run("export", "--file", export.toString(), url);
    assertThat(export).content().contains("<cut 3>").doesNotContain("<cut 2>");
  }

  /** Both versions have written to the archive. */
  private void assertRestores(String archiveUrl) {
    TestNode restored = cluster.master();
    Processes.delete(restored.data());
    Processes.Finished restore =
        processes.run("restore", archiveUrl, restored.data().toString(), "--accept-data-loss");
    assertThat(restore.exitCode()).as("%s", restore).isZero();
    restored.process().setJar(ReplogProcess.jar());
    restored.start();
    restored.awaitReady();
    kept.assertServedBy(restored.api());
    forgotten.assertServedBy(restored.api());
  }

  private String append(String name, String json) {
    return master()
        .post("/v1/stream/" + name, json)
        .expect(204)
        .header("Stream-Next-Offset")
        .orElseThrow();
  }

  private NodeApi master() {
    return cluster.awaitActive().api();
  }
}
