package io.replog.it.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.replog.it.harness.Processes;
import io.replog.it.harness.RawClient;
import io.replog.it.harness.RawClient.Response;
import io.replog.it.harness.ReleasedJar;
import io.replog.it.harness.ReplogProcess;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Nodes with the chart's default settings. A client at 127.0.0.6 stands for another pod, and one at
 * 127.0.0.1 for a port-forward.
 */
@Tag("slow")
@EnabledOnOs(OS.LINUX) // other systems have only one loopback address
class OpenLoopbackIT {
  private static final String FORWARD = "127.0.0.1";
  private static final String POD = "127.0.0.6";
  private static final String LOCAL = "Host: localhost:8080";
  private static final String WRITER = LOCAL + "\r\nAuthorization: Bearer the-token-of-a-writer";
  private static final String READER = LOCAL + "\r\nAuthorization: Bearer the-token-of-a-reader";
  private static final String MESSAGE = "{\"message\":\"m\"}";
  private static final String FAULTS = "{\"delayMs\":0}";

  @RegisterExtension final Processes processes = Processes.ofOneTest();
  @TempDir private Path files;

  private final Map<String, String> ofNodes = new HashMap<>();
  private final Map<String, String> ofTokens = new HashMap<>();

  @BeforeEach
  void writeSecrets() throws IOException {
    ofNodes.put(
        "REPLOG_CLUSTER_SECRET_FILE",
        secret("cluster-secret", "s".repeat(20) + "x7Qp2Lm9Zr4Tb8Wc"));
    ofNodes.put("REPLOG_TLS_REQUIRED", "false");
    ofTokens.put(
        "REPLOG_AUTH_TOKENS_FILE",
        secret("tokens", "writer append the-token-of-a-writer\nreader read the-token-of-a-reader"));
    ofTokens.put("REPLOG_TOKEN_FILE", secret("client-token", "the-token-of-a-writer"));
    ofTokens.put("REPLOG_AUTH_OPEN_LOOPBACK", "true");
    ofTokens.put("REPLOG_AUTH_KUBERNETES_SECRET", "replog-security");
  }

  @Test
  void onlyAPortForwardNeedsNoToken() throws IOException {
    TestCluster cluster = start(plan(true).masters(2).secondaries(1).faults());
    TestNode active = cluster.awaitActive();
    TestNode standby = cluster.otherMaster(active);
    TestNode secondary = cluster.secondary(0);
    String relayed = "PUT /nodes/" + secondary.id() + "/faults";

    for (TestNode master : List.of(active, standby)) {
      assertThat(send(master, FORWARD, "POST /messages", LOCAL, MESSAGE).status()).isEqualTo(201);
      assertThat(send(master, FORWARD, relayed, LOCAL, FAULTS).status()).isEqualTo(200);
      assertThat(send(master, POD, "POST /messages", WRITER, MESSAGE).status()).isEqualTo(201);
      assertThat(send(master, FORWARD, "POST /messages", READER, MESSAGE).status()).isEqualTo(403);
      assertThat(send(master, FORWARD, relayed, WRITER, FAULTS).status()).isEqualTo(403);
    }
    for (TestNode node : cluster.nodes()) {
      for (String request :
          List.of(
              "GET /messages",
              "POST /messages",
              "DELETE /v1/stream/a",
              "POST /trim",
              "PUT /faults",
              relayed)) {
        Response refusal = send(node, POD, request, LOCAL, "");
        assertThat(refusal.status()).as("%s at %s", request, node.id()).isEqualTo(401);
        assertThat(refusal.body()).contains("Secret replog-security has", "append-token");
      }
      Map.of(
              "Host: 127.0.0.1:8080",
              200,
              "Host: [::1]",
              200,
              "Host: replog",
              401,
              "Host: replog.localhost",
              401,
              LOCAL + "\r\nAuthorization: Bearer a-token-that-nobody-has",
              401)
          .forEach(
              (headers, status) ->
                  assertThat(send(node, FORWARD, "GET /cluster", headers, "").status())
                      .as(headers)
                      .isEqualTo(status));
      for (String header :
          List.of(
              "Forwarded: for=192.0.2.1",
              "X-Forwarded-For: 192.0.2.1",
              "x-forwarded-proto: https",
              "X-Forwarded-Host:",
              "X-Real-IP: 192.0.2.1",
              "via: 1.1 proxy")) {
        assertThat(send(node, FORWARD, "GET /messages", LOCAL + "\r\n" + header, "").status())
            .as(header)
            .isEqualTo(401);
        assertThat(send(node, FORWARD, "GET /messages", READER + "\r\n" + header, "").status())
            .as(header)
            .isEqualTo(200);
      }
      String posing = LOCAL + "\r\nReplog-Tenant: \r\nX-Forwarded-For: 127.0.0.1";
      assertThat(send(node, POD, "GET /cluster", posing, "").status()).isEqualTo(401);
      assertThat(send(node, POD, "GET /health/liveness", LOCAL, "").status()).isEqualTo(200);
    }
    String foreignPage = LOCAL + "\r\nOrigin: https://www.example.org";
    assertThat(send(active, FORWARD, "POST /messages", foreignPage, MESSAGE).status())
        .isEqualTo(403);
    assertThat(active.api().messages()).hasSize(4);
  }

