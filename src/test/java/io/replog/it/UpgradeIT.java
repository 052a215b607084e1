package io.replog.it;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.replog.trust.Certificates;
import io.replog.trust.MutualTls;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Upgrades a cluster from a release under load, one node after the other, and back. {@code
 * src/build/released-jars} builds the releases.
 */
@Tag("slow")
class UpgradeIT {
  private static final long SEED = Long.getLong("replog.it.upgrade.seed", System.nanoTime());
  private static final String TOKEN = "operator-token-0123456789";
  private static final String STREAM = "/v1/stream/s";

  @RegisterExtension final Processes processes = Processes.ofOneTest();

  /** What a client trusts: the output of the released {@code replog ca}; null without TLS. */
  private SSLContext authority;

  private Path previous;

  @ParameterizedTest(name = "from {0}, with TLS and tokens: {1}")
  @CsvSource({"0.3.0, true", "0.2.0, false", "0.2.0, true", "0.1.0, true"})
  void keepsAcknowledgedEntriesDuringUpgradeAndDowngrade(String release, boolean isSecure)
      throws Exception {
    previous = Path.of("target", "released", release + ".jar").toAbsolutePath();
    assumeTrue(Files.exists(previous), "src/build/released-jars has not built " + previous);
    TestCluster.Plan plan = TestCluster.with(processes).masters(2).secondaries(3);
    TestCluster cluster = (isSecure ? secured(plan) : plan).make();
    for (TestNode node : cluster.nodes().reversed()) {
      node.process().setJar(previous);
      node.start();
      node.awaitLive();
    }
    cluster.awaitWhole();
    Set<String> releasedMetrics = metrics(cluster);
    assertThat(releasedMetrics).contains("replog_writable");

    try (FaultClients clients = FaultClients.mixed(cluster, 3, 1, SEED)) {
      for (Path version : List.of(ReplogProcess.jar(), previous)) {
        for (TestNode node : cluster.nodes().reversed()) {
          replace(cluster, node, version);
          int before = clients.committed();
          Wait.until(
              "the mixed cluster commits",
              TestNode.TO_START,
              () -> clients.committed() > before + 10);
        }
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
    assertVersionsWorkTogether(cluster);
    if (!isSecure) {
      assertStreamsPassThroughTheRelease(cluster);
    }
  }

  /**
   * Released nodes store stream frames and lead with them; upgraded nodes then serve the stream.
   */
  private static void assertStreamsPassThroughTheRelease(TestCluster cluster) {
    TestNode upgraded = cluster.awaitActive();
    upgraded.api().send("PUT", STREAM, "text/plain", "a".getBytes(UTF_8)).expect(201);
    upgraded.api().send("POST", STREAM, "text/plain", "b".getBytes(UTF_8)).expect(204);
    cluster.assertEqualLogs();

    upgraded.process().stop();
    cluster.awaitActive();
    upgraded.start();
    replace(cluster, cluster.secondary(0), ReplogProcess.jar());
    assertThat(cluster.awaitActive()).isNotSameAs(upgraded);
    assertForwards(cluster);
    for (TestNode node : List.of(upgraded, cluster.secondary(0))) {
      Wait.untilAsserted(
          "the released master confirms the stream",
          TestNode.TO_START,
          () -> {
            Answer page = node.api().get(STREAM).expect(200);
            assertThat(page.body()).isEqualTo("ab");
            assertThat(page.header("Stream-Up-To-Date")).contains("true");
          });
    }
  }

  /** A new standby serves an old master; a new master serves the released client and standby. */
  private void assertVersionsWorkTogether(TestCluster cluster) throws Exception {
    TestNode old = cluster.awaitActive();
    TestNode upgraded = cluster.otherMaster(old);
    replace(cluster, upgraded, ReplogProcess.jar());
    assertForwards(cluster);
    Wait.untilAsserted(
        "the new standby forwards reads and the requests of operators",
        TestNode.TO_START,
        () -> {
          upgraded.api().get("/messages?concern=linearizable&limit=1").expect(200);
          upgraded.api().get("/cluster/verify").expect(200);
          upgraded.api().get(STREAM).expect(404);
          upgraded.api().post("/trim", "{\"before\":1}").expect(200);
        });
    old.process().stop();
    cluster.awaitActive();
    try (URLClassLoader released =
        new URLClassLoader(
            new URL[] {
              previous.toUri().toURL(),
              getClass().getProtectionDomain().getCodeSource().getLocation()
            },
            ClassLoader.getPlatformClassLoader())) {
      URI url = authority == null ? upgraded.url() : MutualTls.secured(upgraded.url());
      var program =
          (Callable<?>)
              released
                  .loadClass(ReleasedClient.class.getName())
                  .getConstructors()[0]
                  .newInstance(url, TOKEN, authority);
      assertThat(program.call())
          .isEqualTo(
              List.of(
                  "replayed true",
                  "read caf\u00e9\u2028",
                  "followed caf\u00e9\u2028",
                  "ready true",
                  "role MASTER"));
    }
    old.start();
    cluster.awaitWhole();
    assertForwards(cluster);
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

  private static void replace(TestCluster cluster, TestNode node, Path version) {
    node.process().stop();
    node.process().setJar(version);
    node.start();
    cluster.awaitWhole();
  }

  /** The secret stands behind a byte-order mark, which 0.1.0 takes as part of it. */
  private TestCluster.Plan secured(TestCluster.Plan plan) throws Exception {
    Path files = Files.createDirectories(processes.newDirectory("trust"));
    Path secret = Files.writeString(files.resolve("secret"), "\uFEFF" + "s".repeat(40) + "\r\n");
    Path tokens = Files.writeString(files.resolve("tokens"), "admin operate " + TOKEN);
    ReplogProcess ca =
        processes.add("ca", List.of(), List.of("ca", "--secret-file=" + secret), Map.of());
    ca.setJar(previous);
    ca.start();
    assertThat(ca.awaitExit(TestNode.TO_START)).isZero();
    authority = SSLContext.getInstance("TLS");
    authority.init(
        null, new TrustManager[] {Certificates.trusting(Certificates.parse(ca.output()))}, null);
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
