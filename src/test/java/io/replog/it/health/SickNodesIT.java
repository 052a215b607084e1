package io.replog.it.health;

import static io.replog.it.health.Sickness.FOR_EVER_MS;
import static io.replog.it.health.Sickness.TO_HAND_OVER;
import static io.replog.it.health.Sickness.TO_HAPPEN;
import static io.replog.it.health.Sickness.assertKeepsRole;
import static io.replog.it.health.Sickness.assertLeads;
import static io.replog.it.health.Sickness.awaitCondition;
import static io.replog.it.health.Sickness.awaitRecovery;
import static io.replog.it.health.Sickness.awaitServing;
import static io.replog.it.health.Sickness.delayEntries;
import static io.replog.it.health.Sickness.delayFsyncs;
import static io.replog.it.health.Sickness.epoch;
import static io.replog.it.health.Sickness.fill;
import static io.replog.it.health.Sickness.heal;
import static io.replog.it.health.Sickness.healAll;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.atIndex;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.replog.it.harness.Answer;
import io.replog.it.harness.Append;
import io.replog.it.harness.Json;
import io.replog.it.harness.Processes;
import io.replog.it.harness.ReplogProcess;
import io.replog.it.harness.SmallDisks;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntConsumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Disks stall or fill up in a cluster of two masters and three secondaries. */
@Tag("slow")
class SickNodesIT {
  private static final String STREAM = "/v1/stream/orders";
  private static final int SEGMENT = 1 << 20;

  @RegisterExtension static final Processes processes = Processes.ofAllTests();
  private static final SmallDisks disks = new SmallDisks(processes);
  private static TestCluster cluster;

  private TestNode master;
  private TestNode standby;

  @BeforeAll
  static void start() throws IOException {
    cluster =
        TestCluster.with(processes)
            .masters(2)
            .secondaries(3)
            .faults()
            .jvm(ReplogProcess.TWO_PROCESSORS) // a node whose thread blocks then answers nothing
            .setting("REPLOG_SEGMENT_SIZE", Integer.toString(SEGMENT))
            .setting("REPLOG_HANDOVER_WHEN_SLOW", "false") // other tests may starve a master
            .make();
    for (TestNode node : cluster.masters()) {
      disks.mount(node, "32m");
    }
    cluster.start().api().put(STREAM, "[1]").expect(201);
  }

  @AfterAll
  static void unmount() {
    disks.unmount();
  }

  @BeforeEach
  void recover() {
    master = healAll(cluster);
    standby = cluster.otherMaster(master);
    cluster.nodes().forEach(node -> awaitRecovery(master, node));
  }

  @Test
  void aMasterWhoseFsyncHangsHandsOverAndRejoins() throws Exception {
    delayFsyncs(master, FOR_EVER_MS);

    CompletableFuture<Answer> waiting = master.api().appendLater(Append.of("waits").w("all"));

    awaitServing(standby, "all");
    waiting.get(TO_HAPPEN.toSeconds(), TimeUnit.SECONDS).expect(504);
    assertThat(standby.api().messages()).contains("waits");
    awaitCondition(standby, master, "DISK_STALLED");
    awaitLiveButNotReady(master);

    long epoch = epoch(standby);
    heal(master);
    master.awaitReady();
    awaitRecovery(standby, master);
    cluster.assertEqualLogs();
    assertLeads(standby, epoch);
  }

  /** The secondaries confirm the master for each read, and so hear from it without a pause. */
  @Test
  void aFullMasterHandsOverWhileClientsReadAStreamThere() {
    int printed = master.process().output().length();
    try (var readers =
        new RepeatedRequests(
            4, _ -> assertThat(master.api().get(STREAM).status()).isIn(200, 503))) {
      readers.awaitMore(20);

      fill(master);

      awaitServing(standby, "all");
    }
    assertThat(master.process().output().substring(printed))
        .as("the first invitation suffices; one of many would meet a gap between the reads")
        .containsOnlyOnce("handing over");
    awaitCondition(standby, master, "DISK_FULL");
    awaitLiveButNotReady(master);
  }

  @Test
  void aMasterAtItsReserveHandsOver() throws IOException {
    assumeTrue(disks.mounted().contains(master.data()), SmallDisks.NOT_PERMITTED);
    // the reserve has two segments, and a disk with less than one counts as full
    long surplus = master.data().toFile().getUsableSpace() - SEGMENT * 7L / 4;

    Path filler = Files.write(master.data().resolve("filler"), new byte[Math.toIntExact(surplus)]);

    try {
      awaitServing(standby, "all");
      standby.api().post(STREAM, "2").expect(204);
      awaitCondition(standby, master, "DISK_FULL");
    } finally {
      Files.delete(filler);
    }
    awaitRecovery(standby, master);
    cluster.assertEqualLogs();
  }