  @Test
  void aCommandWithTheEnvironmentOfANodeUsesPlainHttp() {
    TestNode master = start(plan(true).secondaries(0)).master();
    Map<String, String> environment = new HashMap<>(ofNodes);
    environment.putAll(ofTokens);
    List<String> append = List.of("append", "hello", "--url=" + master.url());

    assertThat(run("in-pod", append, environment)).isZero();
    environment.remove("REPLOG_TLS_REQUIRED");
    assertThat(run("elsewhere", append, environment)).isEqualTo(2);
    assertThat(master.api().messages()).containsExactly("hello");
  }

  @Test
  void aRolloutTurnsTheTokensOnAndARollbackTurnsThemOff() {
    TestCluster cluster = startReleased(plan(false));

    rollOut(cluster, ReplogProcess.jar(), process -> ofTokens.forEach(process::setVariable));
    assertThat(send(cluster.active(), POD, "GET /cluster", LOCAL, "").status()).isEqualTo(401);

    rollOut(cluster, released(), process -> ofTokens.keySet().forEach(process::removeVariable));
    assertThat(send(cluster.active(), POD, "GET /cluster", LOCAL, "").status()).isEqualTo(200);
  }

  @Test
  void aRolloutClosesASharedLoopbackAndARollbackOpensIt() {
    String shared = "REPLOG_AUTH_SHARED_LOOPBACK";
    TestCluster cluster = startReleased(plan(true).token("the-token-of-a-reader"));

    rollOut(cluster, ReplogProcess.jar(), process -> process.setVariable(shared, "true"));
    for (TestNode node : cluster.nodes()) {
      assertThat(send(node, FORWARD, "GET /messages", LOCAL, "").status()).isEqualTo(401);
      assertThat(send(node, FORWARD, "GET /messages", READER, "").status()).isEqualTo(200);
    }

    rollOut(cluster, released(), process -> process.removeVariable(shared));
    assertThat(send(cluster.active(), FORWARD, "GET /messages", LOCAL, "").status()).isEqualTo(200);
  }

  @Test
  void aNodeWhoseTokensExemptedNobodyDoesNotStartWithTheExemption() {
    TestNode master = start(plan(true).secondaries(0)).master();
    master.process().stop();
    master.process().removeVariable("REPLOG_AUTH_OPEN_LOOPBACK");
    master.process().start();
    master.awaitLive();
    assertThat(send(master, FORWARD, "GET /cluster", LOCAL, "").status()).isEqualTo(401);
    master.process().stop();

    master.process().setVariable("REPLOG_AUTH_OPEN_LOOPBACK", "true");
    master.process().start();

    assertThat(master.process().awaitExit(TestNode.TO_START)).isNotZero();
    assertThat(master.process().output()).contains("has run with tokens for every address");
  }

  private Path released() {
    return ReleasedJar.previous(processes).path();
  }

  private TestCluster startReleased(TestCluster.Plan plan) {
    TestCluster cluster = plan.masters(2).secondaries(2).make();
    cluster.nodes().forEach(node -> node.process().setJar(released()));
    cluster.start().awaitWhole();
    return cluster;
  }

  /** Restarts one node after the other. Each master must take an append after each restart. */
  private static void rollOut(TestCluster cluster, Path jar, Consumer<ReplogProcess> change) {
    for (TestNode node : cluster.nodes()) {
      node.process().stop();
      node.process().setJar(jar);
      change.accept(node.process());
      node.start();
      cluster.awaitWhole();
      cluster.masters().forEach(OpenLoopbackIT::awaitAppend);
    }
  }

  /** Waits only through 503, with which a standby answers until it knows the active master. */
  private static void awaitAppend(TestNode master) {
    int status =
        await()
            .atMost(TestNode.TO_START)
            .until(
                () -> send(master, POD, "POST /messages", WRITER, MESSAGE).status(),
                one -> one != 503);
    assertThat(status).as(master.id()).isEqualTo(201);
  }

  private TestCluster.Plan plan(boolean hasTokens) {
    TestCluster.Plan plan = TestCluster.with(processes).setting("REPLOG_HTTP_HOSTS", "replog");
    ofNodes.forEach(plan::setting);
    if (hasTokens) {
      ofTokens.forEach(plan::setting);
    }
    return plan;
  }

  private static TestCluster start(TestCluster.Plan plan) {
    TestCluster cluster = plan.make().start();
    cluster.awaitWhole();
    return cluster;
  }

  private int run(String name, List<String> command, Map<String, String> environment) {
    ReplogProcess process = processes.add(name, ReplogProcess.SMALL, command, environment);
    process.start();
    return process.awaitExit(Duration.ofMinutes(1));
  }

  private String secret(String name, String text) throws IOException {
    Path file = Files.writeString(files.resolve(name), text);
    return "" + Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
  }

  private static Response send(
      TestNode node, String from, String line, String headers, String json) {
    String request =
        "%s HTTP/1.1\r\n%s\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s"
            .formatted(line, headers, json.length(), json);
    try (var socket = new Socket(FORWARD, node.port(), InetAddress.ofLiteral(from), 0);
        var client = new RawClient(socket)) {
      socket.setSoTimeout(60_000);
      return client.send(request.getBytes(UTF_8), 1).read();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
