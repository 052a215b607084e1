package io.replog.it.membership;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.it.harness.Ports;
import io.replog.it.harness.Processes;
import io.replog.it.harness.TestCertificates;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import io.replog.trust.Impostor;
import io.replog.trust.TestIdentities;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ServerSocketFactory;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A process without the cluster's secret and tokens listens at the address of a stopped node. */
@Tag("slow")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
public class StolenAddressIT {
  private static final String TOKEN = "operator-token-0123456789";
  private static final Duration SOON = Duration.ofSeconds(30);

  /** The tests share one cluster, so those with lasting changes come after the others. */
  private static final int LATE = Order.DEFAULT + 1;

  @RegisterExtension static final Processes processes = Processes.ofAllTests();
  private static TestCluster cluster;
  private static Path secret;

  private final HttpClient client =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  @BeforeAll
  static void plan() throws IOException {
    Path files = Files.createDirectories(processes.newDirectory("trust"));
    secret = files.resolve("secret");
    cluster =
        TestCluster.with(processes)
            .registering()
            .setting(
                "REPLOG_AUTH_TOKENS_FILE",
                Files.writeString(files.resolve("tokens"), "anna operate " + TOKEN + "\n")
                    .toString())
            .setting(
                "REPLOG_CLUSTER_SECRET_FILE",
                Files.writeString(secret, "old" + "-".repeat(32) + "\n").toString())
            .setting("REPLOG_TLS_REQUIRED", "false")
            .make();
  }

  @BeforeEach
  void startStoppedNodes() {
    cluster.nodes().stream().filter(node -> !node.process().isAlive()).forEach(TestNode::start);
    cluster.nodes().forEach(TestNode::awaitReady);
    Wait.until(
        "both secondaries have a seat",
        SOON,
        () -> send(cluster.master(), "GET", "/cluster", "").body().contains("\"available\":3"));
    Wait.until("an append has all copies", SOON, () -> append("payroll", 5_000) == 201);
  }

