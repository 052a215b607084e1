package io.replog.it.upgrades;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.it.harness.FaultClients;
import io.replog.it.harness.HistoryCheck;
import io.replog.it.harness.Processes;
import io.replog.it.harness.ReleasedJar;
import io.replog.it.harness.ReplogProcess;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import io.replog.trust.Certificates;
import io.replog.trust.MutualTls;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Upgrades a cluster from the last release under load, one node after the other, and back. {@code
 * src/build/released-jars} builds that release.
 */
@Tag("slow")
class UpgradeIT {
  private static final long SEED = Long.getLong("replog.it.seed", 1);
  private static final String TOKEN = "operator-token-0123456789";
  private static final String STREAM = "/v1/stream/s";

  @RegisterExtension final Processes processes = Processes.ofOneTest();

  /** What a client trusts: the output of the released {@code replog ca}; null without TLS. */
  private SSLContext authority;

  private ReleasedJar release;

  /** Two secondaries give every mix of versions, and production has three. */
  @ParameterizedTest(name = "with TLS and tokens: {0}")
  @CsvSource({"true, 3", "false, 2"})
  void keepsAcknowledgedEntriesDuringUpgradeAndDowngrade(boolean isSecure, int secondaries)
      throws Exception {
    release = ReleasedJar.previous(processes);
    TestCluster.Plan plan = TestCluster.with(processes).masters(2).secondaries(secondaries);
    TestCluster cluster = release.start(isSecure ? secured(plan) : plan);
    Set<String> releasedMetrics = metrics(cluster);
    assertThat(releasedMetrics).contains("replog_writable");

    TestNode first = cluster.awaitActive();
    TestNode second = cluster.otherMaster(first);
    try (FaultClients clients = FaultClients.mixed(cluster, 3, 1, SEED)) {
      for (Path jar : List.of(ReplogProcess.jar(), release.path())) {
        cluster.secondaries().forEach(node -> replaceUnderLoad(cluster, node, jar, clients));
        replaceUnderLoad(cluster, second, jar, clients);
        assertThat(cluster.awaitActive()).isSameAs(first);
        assertForwards(cluster);
        if (jar.equals(release.path())) {
          assertServesTheReleasedClient(first);
        } else {
          assertForwardsReadsAndOperations(second);
        }
        replaceUnderLoad(cluster, first, jar, clients);
        Wait.untilAsserted(
            "no metric or label is gone",
            TestNode.TO_START,
            () -> assertThat(metrics(cluster)).containsAll(releasedMetrics));
      }
      clients.finish();
      cluster.assertEqualLogs();
      List<Path> directories = cluster.nodes().stream().map(TestNode::data).toList();
      System.out.println(
          HistoryCheck.check(clients, cluster.active().api().records(), directories));
    }
  }

  private static void assertForwardsReadsAndOperations(TestNode upgraded) {
    Wait.untilAsserted(
        "the new standby forwards reads and the requests of operators",
        TestNode.TO_START,
        () -> {
          upgraded.api().get("/messages?concern=linearizable&limit=1").expect(200);
          upgraded.api().get("/cluster/verify").expect(200);
          upgraded.api().get(STREAM).expect(404);
          upgraded.api().post("/trim", "{\"before\":1}").expect(200);
        });
  }

  private void assertServesTheReleasedClient(TestNode upgraded) throws Exception {
    URI url = authority == null ? upgraded.url() : MutualTls.secured(upgraded.url());
    assertThat(release.call(ReleasedClient.class, url, TOKEN, authority))
        .isEqualTo(
            List.of(
                "replayed true",
                "read caf\u00e9\u2028",
                "followed caf\u00e9\u2028",
                "ready true",
                "role MASTER"));
  }

  /** The replay shows that both versions charge the key to the same token. */
  private static void assertForwards(TestCluster cluster) {
    Wait.untilAsserted(
        "the standby forwards",
        TestNode.TO_START,
        () -> {
          TestNode active = cluster.active();
          String append = "{\"message\":\"m\",\"key\":\"%s\"}".formatted(UUID.randomUUID());
          long sequence =
              cluster
                  .otherMaster(active)
                  .api()
                  .post("/messages", append)
                  .expect(201)
                  .json()
                  .number("sequence");
          assertThat(active.api().post("/messages", append).expect(201).json().number("sequence"))
              .isEqualTo(sequence);
        });
  }

  private static void replaceUnderLoad(
      TestCluster cluster, TestNode node, Path version, FaultClients clients) {
    stop(cluster, node);
    node.process().setJar(version);
    clients.startBeside(node);
    cluster.awaitWhole();
    int before = clients.committed();
    Wait.until(
        "the mixed cluster commits", TestNode.TO_START, () -> clients.committed() > before + 10);
  }

  /** Waits for a takeover, so that a stopped master returns as the standby. */
  private static void stop(TestCluster cluster, TestNode node) {
    node.process().stop();
    cluster.awaitActive();
  }

  /** Both versions must derive the same CA from a secret behind a byte-order mark. */
  private TestCluster.Plan secured(TestCluster.Plan plan) throws Exception {
    Path files = Files.createDirectories(processes.newDirectory("trust"));
    Path secret = Files.writeString(files.resolve("secret"), "\uFEFF" + "s".repeat(40) + "\r\n");
    Path tokens = Files.writeString(files.resolve("tokens"), "admin operate " + TOKEN);
    String ca = release.run("ca", "--secret-file=" + secret);
    authority = SSLContext.getInstance("TLS");
    authority.init(null, new TrustManager[] {Certificates.trusting(Certificates.parse(ca))}, null);
    return plan.token(TOKEN)
        .setting("REPLOG_CLUSTER_SECRET_FILE", secret.toString())
        .setting("REPLOG_AUTH_TOKENS_FILE", tokens.toString())
        .setting("REPLOG_TLS_REQUIRED", "false");
  }

  /** Returns the name of each metric, alone and with the name of each of its labels. */
  private static Set<String> metrics(TestCluster cluster) {
    Set<String> names = new TreeSet<>();
    Pattern label = Pattern.compile("(\\w+)=\"");
    for (TestNode node : cluster.nodes()) {
      for (String line : node.api().get("/prometheus").expect(200).body().lines().toList()) {
        if (line.startsWith("replog_")) {
          String name = line.split("[{ ]", 2)[0];
          names.add(name);
          label.matcher(line).results().forEach(one -> names.add(name + " " + one.group(1)));
        }
      }
    }
    return names;
  }
}
