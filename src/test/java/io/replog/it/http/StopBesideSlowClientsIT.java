package io.replog.it.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.it.harness.Processes;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** After SIGTERM, a node waits for no client beyond its grace period of 1 s. */
class StopBesideSlowClientsIT {
  /** Leaves room for a busy machine, and is below the 10 s that {@code docker stop} waits. */
  private static final Duration TO_STOP = Duration.ofSeconds(8);

  private static final String STREAM = "/v1/stream/s";

  @RegisterExtension final Processes processes = Processes.ofOneTest();

  private final List<Socket> clients = new ArrayList<>();

  @AfterEach
  void disconnect() throws IOException {
    for (Socket client : clients) {
      client.close();
    }
  }

  @Test
  void neitherAnUnreadResponseNorHalfABodyDelaysTheEnd() throws IOException {
    TestNode node = TestCluster.with(processes).secondaries(0).make().start().master();
    String large = "x".repeat(900_000);
    node.api().send("PUT", STREAM, "text/plain", large.getBytes(US_ASCII)).expect(201);
    node.api().append(large).expect(201);

    for (String path : List.of(STREAM, "/messages", "/pages/swagger-ui-bundle.js")) {
      send(node, "GET %s HTTP/1.1\r\nHost: localhost\r\n\r\n".formatted(path).repeat(10), 200);
    }
    sendHalfABody(node, STREAM, "text/plain");
    sendHalfABody(node, "/messages", "application/json");
    sendHalfABody(node, "/trim", "application/json");

    long began = System.nanoTime();
    assertThat(node.process().stop()).isIn(0, 143);
    Duration took = Duration.ofNanos(System.nanoTime() - began);

    System.out.println("the stop beside slow clients took " + took);
    assertThat(took).as(node.process().output()).isLessThan(TO_STOP);
    node.start();
    node.awaitReady();
    assertThat(node.api().get("/messages").expect(200).json().strings("messages")).hasSize(1);
    assertThat(node.api().get(STREAM).expect(200).body()).hasSameSizeAs(large);
  }

  private void sendHalfABody(TestNode node, String path, String type) throws IOException {
    String head =
        "POST %s HTTP/1.1\r\nHost: localhost\r\nContent-Type: %s\r\n".formatted(path, type)
            + "Content-Length: 100\r\nExpect: 100-continue\r\n\r\n";
    send(node, head, 100).getOutputStream().write("{\"".getBytes(US_ASCII));
  }

  /** Reads only the status, which shows that the node has begun the request. */
  private Socket send(TestNode node, String request, int status) throws IOException {
    Socket client = new Socket();
    clients.add(client);
    client.setReceiveBufferSize(4096);
    client.setSoTimeout(30_000);
    client.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), node.port()));
    client.getOutputStream().write(request.getBytes(US_ASCII));
    assertThat(client.getInputStream().readNBytes(12))
        .asString(US_ASCII)
        .isEqualTo("HTTP/1.1 " + status);
    return client;
  }
}
