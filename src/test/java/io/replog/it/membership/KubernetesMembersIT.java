package io.replog.it.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.cluster.kubernetes.ApiServerStub;
import io.replog.it.harness.Append;
import io.replog.it.harness.Json;
import io.replog.it.harness.NodeApi;
import io.replog.it.harness.Ports;
import io.replog.it.harness.Processes;
import io.replog.it.harness.ReplogProcess;
import io.replog.it.harness.SegmentFiles;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Nodes with Kubernetes discovery, against a stub of the API server. Like pods, the secondaries
 * have different addresses and the same port.
 */
@Tag("slow")
class KubernetesMembersIT {
  private static final Duration TO_CHANGE = Duration.ofSeconds(40);
  private static final Duration LEAVE_WITHIN = Duration.ofSeconds(20);
  private static final int TERMINATED = 143;

  @RegisterExtension final Processes processes = Processes.ofOneTest();

  @AutoClose private final ApiServerStub api = new ApiServerStub();
  private final int port = Ports.free();
  private final List<TestNode> secondaries = new ArrayList<>();
  private String replacedWithin = "0s";
  private boolean exitsWithZero;
  private final TestNode master = node("master-0", Ports.free(), "127.0.0.1", "master");

  private TestNode node(String id, int at, String host, String command) {
    return node(id, at, host, command, processes.newDirectory(id));
  }

  private TestNode node(String id, int at, String host, String command, Path data) {
    Map<String, String> environment =
        Map.of(
            "REPLOG_KUBERNETES_ENABLED", "true",
            "REPLOG_KUBERNETES_API", api.url().toString(),
            "REPLOG_KUBERNETES_NAMESPACE", "test",
            "REPLOG_KUBERNETES_STATEFUL_SET", "sec",
            "REPLOG_KUBERNETES_SERVICE", "sec",
            "REPLOG_KUBERNETES_RECORD", "record",
            "REPLOG_KUBERNETES_REPLACED_WITHIN", replacedWithin,
            "REPLOG_KUBERNETES_EXIT_ZERO", Boolean.toString(exitsWithZero));
    List<String> arguments =
        List.of(
            command,
            "--id",
            id,
            "--host",
            host,
            "--port",
            Integer.toString(at),
            "--data",
            data.toString());
    ReplogProcess process = processes.add(id, ReplogProcess.SMALL, arguments, environment);
    NodeApi to = new NodeApi(java.net.URI.create("http://" + host + ":" + at));
    return new TestNode(id, at, data, process, to);
  }

  private static String host(int ordinal) {
    return "127.0.0." + (11 + ordinal);
  }

  /**
   * Sets the number of replicas, starts the missing secondaries, and publishes the addresses of all
   * running ones.
   */
  private void scaleUp(int count) {
    api.replicas(count);
    for (int i = secondaries.size(); i < count; i++) {
      secondaries.add(node("secondary-" + i, port, host(i), "secondary"));
      secondaries.get(i).start();
    }
    api.addresses(port, IntStream.range(0, count).mapToObj(KubernetesMembersIT::host).toList());
  }

  private void awaitVoting(int count) {
    Wait.untilAsserted(
        count + " vote",
        TO_CHANGE,
        () -> {
          Json cluster = master.api().cluster();
          assertThat(cluster.text("mode")).as("%s", cluster).isEqualTo("READ_WRITE");
          assertThat(cluster.list("nodes")).as("%s", cluster).hasSize(count);
          assertThat(cluster.list("configuration", "seats")).as("%s", cluster).hasSize(count);
          assertThat(cluster.list("nodes"))
              .allSatisfy(node -> assertThat(node.bool("voting")).as("%s", cluster).isTrue());
        });
  }

  private String discovery() {
    return master.api().cluster().text("discovery", "status");
  }

