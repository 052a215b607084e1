package io.replog.replication.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.replication.PeerMessage;
import io.replog.replication.PeerMessage.FetchResponse;
import io.replog.replication.RandomMessages;
import io.replog.replication.RecordingHandler;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the HTTP part of the streams between nodes: rejected streams, other servers, and shutdown.
 */
@Timeout(value = 60, unit = SECONDS)
class HttpStreamTest {
  /** Versions before 0.12.0 send only this header. */
  private static final String FEATURES =
      "Replog-Features: archive-state, absence, epoch-clocks, free-space, health, kept-files,"
          + " read-index, subscription";

  private static final String VERSION = "Replog-Version: 0.13.0";

  private final AtomicLong nanos = new AtomicLong();
  private final OldPeers oldPeers = new OldPeers(nanos::get);
  private final StreamServer server = new StreamServer();
  private final HttpPeerTransport transport =
      new HttpPeerTransport(
          PeersLoop.INSTANCE,
          null,
          Duration.ofSeconds(5),
          Duration.ofSeconds(20),
          StreamServer.QUEUE_LIMIT,
          oldPeers);

  @AfterEach
  void stop() {
    transport.close();
    server.close();
  }

  private static void until(Callable<Boolean> condition) {
    Awaitility.await()
        .atMost(Duration.ofSeconds(20))
        .pollInterval(Duration.ofMillis(5))
        .until(condition);
  }

