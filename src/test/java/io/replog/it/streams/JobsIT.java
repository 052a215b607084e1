package io.replog.it.streams;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.replog.client.Claim.Result;
import io.replog.client.ClientException;
import io.replog.client.Pools;
import io.replog.client.ReplogClient;
import io.replog.client.Wait;
import io.replog.client.Worker;
import io.replog.it.harness.Jobs;
import io.replog.it.harness.LongLivedData;
import io.replog.it.harness.Processes;
import io.replog.it.harness.ReplogProcess;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Attempts, deferrals and parked jobs on real nodes, through the Java library and the commands. */
@Tag("slow")
@Timeout(600)
class JobsIT {
  private static final Duration DAY = Duration.ofDays(1);
  private static final Worker.Options PAUSES_AFTER_TWO =
      Worker.Options.DEFAULT.withPause(attempt -> attempt < 2 ? Duration.ZERO : DAY);

  @RegisterExtension final Processes processes = Processes.ofOneTest();

  private final Instant due = Instant.now().plus(DAY);

  @Test
  void jobsSurviveATakeoverARestartCompactionAnImportAndARestore() throws Exception {
    String archive = "file://" + processes.newDirectory("archive");
    TestCluster cluster =
        TestCluster.with(processes)
            .masters(2)
            .secondaries(1)
            .setting("REPLOG_COMPACTION_ENABLED", "true")
            .setting("REPLOG_ARCHIVE_URL", archive)
            .setting("REPLOG_ARCHIVE_INTERVAL", "200ms")
            .setting("REPLOG_DEDUPLICATION_WINDOW_BYTES", "1MiB")
            .setting("REPLOG_SEGMENT_SIZE", "1MiB")
            .make()
            .start();
    TestNode first = cluster.awaitActive();
    Jobs jobs = new Jobs(first);
    jobs.create("o/failing", "o/parked", "o/timer");
    jobs.work("o/failing", PAUSES_AFTER_TWO, 2, _ -> Result.FAILED);
    jobs.work("o/parked", PAUSES_AFTER_TWO.withMaxAttempts(2), 2, _ -> Result.FAILED);
    jobs.hold("o/timer", 1, Wait.until(due).orAppend());
    assertHeld(first);

    first.process().kill();
    assertHeld(cluster.awaitActive());

    cluster.nodes().forEach(node -> node.process().stop());
    TestNode master = cluster.start().awaitActive();
    assertHeld(master);

    new LongLivedData(master.api()).growAndCompact(master.api());
    Path export = Files.createDirectories(processes.newDirectory("export")).resolve("log");
    new Jobs(master).replog(0, "export --file " + export);
    for (TestNode node : cluster.nodes()) {
      node.process().kill();
      Files.deleteIfExists(node.data().resolve("streams")); // only the entries have the jobs now
    }
    master = cluster.start().awaitActive();
    assertHeld(master);
    cluster.nodes().forEach(node -> node.process().kill());

    TestCluster target = loneMaster();
    TestNode imported = target.master();
    imported.process().setVariable("REPLOG_STREAMS_ENABLED", "false");
    new Jobs(target.start().master()).replog(0, "import --renumber " + export);
    imported.process().stop();
    imported.process().setVariable("REPLOG_STREAMS_ENABLED", "true");
    target.start();
    assertHeld(imported);
    assertGoOn(imported);
    imported.process().kill();

    TestCluster restored = loneMaster();
    Processes.Finished restore =
        processes.run(
            "restore", archive, restored.master().data().toString(), "--accept-data-loss");
    assertThat(restore.exitCode()).as("%s", restore).isZero();
    assertHeld(restored.start().master());
    assertGoOn(restored.master());
  }

  @Test
  void theCommandsShowAndRepairMoreJobsThanAPageHas() throws Exception {
    TestNode master = loneMaster().start().master();
    Jobs jobs = new Jobs(master);
    jobs.create(IntStream.range(0, 120).mapToObj(i -> "o/p" + i).toArray(String[]::new));
    jobs.create("o/failing", "o/timer", "o/timer2", "o/program");
    jobs.hold("o/timer", 2, Wait.delay(DAY));
    jobs.work("o/failing", PAUSES_AFTER_TWO, 2, _ -> Result.FAILED);
    String work =
        "stream work o/program --reader r --max-attempts 1 --url " + master.url() + " -- false";
    ReplogProcess worker =
        processes.add("worker", ReplogProcess.SMALL, List.of(work.split(" ", -1)), Map.of());
    worker.start();
    await()
        .atMost(TestNode.TO_LOAD)
        .until(() -> jobs.held("o/program").contains("o/program:parked:1"));
    worker.stop();
    jobs.hold("o/", 120, Wait.park("no item"));

    assertThat(jobs.replog(0, "pool list")).containsPattern("r +o/ +1 +1 +0 +1 +2 +121 +0 ");
    assertThat(jobs.replog(0, "pool show o/ --reader r"))
        .contains("--state=parked o/", "2 deferred streams");
    assertThat(jobs.replog(0, "pool show o/ --reader r --state parked").lines())
        .filteredOn(line -> line.startsWith("o/p"))
        .hasSize(121);
    assertThat(jobs.replog(0, "pool show o/ --reader r --state parked --output json"))
        .hasLineCount(2);
    assertThat(jobs.replog(0, "status"))
        .contains("given up in 121 streams", "pool retry --reader=r o/");

    assertThat(jobs.replog(0, "pool retry o/ --reader r")).contains("in 122 streams");
    assertThat(jobs.held("o/"))
        .containsExactly("o/failing:failing:2", "o/timer:deferred:0", "o/timer2:deferred:0");
    assertThat(jobs.replog(0, "pool retry o/ --reader r")).contains("Changed nothing");
    assertThat(jobs.replog(0, "pool retry o/timer --reader r")).contains("in 1 stream");
    assertThat(jobs.held("o/timer")).containsExactly("o/timer2:deferred:0");

    assertThat(jobs.replog(0, "pool reset o/ --reader r --to beginning")).contains("Cleared");
    assertThat(jobs.held("o/")).isEmpty();
    jobs.replog(0, "stream delete o/p0");
    assertThat(jobs.replog(0, "status")).contains("has taken 1 append").doesNotContain("parked:");
  }

  private TestCluster loneMaster() {
    return TestCluster.with(processes).secondaries(0).registering().make();
  }

  private void assertHeld(TestNode master) throws ClientException {
    assertThat(new Jobs(master).held("o/"))
        .containsExactly("o/failing:failing:2", "o/timer:deferred:0", "o/parked:parked:2");
    master.api().post("/v1/claims/r?prefix=o/&wait=200", "").expect(204);
    try (var client = new ReplogClient(master.url())) {
      var timer = client.pools().show("r", "o/", Pools.State.DEFERRED, null).value().behind();
      assertThat(Instant.now().plus(timer.getFirst().retryIn()))
          .isBetween(due.minusSeconds(1), due.plusSeconds(10));
    }
  }

  private static void assertGoOn(TestNode master) throws ClientException {
    Jobs jobs = new Jobs(master);
    try (var client = new ReplogClient(master.url())) {
      assertThat(client.pools().retryAll("r", "o/")).isEqualTo(2);
    }
    jobs.create("o/timer"); // appends, and so wakes the job
    assertThat(jobs.finish("o/", 3))
        .containsExactlyInAnyOrder("o/failing:3", "o/parked:1", "o/timer:1");
    assertThat(jobs.held("o/")).isEmpty();
  }
}