  private HttpResponse<String> send(TestNode node, String method, String path, String body) {
    try {
      return client.send(
          HttpRequest.newBuilder(node.url().resolve(path))
              .header("Authorization", "Bearer " + TOKEN)
              .header("Content-Type", "application/json")
              .method(method, BodyPublishers.ofString(body))
              .build(),
          BodyHandlers.ofString());
    } catch (IOException | InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  private int append(String message, int timeoutMs) {
    String body = "{\"message\":\"%s\",\"timeoutMs\":%d}".formatted(message, timeoutMs);
    return send(cluster.master(), "POST", "/messages", body).statusCode();
  }

  /** Records the bytes that arrive at a port. Can forward each connection to another node. */
  public static final class Listener implements AutoCloseable {
    private final ServerSocket socket;
    private final int forwardTo;
    private final ByteArrayOutputStream received = new ByteArrayOutputStream();
    private final List<Socket> connections = new CopyOnWriteArrayList<>();

    public Listener(int port, int forwardTo) throws IOException {
      this(ServerSocketFactory.getDefault(), port, forwardTo);
    }

    /** Answers handshakes with a certificate of this secret, and records the decrypted bytes. */
    public Listener(int port, String secret) throws IOException {
      this(TestIdentities.tls(secret).context().getServerSocketFactory(), port, 0);
    }

    private Listener(ServerSocketFactory sockets, int port, int forwardTo) throws IOException {
      this.socket = sockets.createServerSocket(port, 50, InetAddress.getLoopbackAddress());
      this.forwardTo = forwardTo;
      Thread.ofVirtual().start(this::accept);
    }

    private void accept() {
      try {
        while (true) {
          Socket from = socket.accept();
          connections.add(from);
          Socket to =
              forwardTo == 0 ? null : new Socket(InetAddress.getLoopbackAddress(), forwardTo);
          Thread.ofVirtual().start(() -> copy(from, to));
          if (to != null) {
            Thread.ofVirtual().start(() -> copy(to, from));
          }
        }
      } catch (IOException closed) {
        // close() closed the socket
      }
    }

    private void copy(Socket from, Socket to) {
      byte[] buffer = new byte[1 << 16];
      try (from;
          to) {
        InputStream in = from.getInputStream();
        OutputStream out = to == null ? OutputStream.nullOutputStream() : to.getOutputStream();
        for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
          synchronized (received) {
            received.write(buffer, 0, count);
          }
          out.write(buffer, 0, count);
        }
      } catch (IOException over) {
        // the other direction has ended, and has closed both sockets
      }
    }

    public String received() {
      synchronized (received) {
        return received.toString(ISO_8859_1);
      }
    }

    @Override
    public void close() throws IOException {
      socket.close();
      for (Socket connection : connections) {
        connection.close();
      }
    }
  }

  @Test
  void aListenerAtAStoppedNodesAddressGetsNoMessagesOrTokens() throws IOException {
    TestNode stopped = cluster.secondary(1);
    stopped.process().kill();
    try (Listener listener = new Listener(stopped.port(), 0)) {
      assertThat(append("payroll again", 2_000)).isEqualTo(202);
      assertThat(send(cluster.master(), "GET", "/nodes/secondary-1/messages", "").statusCode())
          .isEqualTo(502);
      Wait.until(
          "nodes have connected to the listener", SOON, () -> listener.connections.size() > 2);
      assertThat(listener.received()).doesNotContain("Bearer", "payroll", "POST", "GET", "HTTP");
    }
  }

  @Test
  void onlyAListenerWithANodesCertificateGetsARequestAndNeverTheToken() throws IOException {
    TestNode stopped = cluster.secondary(1);
    stopped.process().kill();
    try (Listener impostor = new Listener(stopped.port(), "foreign")) {
      assertThat(send(cluster.master(), "GET", "/nodes/secondary-1/messages", "").statusCode())
          .isEqualTo(502);
      Wait.until("nodes have connected", SOON, () -> impostor.connections.size() > 2);
      assertThat(impostor.received()).isEmpty();
    }
    try (Listener node = new Listener(stopped.port(), "old")) {
      send(cluster.master(), "GET", "/nodes/secondary-1/messages", "");
      assertThat(node.received())
          .containsIgnoringCase("Replog-On-Behalf-Of: operate")
          .doesNotContain(TOKEN);
    }
  }

  /**
   * TLS ends at the node, so the listener can neither read nor change the bytes that it forwards.
   */
  @Test
  @Order(1) // expects a new log
  void aStreamThatIsForwardedToAnotherNodeIsNotASecondCopy() throws IOException {
    TestNode stopped = cluster.secondary(1);
    stopped.process().kill();
    try (Listener listener = new Listener(stopped.port(), cluster.secondary(0).port())) {
      Wait.until(
          "the master has connected to the listener", SOON, () -> listener.connections.size() > 0);
      assertThat(append("payroll again", 3_000)).isEqualTo(202);
      assertThat(listener.received()).doesNotContain("payroll", "Bearer", "HTTP");
    }
    stopped.start();
    Wait.until("the real node is a copy again", SOON, () -> append("whole", 5_000) == 201);
    assertThat(send(stopped, "GET", "/messages", "").body())
        .contains("[\"payroll\",\"payroll again\",");
  }

  /** Otherwise the listener could slow down the only link to the other secondary. */
  @Test
  void aNodeRejectsRequestsThatWereAddressedToAnotherNode() throws IOException {
    TestNode stopped = cluster.secondary(1);
    stopped.process().kill();
    try (Listener _ = new Listener(stopped.port(), cluster.secondary(0).port())) {
      HttpResponse<String> proxied =
          send(cluster.master(), "GET", "/nodes/secondary-1/messages", "");
      assertThat(proxied.statusCode()).isEqualTo(421);
      assertThat(proxied.body()).contains("has reached the node at " + cluster.secondary(0).url());

      HttpClient node = TestIdentities.client(TestIdentities.tls("old"));
      URI frames = URI.create("https://127.0.0.1:" + stopped.port() + "/frames?from=1");
      assertThat(
              node.sendAsync(HttpRequest.newBuilder(frames).build(), BodyHandlers.discarding())
                  .join()
                  .statusCode())
          .isEqualTo(421);

      assertThat(openStream(stopped.port())).isEqualTo(421);
      assertThat(openStream(cluster.secondary(0).port())).isEqualTo(200);
    }
  }

  /** Opens a replication stream as a node. Returns the status of the response. */
  private static int openStream(int port) throws IOException {
    try (Socket node =
        TestIdentities.tls("old").context().getSocketFactory().createSocket("127.0.0.1", port)) {
      node.setSoTimeout((int) SOON.toMillis());
      String head =
          "POST /replicate HTTP/1.1\r\nHost: 127.0.0.1:%d\r\nTransfer-Encoding: chunked\r\n"
                  .formatted(port)
              + "Replog-Version: 1.2.3\r\n"
              + "Content-Type: application/vnd.replog.stream;version=1\r\n\r\n";
      node.getOutputStream().write(head.getBytes(ISO_8859_1));
      return Integer.parseInt(
          new String(node.getInputStream().readNBytes(12), ISO_8859_1).substring(9));
    }
  }

  @Test
  @Order(LATE)
  void theOpenConnectionOfANodeEndsWhenItsSecretIsRemoved() throws Exception {
    HttpClient node = TestIdentities.client(TestIdentities.tls("old"));
    HttpRequest read =
        HttpRequest.newBuilder(
                URI.create("https://127.0.0.1:" + cluster.master().port() + "/messages"))
            .build();
    assertThat(node.send(read, BodyHandlers.ofString()).body()).contains("payroll");

    Files.writeString(secret, "new" + "-".repeat(32) + "\n");
    Wait.until(
        "neither the connection nor a new one is accepted",
        SOON,
        () -> {
          try {
            node.send(read, BodyHandlers.ofString());
            return false;
          } catch (SSLException refused) {
            return true;
          } catch (IOException closedMeanwhile) {
            return false;
          }
        });
    Wait.until(
        "the nodes continue to replicate", SOON, () -> append("with the new secret", 5_000) == 201);
    Wait.until(
        "all nodes have reloaded the secret",
        SOON,
        () -> cluster.nodes().stream().allMatch(each -> reloads(each) > 0));
  }

  /** The steps of "Changing secrets without downtime" in docs/operate/security.md. */
  @Test
  @Order(LATE + 1)
  void everyAppendReachesAllNodesWhileTheSecretIsRotated() throws IOException {
    String old = Files.readString(secret);
    String next = "next" + "-".repeat(32) + "\n";
    List<String> steps = List.of(old + next, next + old, next);
    for (String step : steps) {
      Map<TestNode, Long> before =
          cluster.nodes().stream().collect(toMap(node -> node, StolenAddressIT::reloads));
      TestCertificates.write(secret, step);
      Wait.until(
          "all nodes have reloaded the secret",
          SOON,
          () -> {
            assertThat(append("during the rotation", 10_000)).isEqualTo(201);
            return before.entrySet().stream()
                .allMatch(node -> reloads(node.getKey()) > node.getValue());
          });
    }
    assertThat(append("after the rotation", 10_000)).isEqualTo(201);
    assertThat(send(cluster.master(), "GET", "/cluster", "").body()).contains("\"epoch\":1,");
  }

  private static long reloads(TestNode node) {
    return node.process().output().lines().filter(line -> line.contains("reloaded file=")).count();
  }

  @Test
  @Order(LATE + 2)
  void anOperatorCannotRegisterItsOwnAddressAsANode() throws Exception {
    int port = Ports.free();
    try (Listener listener = new Listener(port, 0)) {
      String body = "{\"id\":\"mine\",\"url\":\"http://127.0.0.1:%d\"}".formatted(port);
      assertThat(send(cluster.master(), "POST", "/secondaries", body).statusCode()).isEqualTo(201);
      Wait.until("the master has sent to the listener", SOON, () -> !listener.received().isEmpty());
      assertThat(append("payroll again", 5_000)).isEqualTo(201);
      Wait.until(
          "the proxy fails to reach the listener",
          SOON,
          () -> send(cluster.master(), "GET", "/nodes/mine/messages", "").statusCode() == 502);
      assertThat(listener.received()).doesNotContain("payroll", "Bearer", "HTTP");
    }
    HttpRequest stream =
        HttpRequest.newBuilder(cluster.secondary(0).url().resolve("/replicate"))
            .header("Authorization", "Bearer " + TOKEN)
            .header("Content-Type", "application/vnd.replog.stream;version=1")
            .POST(BodyPublishers.ofString("forged"))
            .build();
    assertThat(client.send(stream, BodyHandlers.discarding()).statusCode()).isEqualTo(403);
  }

  @Test
  void aListenerCannotSkipItsAuthentication() throws Exception {
    TestNode stopped = cluster.secondary(0);
    stopped.process().kill();
    try (var listening = new ServerSocket(stopped.port(), 50, InetAddress.getLoopbackAddress())) {
      assertThat(Impostor.isTrustedAt(listening, List.of(), 4096)).isFalse();
      assertThat(
              Impostor.isTrustedAt(
                  listening, TestIdentities.identity("old").chain().subList(0, 1), 4096))
          .isFalse();
    }
  }

  @Test
  void aListenerCannotFreezeTheMasterWithACertificate() throws Exception {
    TestNode stopped = cluster.secondary(0);
    stopped.process().kill();
    try (var listening = new ServerSocket(stopped.port(), 50, InetAddress.getLoopbackAddress())) {
      assertThat(Impostor.clientRejectsABomb(listening)).isTrue();
    }
    stopped.start();
    Wait.until("the real node is a copy again", SOON, () -> append("whole", 5_000) == 201);
  }
}
