package io.replog.http.append;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.replog.core.AppendOutcome;
import io.replog.core.AppendOutcome.Copy;
import io.replog.core.NodeRole;
import io.replog.core.Refusal;
import io.replog.core.stream.Offset;
import io.replog.core.stream.StreamOutcome;
import io.replog.http.harness.Api;
import io.replog.http.harness.FakeNode;
import io.replog.http.harness.RecordedStreams;
import io.replog.node.api.MasterApi.EntryTimeline;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the spans that an OpenTelemetry collector receives. */
@Timeout(60)
@Tag("slow")
class AppendTracesTest {
  private static final String TRACE = "4bf92f3577b34da6a3ce929d0e0e4736";
  private static final String PARENT = "00f067aa0ba902b7";

  private final List<String> received = new CopyOnWriteArrayList<>();
  private HttpServer collector;
  private Api api;

  @BeforeEach
  void start() throws IOException {
    collector = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    collector.createContext(
        "/v1/traces",
        exchange -> {
          received.add(new String(exchange.getRequestBody().readAllBytes(), ISO_8859_1));
          exchange.sendResponseHeaders(200, -1);
          exchange.close();
        });
    collector.start();
    api = Api.tracing(URI.create("http://127.0.0.1:" + collector.getAddress().getPort()));
  }

  @AfterEach
  void stop() {
    api.close();
    collector.stop(0);
  }

  private static String bytes(String hex) {
    return new String(HexFormat.of().parseHex(hex), ISO_8859_1);
  }

  private void append(String traceparent) {
    assertThat(api.post("/messages", "{\"message\":\"x\"}", "traceparent", traceparent).status())
        .isEqualTo(201);
  }

  @Test
  void sampledAppendHasSpansForItselfAndItsCopies() {
    long now = System.currentTimeMillis();
    api.node.trace =
        new EntryTimeline(
            List.of(new Copy("master-0", true, true, 1), new Copy("secondary-0", true, true, 2)),
            List.of(
                new EntryTimeline.Event(now, 0, "master-0", "appended"),
                new EntryTimeline.Event(now, 0.4, "secondary-0", "sent"),
                new EntryTimeline.Event(now + 2, 2.25, "secondary-0", "durable")));
    append("00-" + TRACE + "-" + PARENT + "-01");

    Awaitility.await()
        .atMost(Duration.ofSeconds(20))
        .untilAsserted(() -> assertThat(String.join("", received)).contains("secondary-0"));
    String all = String.join("", received);
    assertThat(all)
        .contains(bytes(TRACE), bytes(PARENT), "append", "copy", "replog.sequence", "durable")
        .contains("service.instance.id", "master-0");
  }

  @Test
  void aWriteToAStreamHasASpanWithoutItsNameAlsoThroughAStandby() {
    ((RecordedStreams) api.node.streams())
        .answer(new StreamOutcome.Appended(false, Offset.BEGINNING, false, null, 7));
    try (Api standby = Api.start()) {
      standby.node.view = FakeNode.view(NodeRole.STANDBY, List.of());
      ((RecordedStreams) standby.node.streams())
          .answer(StreamOutcome.refused(new Refusal.NotMaster("http://127.0.0.1:" + api.port())));
      for (String parent : List.of("00-" + TRACE + "-" + PARENT + "-01", "0".repeat(3000))) {
        assertThat(standby.post("/v1/stream/private", "1", "traceparent", parent).status())
            .isEqualTo(204);
      }
    }
    api.stopServer(); // stopping the server exports the remaining spans
    assertThat(String.join("", received))
        .containsOnlyOnce(bytes(PARENT))
        .contains(bytes(TRACE), "append", "replog.outcome", "satisfied")
        .doesNotContain("private");
  }

  @ParameterizedTest
  @ValueSource(strings = {"/messages", "/v1/stream/s"})
  void aSpanKeepsTheTraceStateThroughAStandbyUpToItsLimit(String path) {
    ((RecordedStreams) api.node.streams())
        .answer(new StreamOutcome.Appended(false, Offset.BEGINNING, false, null, 7));
    try (Api standby = Api.start()) {
      var elsewhere = new Refusal.NotMaster("http://127.0.0.1:" + api.port());
      standby.node.view = FakeNode.view(NodeRole.STANDBY, List.of());
      standby.node.outcome = _ -> new AppendOutcome.Refused(elsewhere);
      ((RecordedStreams) standby.node.streams()).answer(StreamOutcome.refused(elsewhere));
      String state = "shop=first,bank=second,long=" + "x".repeat(3000);
      String parent = "00-" + TRACE + "-" + PARENT + "-01";
      assertThat(
              standby
                  .post(path, "{\"message\":\"x\"}", "traceparent", parent, "tracestate", state)
                  .status())
          .isIn(201, 204);
    }
    api.stopServer(); // stopping the server exports the remaining spans
    assertThat(String.join("", received)).contains("shop=first,bank=second").doesNotContain("xxx");
  }

  @Test
  void appendWithoutASampledTraceHasNoSpans() {
    append("00-" + TRACE + "-" + PARENT + "-00");
    append("nonsense");
    assertThat(api.post("/messages", "{\"message\":\"x\"}").status()).isEqualTo(201);
    api.stopServer(); // stopping the server exports the remaining spans
    assertThat(received).isEmpty();
  }
}