  @Test
  void theClusterGrowsAndShrinksWithTheStatefulSet() {
    master.start();
    scaleUp(2);
    awaitVoting(2);
    secondaries.forEach(TestNode::awaitReady);
    master.api().append(Append.of("with three").w(3)).expect(201);
    master.api().append(Append.of("too many").w(4)).expectProblem(400, "invalid-request");
    assertThat(api.configMap("record").getAsJsonObject("data").get("state").getAsString())
        .isEqualTo("formed");

    scaleUp(4);
    awaitVoting(4);
    master.api().append(Append.of("with five").w(5)).expect(201);

    api.replicas(2);
    List<TestNode> going = List.of(secondaries.get(2), secondaries.get(3));
    going.parallelStream().forEach(node -> assertThat(node.process().stop()).isEqualTo(TERMINATED));
    assertThat(going)
        .allSatisfy(
            node ->
                assertThat(node.process().output())
                    .contains("asking to leave")
                    .doesNotContain("leave timed out"));
    awaitVoting(2);
    api.addresses(port, List.of(host(0), host(1)));
    master.api().append(Append.of("with all").w("all")).expect(201);
    assertThat(master.api().messages())
        .containsExactly("with three", "with five", "with all")
        .isEqualTo(secondaries.get(0).api().messages());
  }

  @Test
  void withTheChartsSettingAnOrderlyStopEndsWithZero() {
    startWithExitCodeZero();
    assertThat(secondaries.getFirst().process().stop()).isZero();
    assertThat(master.process().stop()).isZero();
  }

  @Test
  void withTheChartsSettingAStopForDamageEndsWithOne() {
    startWithExitCodeZero();
    List<String> messages = IntStream.range(0, 50).mapToObj(i -> "x".repeat(2000) + i).toList();
    master.api().append(Append.batch(messages).w("all")).expect(201);
    TestNode secondary = secondaries.getFirst();
    secondary.awaitReady();
    SegmentFiles.flip(SegmentFiles.last(secondary), 50_000);

    Wait.until(
        "a read hits the damage",
        TO_CHANGE,
        () -> secondary.api().poll("/messages?limit=50").status() == 503);

    assertThat(secondary.process().awaitExit(TO_CHANGE)).isEqualTo(1);
    assertThat(secondary.process().output())
        .containsSubsequence("the node stops", "is damaged at", "stopping node=");
  }

  private void startWithExitCodeZero() {
    exitsWithZero = true;
    master.process().setVariable("REPLOG_KUBERNETES_EXIT_ZERO", "true");
    master.start();
    scaleUp(1);
    awaitVoting(1);
  }

  @Test
  void aStoppingMasterServesUntilItsReplacementNeedsTheDirectory() {
    scaleUp(2);
    replacedWithin = "60s"; // longer than the start of a node
    TestNode old = node("master-0", master.port(), "127.0.0.1", "master", master.data());
    TestNode next = node("master-0", Ports.free(), "127.0.0.1", "master", master.data());
    old.start();
    awaitVoting(2);
    CompletableFuture<Integer> stopped = CompletableFuture.supplyAsync(old.process()::stop);
    Wait.until(
        "the master stops", TO_CHANGE, () -> old.process().output().contains("stopping node="));
    old.api().append(Append.of("while it stops").w(3)).expect(201);

    next.start();
    next.awaitReady();
    assertThat(stopped).succeedsWithin(TO_CHANGE).isEqualTo(TERMINATED);
    assertThat(next.process().output()).contains("waiting for the data directory");
    next.api().append(Append.of("after it").w(3)).expect(201);
    assertThat(next.api().messages()).containsExactly("while it stops", "after it");
  }