  @Test
  void aHandoverKeepsTheAppendsThatOnlyTheMasterHad() {
    cluster.secondaries().forEach(node -> delayEntries(node, 2000));
    Map<Long, String> acknowledged = new ConcurrentHashMap<>();
    IntConsumer append =
        number -> {
          String message = "alone-" + number;
          Answer answer = master.api().append(Append.of(message).w(1));
          assertThat(answer.status()).as("%s", answer).isIn(201, 503, 504, 507);
          if (answer.status() == 201) {
            assertThat(acknowledged.put(answer.sequence(), message)).as("%s", answer).isNull();
          }
          LockSupport.parkNanos(Duration.ofMillis(10).toNanos());
        };
    try (var writer = new RepeatedRequests(1, append)) {
      writer.awaitMore(20);
      assertThat(acknowledged).isNotEmpty();

      fill(master);

      awaitServing(standby, "1");
    }
    List<String> log =
        healAll(cluster).api().records().stream().map(entry -> entry.text("message")).toList();
    acknowledged.forEach(
        (sequence, message) -> assertThat(log).contains(message, atIndex(sequence.intValue() - 1)));
  }

  @Test
  void aStalledSecondaryCountsInNoForecastAndCausesNoHandover() throws Exception {
    long epoch = epoch(master);
    TestNode stalled = cluster.secondary(0);
    awaitForecast("secondary-1", false);
    delayFsyncs(stalled, FOR_EVER_MS);

    CompletableFuture<Answer> waiting = master.api().appendLater(Append.of("needs it").w("all"));

    awaitCondition(master, stalled, "DISK_STALLED");
    awaitCondition(stalled, stalled, "DISK_STALLED");
    awaitForecast("secondary-1", true);
    awaitForecast(stalled.id(), false);
    assertKeepsRole(master, epoch, "majority");
    Wait.until("it answers", TO_HAPPEN, () -> master.api().status(stalled.id()).equals("HEALTHY"));
    assertThat(waiting).isNotDone();

    heal(stalled);
    waiting.get(TO_HAPPEN.toSeconds(), TimeUnit.SECONDS).expect(201);
    awaitForecast("secondary-1", false);
  }

  @Test
  void aStalledStandbyIsNotReadyAndCountsInNoForecast() {
    awaitForecast(master.id(), false);
    delayFsyncs(standby, FOR_EVER_MS);

    master.api().append(Append.of("to copy").w("all")).expect(201);

    awaitCondition(master, standby, "DISK_STALLED");
    awaitLiveButNotReady(standby);
    awaitForecast(master.id(), true);

    heal(standby);
    standby.awaitReady();
    awaitForecast(master.id(), false);
  }

  @Test
  void aFullMasterKeepsItsRoleUntilTheStandbyHasSpace() throws InterruptedException {
    long epoch = epoch(master);
    fill(standby);
    awaitCondition(master, standby, "DISK_FULL");
    awaitLiveButNotReady(standby);

    fill(master);

    standby.awaitReady(); // it is no worse off than the master
    Thread.sleep(TO_HAND_OVER);
    master.api().append("refused").expectProblem(507, "disk-full");
    assertLeads(master, epoch);

    heal(standby);
    awaitServing(standby, "all");
  }

  @Test
  void aDiskWithoutInodesIsNamedSo() {
    assumeTrue(disks.mounted().contains(master.data()), SmallDisks.NOT_PERMITTED);
    Map<String, String> disk = Map.of("DISK", master.data().toString());
    String limit = "mount -o remount,nr_inodes=%s \"$DISK\"";
    try {
      Wait.until(
          "the disk has no free inodes",
          TO_HAPPEN,
          () ->
              processes
                      .shell(
                          disk,
                          limit.formatted("$(df --output=iused \"$DISK\" | tail -1 | tr -d ' ')"))
                      .exitCode()
                  == 0);
      String message = "x".repeat(SEGMENT / 4);
      Wait.until(
          "the log needs a new file",
          TO_HAPPEN,
          () -> master.api().append(message).status() == 507);
      awaitServing(standby, "all");
      awaitCondition(standby, master, "DISK_FULL");

      assertThat(processes.run("status", "--url", standby.url().toString()).out())
          .contains("but probably no free inodes", "Remedy: make room")
          .doesNotContain("enlarge the disk");
    } finally {
      assertThat(processes.shell(disk, limit.formatted("10000")).exitCode()).isZero();
    }
    awaitRecovery(standby, master);
  }

  private static void awaitLiveButNotReady(TestNode node) {
    Wait.until(node.id() + " is not ready", TO_HAPPEN, () -> !node.api().isReady());
    node.api().get("/health/liveness").expect(200);
  }

  private void awaitForecast(String without, boolean readOnly) {
    Wait.untilAsserted(
        "the forecast without " + without,
        TO_HAPPEN,
        () -> {
          Json forecast =
              master.api().get("/cluster/at-risk?without=" + without).expect(200).json();
          assertThat(forecast.bool("readOnly")).as("%s", forecast).isEqualTo(readOnly);
        });
  }
}
