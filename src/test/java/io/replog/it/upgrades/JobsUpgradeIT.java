package io.replog.it.upgrades;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.replog.client.Claim.Result;
import io.replog.client.Wait;
import io.replog.client.Worker;
import io.replog.it.harness.Answer;
import io.replog.it.harness.Jobs;
import io.replog.it.harness.LongLivedData;
import io.replog.it.harness.NodeApi;
import io.replog.it.harness.Processes;
import io.replog.it.harness.ReleasedJar;
import io.replog.it.harness.ReplogProcess;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Jobs that wait, beside nodes of 0.12.0, and through a rollback and a second upgrade. */
@Tag("slow")
@Timeout(600)
class JobsUpgradeIT {
  private static final Duration DAY = Duration.ofDays(1);
  private static final Worker.Options LONG_PAUSE = Worker.Options.DEFAULT.withPause(_ -> DAY);

  @RegisterExtension final Processes processes = Processes.ofOneTest();

  private final List<String> streams = new ArrayList<>();
  private final Map<String, String> positions = new HashMap<>();
  private TestCluster cluster;

  @Test
  void waitsAreRefusedBesideAnOldNodeAndHarmNoStreamInARollback() throws Exception {
    Path old = ReleasedJar.of("0.12.0", processes).path();
    cluster = TestCluster.with(processes).masters(2).secondaries(1).make().start();
    for (TestNode node : List.of(cluster.secondary(0), standby())) {
      restart(node, old);
      assertRefusedBeside(node);
      restart(node, ReplogProcess.jar());
    }

    create("o/done", "o/parked", "o/ran", "o/timer");
    await().atMost(TestNode.TO_START).until(this::defersAProbe);
    jobs().hold("o/parked", 1, Wait.park("no item"));
    jobs().hold("o/", 3, Wait.delay(DAY));
    assertThat(jobs().held("o/")).hasSize(4);

    restartAll(old);
    assertThat(jobs().replog(0, "pool show o/ --reader r")).containsPattern("r +o/ +4 +4 ");
    assertThat(jobs().finish("o/done", 1)).containsExactly("o/done:1");
    positions.put("o/done", master().get("/v1/readers/r/o/done").expect(200).body().strip());
    assertThat(positions.get("o/done")).startsWith("0000000000000001-");
    assertWorkersAndCommandsWorkAtTheOldMaster();

    // the log still has the waits, and only a stored position has ended one
    restartAll(ReplogProcess.jar());
    assertThat(jobs().held("o/"))
        .containsExactly("o/ran:deferred:0", "o/timer:deferred:0", "o/parked:parked:1");
  }

  private void assertRefusedBeside(TestNode old) throws Exception {
    String name = "beside/" + old.id();
    create(name);
    // a secondary reports its standbys' versions with a delay
    await().atMost(TestNode.TO_START).until(() -> !defersAProbe());
    String lease = claim(name);
    for (String action : List.of("\"defer\",\"delayMs\":1000", "\"park\"")) {
      assertThat(act(name, lease, action).expect(422).body()).contains(old.id(), "wait-refused");
    }
    act(name, lease, "\"fail\",\"pauseMs\":0").expect(204);
    assertThat(jobs().hold(name, 1, Wait.delay(DAY)))
        .satisfiesExactly(
            page -> assertThat(page).isEqualTo(name + ":2"),
            warning -> assertThat(warning).contains("not deferred", old.id()));
    assertThat(jobs().held(name)).containsExactly(name + ":failing:2");
    assertWhole();
  }

  private void assertWorkersAndCommandsWorkAtTheOldMaster() throws Exception {
    Jobs jobs = jobs();
    assertThat(jobs.work("o/ran", LONG_PAUSE.withMaxAttempts(1), 1, _ -> Result.FAILED))
        .containsExactly("o/ran:1");
    assertThat(jobs.replog(0, "pool retry o/ --reader r")).contains("in 1 stream");
    assertThat(jobs.work("o/ran", LONG_PAUSE, 1, _ -> Result.FAILED)).containsExactly("o/ran:2");
    assertThat(jobs.replog(0, "pool retry o/ran --reader r")).contains("in 1 stream");
    assertThat(jobs.hold("o/ran", 1, Wait.delay(DAY)).getLast()).contains("not deferred");
    assertThat(jobs.replog(1, "pool show o/ --reader r --state parked")).contains("0.12.0");
    assertThat(jobs.replog(0, "status")).contains("Work is stuck");
    jobs.replog(0, "pool reset o/timer --reader r --to beginning");
  }

  private boolean defersAProbe() throws Exception {
    String name = "probe/" + streams.size() + "/job";
    create(name);
    return act(name, claim("probe/"), "\"defer\",\"delayMs\":86400000").status() == 204;
  }

  private String claim(String prefix) {
    return master()
        .post("/v1/claims/r?lease=3600000&prefix=" + prefix, "")
        .expect(200)
        .json()
        .text("lease");
  }

  private Answer act(String name, String lease, String action) {
    return master()
        .post("/v1/leases/r/" + name, "{\"lease\":\"%s\",\"action\":%s}".formatted(lease, action));
  }

  private void create(String... names) throws Exception {
    jobs().create(names);
    streams.addAll(List.of(names));
  }

  private void restartAll(Path jar) {
    for (TestNode node : List.of(cluster.secondary(0), standby(), cluster.awaitActive())) {
      restart(node, jar);
    }
  }

  private void restart(TestNode node, Path jar) {
    node.process().stop();
    node.process().setJar(jar);
    node.start();
    cluster.awaitWhole();
    assertWhole();
  }

  private void assertWhole() {
    cluster.assertEqualLogs();
    for (TestNode node : cluster.nodes()) {
      for (String name : streams) {
        assertThat(
                LongLivedData.read(node.api(), "/v1/stream/" + name + "?offset=-1")
                    .expect(200)
                    .body())
            .isEqualTo(name);
        assertThat(
                LongLivedData.read(node.api(), "/v1/readers/r/" + name).expect(200).body().strip())
            .matches(positions.getOrDefault(name, "-1|0+-0+"));
      }
    }
  }

  private TestNode standby() {
    return cluster.otherMaster(cluster.awaitActive());
  }

  private NodeApi master() {
    return cluster.awaitActive().api();
  }

  private Jobs jobs() {
    return new Jobs(cluster.awaitActive());
  }
}