  @Test
  void aRunningClusterDoesNotNeedTheApiServer() {
    master.start();
    scaleUp(2);
    awaitVoting(2);
    master.awaitReady(); // readiness follows /cluster at the node's next tick
    assertThat(discovery()).isEqualTo("UP");

    api.up(false);
    Wait.until(
        "the node reports that the API server is down",
        TO_CHANGE,
        () -> discovery().equals("DOWN"));
    Wait.untilAsserted(
        "the metrics follow /cluster at the node's next tick",
        TO_CHANGE,
        () ->
            assertThat(master.api().poll("/prometheus").body())
                .containsPattern("replog_discovery_down\\S* 1.0"));
    master.api().append(Append.of("refused connections").w(3)).expect(201);
    assertThat(master.api().poll("/health/readiness").status()).isEqualTo(200);
    assertThat(master.api().poll("/health/liveness").status()).isEqualTo(200);
    secondaries.get(0).process().kill();
    secondaries.get(0).start();
    master.api().append(Append.of("and back").w("all")).expect(201);

    api.up(true);
    Wait.until("the node reaches the API server again", TO_CHANGE, () -> discovery().equals("UP"));
    api.behaviour(ApiServerStub.Behaviour.HANGING);
    Wait.until(
        "the node reports that the API server hangs", TO_CHANGE, () -> discovery().equals("DOWN"));
    master.api().append(Append.of("no answers").w(3)).expect(201);
    long began = System.nanoTime();
    assertThat(secondaries.get(1).process().stop()).isEqualTo(TERMINATED);
    assertThat(Duration.ofNanos(System.nanoTime() - began))
        .as("a secondary stops without waiting for the API server")
        .isLessThan(LEAVE_WITHIN);
    secondaries.get(1).start();
    api.behaviour(ApiServerStub.Behaviour.FORBIDDING);
    Wait.until(
        "the node reports the missing permission",
        TO_CHANGE,
        () -> master.api().cluster().text("discovery", "detail").contains("403"));
    assertThat(processes.run("status", "--url", master.url().toString()).out())
        .containsPattern("Problem: master-0 cannot read the Kubernetes API.\n  Cause: .*403")
        .contains("RoleBinding");
    master.api().append(Append.of("forbidden").w("all")).expect(201);

    api.behaviour(ApiServerStub.Behaviour.WELL);
    scaleUp(3);
    awaitVoting(3);
    master.api().append(Append.of("with four").w(4)).expect(201);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFailingInformerIsAProblemAndTheAddressesStayCurrent(boolean failsFromTheStart) {
    api.newerEndpoints(failsFromTheStart);
    master.start();
    scaleUp(1);
    awaitVoting(1);

    api.newerEndpoints(true);
    Wait.untilAsserted(
        "the metrics show the failure",
        TO_CHANGE,
        () ->
            assertThat(master.api().poll("/prometheus").body())
                .containsPattern("replog_discovery_down\\S* 1.0"));
    scaleUp(2);
    awaitVoting(2);
    assertThat(discovery()).isEqualTo("DOWN");
    assertThat(master.api().cluster().text("discovery", "detail"))
        .contains("the watch of the namespace's Endpoints fails");
    assertThat(master.process().output()).contains("ofTheFuture");

    api.newerEndpoints(false);
    Wait.until("the informer works again", TO_CHANGE, () -> discovery().equals("UP"));
    master.api().append(Append.of("with three").w(3)).expect(201);
  }

  @Test
  void aMasterWithAnEmptyDiskWaitsForTheRecordAndJoinsTheCluster() {
    api.up(false);
    master.start();
    master.awaitLive();
    assertThat(master.api().poll("/health/readiness").status()).isEqualTo(503);
    Wait.until(
        "the master reports what it waits for",
        TO_CHANGE,
        () -> master.api().cluster().text("discovery", "detail").contains("ConfigMap test/record"));
    master.api().append("nothing yet").expectProblem(503, "not-active");

    api.up(true);
    scaleUp(2);
    awaitVoting(2);
    master.api().append(Append.of("kept").w(3)).expect(201);
    String cluster = master.api().cluster().text("clusterId");

    master.process().kill();
    TestNode replaced = node("master-0", Ports.free(), "127.0.0.1", "master");
    replaced.start();
    Wait.until(
        "the new master leads",
        TO_CHANGE,
        replaced.process(),
        () -> replaced.api().cluster().text("mode").equals("READ_WRITE"));
    assertThat(replaced.api().cluster().text("clusterId")).isEqualTo(cluster);
    assertThat(replaced.api().messages()).containsExactly("kept");
  }
}
