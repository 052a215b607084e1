package io.replog.it.upgrades;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.replog.client.Claim.Result;
import io.replog.client.ClientException;
import io.replog.client.Wait;
import io.replog.client.Worker;
import io.replog.it.harness.Jobs;
import io.replog.it.harness.LongLivedData;
import io.replog.it.harness.Processes;
import io.replog.it.harness.ReleasedJar;
import io.replog.it.harness.ReplogProcess;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Takes failing, deferred and parked jobs from the last release through an upgrade and back, under
 * load. Each version leads a mixed cluster, and ends waits that the other has begun.
 */
@Tag("slow")
@Timeout(600)
class JobsUpgradeIT {
  private static final Duration DAY = Duration.ofDays(1);
  private static final Worker.Options LONG_PAUSE = Worker.Options.DEFAULT.withPause(_ -> DAY);

  @RegisterExtension final Processes processes = Processes.ofOneTest();

  /** The jobs that fail or wait, as {@link Jobs#held} lists them. */
  private final List<String> held = new ArrayList<>();

  private final List<String> done = new ArrayList<>();
  private ReleasedJar release;
  private TestCluster cluster;
  @AutoClose private SteadyProducer load;

  @Test
  void attemptsAndWaitsSurviveAnUpgradeAndARollback() throws Exception {
    release = ReleasedJar.previous(processes);
    cluster = release.start(TestCluster.with(processes).masters(2).secondaries(1));
    load = new SteadyProducer(cluster);
    int round = 0;
    hold("o/lasting/");
    hold("o/" + round + "/");

    for (Path version : List.of(ReplogProcess.jar(), release.path())) {
      TestNode leader = cluster.awaitActive();
      replace(cluster.otherMaster(leader), version);
      replace(leader, version);
      retryAndFinish("o/" + round + "/");
      hold("o/" + ++round + "/");
      replace(cluster.secondary(0), version);
    }
  }

  private void hold(String prefix) throws ClientException {
    Jobs jobs = jobs();
    jobs.create(prefix + "failing", prefix + "parked", prefix + "timer");
    jobs.work(prefix + "failing", LONG_PAUSE, 1, _ -> Result.FAILED);
    jobs.hold(prefix + "parked", 1, Wait.park("no item"));
    jobs.hold(prefix + "timer", 1, Wait.delay(DAY));
    jobs.create(prefix + "crashed");
    String claim = "/v1/claims/r?lease=1000&prefix=" + prefix + "crashed";
    cluster.awaitActive().api().post(claim, "").expect(200);
    await()
        .atMost(TestNode.TO_LOAD)
        .until(() -> jobs.held(prefix).contains(prefix + "crashed:failing:1"));
    for (String job :
        List.of("crashed:failing:1", "failing:failing:1", "parked:parked:1", "timer:deferred:0")) {
      held.add(prefix + job);
    }
  }

  /** Only the failing and the crashed job keep their attempts. */
  private void retryAndFinish(String prefix) throws ClientException {
    String url = "--url=" + cluster.awaitActive().url();
    assertThat(release.run("pool", "retry", prefix, "--reader=r", url)).contains("in 2 streams");
    assertThat(jobs().replog(0, "pool retry " + prefix + "timer --reader r"))
        .contains("in 1 stream");
    assertThat(jobs().finish(prefix, 4))
        .containsExactlyInAnyOrder(
            prefix + "crashed:2", prefix + "failing:2", prefix + "parked:1", prefix + "timer:1");
    held.removeIf(job -> job.startsWith(prefix));
    done.addAll(List.of(prefix + "failing", prefix + "parked", prefix + "timer"));
  }

  private void replace(TestNode node, Path jar) throws ClientException {
    node.process().stop();
    node.process().setJar(jar);
    if (cluster.masters().contains(node)) {
      cluster.awaitActive(); // so that the node returns as the standby
    }
    node.start();
    cluster.awaitWhole();
    load.awaitProgress();

    assertThat(jobs().held("o/")).containsExactlyInAnyOrderElementsOf(held);
    for (TestNode one : cluster.nodes()) {
      load.assertServedBy(one.api());
      done.forEach(name -> assertThat(position(one, name)).startsWith("0000000000000001-"));
      held.forEach(job -> assertThat(position(one, job.split(":", 2)[0])).matches("-1|0+-0+"));
    }
  }

  private static String position(TestNode node, String name) {
    return LongLivedData.read(node.api(), "/v1/readers/r/" + name).expect(200).body().strip();
  }

  private Jobs jobs() {
    return new Jobs(cluster.awaitActive());
  }
}