  private static String unusedUrl() throws IOException {
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return "http://127.0.0.1:" + socket.getLocalPort();
    }
  }

  /** Tries to open a link that must fail, and returns the reason. */
  private String failureOf(String url) {
    return failureOf(transport, url);
  }

  private static String failureOf(HttpPeerTransport transport, String url) {
    RecordingHandler handler = new RecordingHandler();
    transport.open(url, handler::opened, handler);
    until(() -> !handler.closedBecause().isEmpty());
    assertThat(handler.closedBecause()).hasSize(1);
    assertThat(handler.violations()).isEmpty();
    return handler.closedBecause().getFirst();
  }

  private static String lines(String... lines) {
    return String.join("\r\n", lines);
  }

  /**
   * Starts a server that sends these bytes to one connection and waits until the client closes it.
   */
  private String serverThatSends(byte[] answer) throws IOException {
    ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
    Thread.ofVirtual()
        .start(
            () -> {
              try (socket;
                  Socket connection = socket.accept()) {
                connection.getOutputStream().write(answer);
                connection.getInputStream().transferTo(OutputStream.nullOutputStream());
              } catch (IOException e) {
                // the client has closed the connection
              }
            });
    return "http://127.0.0.1:" + socket.getLocalPort();
  }

  @Test
  void reportsWhyAStreamWasRejected() throws IOException {
    assertThat(failureOf(unusedUrl())).startsWith("cannot connect: Connection refused");
    assertThat(failureOf(server.listen(link -> null)))
        .isEqualTo(
            "rejected: 421 Misdirected Request: This node does not accept replication links: only a"
                + " secondary accepts replication links");
    assertThat(failureOf("http://localhost:" + server.port() + "/elsewhere"))
        .startsWith("rejected: 404 Not Found");
    assertThat(failureOf("https://localhost:" + server.port()))
        .endsWith("configure the same secret as on the other nodes");
    assertThat(failureOf("ftp://localhost")).contains("not an http or https URL");
    assertThat(failureOf("http://no.such.host.invalid")).contains("unknown host");
  }

  @Test
  void timesOutIfThePeerDoesNotRespond() throws IOException {
    try (HttpPeerTransport impatient =
        new HttpPeerTransport(
            PeersLoop.INSTANCE,
            null,
            Duration.ofSeconds(20),
            Duration.ofMillis(200),
            1 << 20,
            new OldPeers(System::nanoTime))) {
      assertThat(failureOf(impatient, serverThatSends(new byte[0])))
          .isEqualTo("no response within 200 ms");
    }
  }

  @Test
  void reportsAnotherProtocolVersion() throws IOException {
    assertThat(failureOf(secondaryThatSends(VERSION, "replog\0\7")))
        .isEqualTo("the peer uses protocol version 7, this node uses version 1");
  }

  @Test
  void learnsTheVersionOfASecondary() throws IOException {
    RecordingHandler opener = new RecordingHandler();
    transport.open(secondaryThatSends(VERSION, "replog\0\1"), opener::opened, opener);
    until(opener::isOpen);
    assertThat(opener.link().peerVersion()).isEqualTo("0.13.0");
    assertThat(oldPeers.current()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {FEATURES, "Replog-Version: 0.12.0", "Replog-Version: 0.9.1"})
  void refusesAnOldSecondaryBeforeAnyMessage(String header) throws IOException {
    String url = secondaryThatSends(header, "replog\0\1");

    assertThat(failureOf(url))
        .contains(url, "a version before 0.13.0", "to 0.13.0 first", "stop all nodes");
    assertThat(oldPeers.current()).containsExactly(url);
    nanos.addAndGet(Duration.ofMinutes(1).toNanos());
    assertThat(oldPeers.current()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {FEATURES, "Replog-Version: 0.12.0", "Replog-Version: 0.9.1"})
  void refusesAnOldMasterBeforeAnyMessage(String header) throws IOException {
    RecordingHandler accepter = new RecordingHandler();
    server.listen(accepter::accept);

    assertThat(responseToInvalidMessage(header))
        .startsWith("HTTP/1.1 415")
        .contains("127.0.0.1", "a version before 0.13.0", "to 0.13.0 first", "stop all nodes");
    assertThat(accepter.closedBecause()).isEmpty();
    assertThat(server.endpoint().oldPeers()).containsExactly("127.0.0.1");
  }

  private String secondaryThatSends(String header, String hello) throws IOException {
    String answer =
        lines(
            "HTTP/1.1 200 OK",
            "Transfer-Encoding: chunked",
            "Content-Type: application/vnd.replog.stream;version=1",
            header,
            "",
            "8",
            hello,
            "");
    return serverThatSends(answer.getBytes(ISO_8859_1));
  }

  @Test
  void rejectsAnotherKindOfServer() throws IOException {
    String answer = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\nContent-Type: text/plain\r\n\r\nOK";
    assertThat(failureOf(serverThatSends(answer.getBytes(ISO_8859_1)))).contains("text/plain");
    assertThat(failureOf(serverThatSends("220 smtp\r\n\r\n".getBytes(ISO_8859_1))))
        .contains("not HTTP");
  }

  @Test
  void theRejectionNamesBothVersions() throws Exception {
    String url = server.listen(link -> new RecordingHandler());
    try (HttpClient client = HttpClient.newHttpClient()) {
      for (String type :
          List.of("application/vnd.replog.stream;version=2", "application/vnd.replog.stream")) {
        var response =
            client.send(
                HttpRequest.newBuilder(URI.create(url + "replicate"))
                    .header("Content-Type", type)
                    .POST(HttpRequest.BodyPublishers.ofString("anything"))
                    .build(),
                BodyHandlers.ofString());
        assertThat(response.statusCode()).isEqualTo(415);
        assertThat(response.headers().firstValue("Content-Type"))
            .contains("application/problem+json");
        assertThat(response.headers().firstValue("Connection")).contains("close");
        assertThat(response.body())
            .contains("\"type\":\"urn:replog:problem:unsupported-media-type\"")
            .contains("\"requested\":\"" + type + "\"")
            .contains("\"supported\":\"application/vnd.replog.stream;version=1\"");
      }
    }
  }

  @Test
  void anInvalidMessageClosesTheStream() throws IOException {
    RecordingHandler accepter = new RecordingHandler();
    server.listen(accepter::accept);
    assertThat(responseToInvalidMessage(VERSION))
        .startsWith("HTTP/1.1 200 OK")
        .contains(FEATURES, "Replog-Version: ", "replog\0\1");
    until(() -> !accepter.closedBecause().isEmpty());
    assertThat(accepter.closedBecause()).containsExactly("unknown message type 99");
    assertThat(accepter.link().peerVersion()).isEqualTo("0.13.0");
  }

  private String responseToInvalidMessage(String header) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
      String request =
          lines(
              "POST /below/replicate HTTP/1.1",
              "Host: localhost",
              "Transfer-Encoding: chunked",
              "Content-Type: application/vnd.replog.stream;version=1",
              header,
              "",
              "d",
              "replog\0\1\0\0\0\1c",
              "");
      socket.getOutputStream().write(request.getBytes(UTF_8));
      return new String(socket.getInputStream().readAllBytes(), ISO_8859_1);
    }
  }

  @Test
  void theServerClosesTheLinkOfAStalledClient() {
    CountDownLatch reading = new CountDownLatch(1);
    RecordingHandler accepter = new RecordingHandler();
    String url = server.listen(accepter::accept);
    RecordingHandler opener = new RecordingHandler();
    opener.reacting((link, message) -> awaitLatch(reading));
    transport.open(url, opener::opened, opener);
    until(opener::isOpen);
    PeerMessage message =
        new FetchResponse(1, ByteBuffer.allocate(64 << 10), RandomMessages.status(1));
    for (int i = 0; i < 10_000 && accepter.isOpen(); i++) {
      accepter.link().send(message);
      assertThat(accepter.link().queuedBytes()).isLessThan(StreamServer.QUEUE_LIMIT + (1 << 20));
      LockSupport.parkNanos(20_000);
    }
    assertThat(accepter.closedBecause().getFirst()).contains("does not read");
    reading.countDown();
    until(() -> !opener.isOpen());
    assertThat(opener.violations()).isEmpty();
  }

  private static void awaitLatch(CountDownLatch latch) {
    try {
      latch.await();
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  @Test
  void theServersLastMessagesArriveBeforeItCloses() {
    RecordingHandler opener = new RecordingHandler();
    RecordingHandler accepter = new RecordingHandler();
    accepter.reacting(
        (link, message) -> {
          link.send(message);
          link.send(message);
          link.close();
        });
    transport.open(server.listen(accepter::accept), opener::opened, opener);
    until(opener::isOpen);
    opener.link().send(RandomMessages.numbered(1));
    until(() -> !opener.isOpen());
    assertThat(opener.count()).isEqualTo(2);
  }

  @Test
  void aStoppingServerClosesItsStreams() {
    RecordingHandler opener = new RecordingHandler();
    RecordingHandler accepter = new RecordingHandler();
    String url = server.listen(accepter::accept);
    transport.open(url, opener::opened, opener);
    until(opener::isOpen);
    opener.link().send(RandomMessages.numbered(1));
    until(() -> accepter.count() == 1);
    server.endpoint().close();
    until(() -> !opener.isOpen() && !accepter.isOpen());
    assertThat(accepter.closedBecause()).containsExactly("closed by this node");
    assertThat(opener.closedBecause()).hasSize(1);
  }

  @Test
  void aClosedTransportClosesItsStreams() {
    RecordingHandler opener = new RecordingHandler();
    RecordingHandler accepter = new RecordingHandler();
    String url = server.listen(accepter::accept);
    transport.open(url, opener::opened, opener);
    until(opener::isOpen);
    transport.close();
    until(() -> !opener.isOpen() && !accepter.isOpen());
    RecordingHandler late = new RecordingHandler();
    until(
        () -> {
          transport.open(url, late::opened, late);
          return late.closedBecause().contains("this node is stopping");
        });
  }
}
