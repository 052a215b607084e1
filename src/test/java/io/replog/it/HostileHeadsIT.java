package io.replog.it;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Many connections send the heads that take the most memory in a node. */
class HostileHeadsIT {
  private static final int CONNECTIONS = 800;
  private static final int MAX_BYTES_PER_CONNECTION = 15 << 10;

  @RegisterExtension final Processes processes = Processes.ofOneTest();

  private TestNode node;

  private final List<Socket> held = new ArrayList<>();

  static List<String> heads() {
    return List.of(
        "GET /messages?from=9&wait=60000 HTTP/1.1\r\nHost: localhost\r\nAccept: */*"
            + (",a/+" + "c".repeat(236) + ";k=v").repeat(29)
            + "\r\nReplog-:x".repeat(96)
            + "\r\n\r\n",
        "GET /" + "a".repeat(4000) + " HTTP/1.1" + ("\r\nname: " + "v".repeat(74)).repeat(99),
        "GET /" + "a".repeat(4000) + " HTTP/1.1\r\nname: " + "v".repeat(8000) + "\r\n");
  }

  @BeforeEach
  void start() {
    var jvm = List.of("-Xmx96m", "-XX:+UseSerialGC", NodeMemory.TRACKING_OPTION);
    node = TestCluster.with(processes).secondaries(0).registering().jvm(jvm).make().master();
    node.start();
    node.awaitReady();
  }

  @ParameterizedTest(name = "{index}")
  @MethodSource("heads")
  void theMemoryOfAllHeadsIsLimited(String head) throws IOException {
    long before = NodeMemory.of(node).heap();
    for (int i = 0; i < CONNECTIONS; i++) {
      held.add(new Socket(InetAddress.getLoopbackAddress(), node.port()));
      try {
        held.getLast().getOutputStream().write(head.getBytes(US_ASCII));
      } catch (SocketException closed) {
        // the node has enforced its limit
      }
    }
    node.api().append(Append.of("during the attack").w(1)).expect(201);

    long growth = NodeMemory.of(node).heap() - before;
    assertThat(held).as("a connection whose request waits").anyMatch(HostileHeadsIT::isWaiting);
    System.out.println("hostile heads: " + growth / CONNECTIONS + " bytes a connection");
    assertThat(growth / CONNECTIONS).isLessThan(MAX_BYTES_PER_CONNECTION);
  }

  /** No limit counts bodies of 16 KiB, or the buffer in which the codec has read a long line. */
  @Test
  void theNodeClosesConnectionsBeforeTheyExhaustItsHeap() throws IOException {
    byte[] request =
        ("POST / HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nUnused: "
                + "v".repeat(7900)
                + "\r\nContent-Length: 16384\r\n\r\n"
                + " ".repeat(16383))
            .getBytes(US_ASCII);
    for (int i = 0; i < 1950; i++) {
      held.add(new Socket(InetAddress.getLoopbackAddress(), node.port()));
      try {
        held.getLast().getOutputStream().write(request);
      } catch (SocketException closed) {
        // the node has enforced a limit
      }
    }

    Wait.until(
        "the node has closed connections",
        Duration.ofSeconds(60),
        () -> {
          // long appends also move the connections' objects to the old generation
          node.api().append(Append.of("x".repeat(1 << 20)).w(1)).expect(201);
          return node.process().output().contains("little free heap");
        });
    assertThat(isWaiting(held.getLast())).as("the newest connection is open").isTrue();
  }

  private static boolean isWaiting(Socket socket) {
    try {
      socket.setSoTimeout(100);
      var _ = socket.getInputStream().read();
      return false;
    } catch (IOException e) {
      return e instanceof SocketTimeoutException;
    }
  }

  @AfterEach
  void closeSockets() throws IOException {
    for (Socket socket : held) {
      socket.close();
    }
  }
}
