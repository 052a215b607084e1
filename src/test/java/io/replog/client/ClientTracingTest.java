package io.replog.client;

import static io.opentelemetry.api.common.AttributeKey.longKey;
import static io.opentelemetry.api.common.AttributeKey.stringKey;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.replog.client.NamedStream.AppendOptions;
import io.replog.client.StubNode.Request;
import io.replog.client.StubNode.Response;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Traces a client with the real SDK. {@code TracesIT} follows a trace through a cluster. */
@Timeout(120)
class ClientTracingTest {
  private static final String JSON = "application/json";
  private static final String PROBLEM = "application/problem+json";
  private static final byte[] VALUE = "\"secret-value\"".getBytes(UTF_8);
  private static final Map<String, String> END =
      Map.of("Stream-Next-Offset", "1", "Stream-Up-To-Date", "true");
  private static final String REFUSAL =
      "{\"type\":\"urn:replog:problem:invalid\","
          + "\"detail\":\"a write has the unknown member \\\"traceparent\\\"; use others\"}";
  private static final String TRACE = "0af7651916cd43dd8448eb211c80319c";
  private static final String PARENT = "b7ad6b7169203331";

  private final List<SpanData> spans = new CopyOnWriteArrayList<>();
  private final RecordingSdk sdk = new RecordingSdk(spans::add);

  @AutoClose private final StubNode node = new StubNode();

  @AutoClose
  private final ReplogClient client =
      ClientTracing.enable(
          new ReplogClient(node.url(), new Credentials("secret-token", null)), sdk);

  private volatile boolean refusesMember;

  @BeforeEach
  void serve() {
    node.answersTo("/cluster", 403, PROBLEM, "{}").computes(this::respond);
  }

  @Test
  void aCallIsOneSpanWhateverItsAttemptsAndPages() throws Exception {
    NamedStream stream = client.stream("s");
    node.answers(503, PROBLEM, "{}");
    stream.append(JSON, VALUE);
    node.answers(200, JSON, "[1]", Map.of("Stream-Next-Offset", "0"));
    sdk.inRequest(
        0, () -> stream.read("-1", _ -> sdk.tracer().spanBuilder("own").startSpan().end()));

    assertThat(spans)
        .map(SpanData::getName)
        .containsExactly("replog.append", "own", "own", "replog.read", "request");
    assertThat(spans.getFirst().getKind()).isEqualTo(SpanKind.PRODUCER);
    assertThat(spans.get(3).getKind()).isEqualTo(SpanKind.CLIENT);
    assertThat(spans.subList(1, 4))
        .map(SpanData::getParentSpanId)
        .containsOnly(spans.getLast().getSpanId());
    assertThat(spans.getFirst().getAttributes().asMap())
        .isEqualTo(
            Map.of(
                stringKey("messaging.system"), "replog",
                stringKey("messaging.operation.name"), "append",
                stringKey("messaging.destination.name"), "s"));
    String sent = traceparentOf(spans.getFirst());
    assertThat(node.requests())
        .map(one -> one.header("Traceparent"))
        .containsExactly(sent, sent, "", "");
  }

  @Test
  void aMessageSendsItsTraceparentWithAndWithoutAKey() throws Exception {
    node.answersTo("/messages", 201, JSON, "{\"sequence\":7,\"epoch\":1,\"satisfied\":true}");
    client.append(Append.of("a"));
    client.append(Append.of("a").withKey("k"));

    assertThat(node.requests())
        .map(one -> one.header("Traceparent"))
        .isEqualTo(spans.stream().map(ClientTracingTest::traceparentOf).toList());
  }

  @Test
  void eachSharedWriteHasTheTraceparentOfItsOwnCall() throws Exception {
    appendAtOnce();

    assertThat(sharedWrites())
        .isNotEmpty()
        .allSatisfy(
            write ->
                assertThat(write.text("traceparent"))
                    .isEqualTo(traceparentOf(spanOn(write.text("stream")))));
    assertThat(shared()).map(one -> one.header("Traceparent")).containsOnly("");
  }

  @Test
  void onlyTheAppendsOfACommitHaveItsTraceparent() throws Exception {
    client.commit(List.of(Write.append("a", JSON, VALUE), Write.expect("b", "1")));

    assertThat(sharedWrites())
        .map(write -> write.text("traceparent"))
        .containsExactly(traceparentOf(spans.getFirst()), null);
  }

  @Test
  void aCommitLeavesTheMemberOutOnceAnOldMasterHasRefusedIt() throws Exception {
    refusesMember = true;
    for (int i = 0; i < 2; i++) {
      assertThat(client.commit(List.of(Write.append("a", JSON, VALUE)))).containsExactly("1");
    }

    assertThat(shared())
        .map(one -> one.body().contains("traceparent"))
        .containsExactly(true, false, false);
    assertThat(spans)
        .hasSize(2)
        .allMatch(span -> span.getStatus().getStatusCode() == StatusCode.UNSET);
  }

  @Test
  void aCommitThatIsTooLongWithItsTraceGoesWithoutIt() throws Exception {
    node.answers(413, PROBLEM, "{}");
    assertThat(client.commit(List.of(Write.append("a", JSON, VALUE)))).containsExactly("1");

    assertThat(shared())
        .map(one -> one.body().contains("traceparent"))
        .containsExactly(true, false);
  }

  @Test
  void theSpanOfAForkNamesTheFork() throws Exception {
    client.stream("s").fork("f", NamedStream.NOW, null);

    assertThat(spanOn("f").getName()).isEqualTo("replog.fork");
  }

  @Test
  void aJobThatReturnsAtItsTimeLimitHasFailed() throws Exception {
    offerPage("null");
    Claim.Handler handler =
        _ -> {
          while (spans.isEmpty() && !Thread.interrupted()) {
            LockSupport.park();
          }
          return spans.isEmpty() ? Claim.Result.DONE : Claim.Result.DONE_AND_STOP;
        };
    client
        .worker("r", "", Worker.Options.DEFAULT.withTimeLimit(Duration.ofMillis(200)), handler)
        .run();

    assertFailed(spans.getFirst(), "FAILED");
  }

  @Test
  void sharedAppendsLeaveTheMemberOutOnceAnOldMasterHasRefusedIt() throws Exception {
    refusesMember = true;
    appendAtOnce();
    assertThat(sharedWrites()).anyMatch(write -> write.text("traceparent") != null);

    node.requests().clear();
    appendAtOnce();
    assertThat(sharedWrites()).isNotEmpty().allMatch(write -> write.text("traceparent") == null);
  }

  @Test
  void noSpanHasAValueAKeyATokenOrTheTextOfAnError() throws Exception {
    AppendOptions keyed = AppendOptions.NONE.withKey("secret-key");
    client.stream("s").appendWith(keyed, JSON, VALUE);
    client.commit(List.of(Write.append("a", JSON, VALUE)), "secret-key");
    node.answers(400, PROBLEM, "{\"title\":\"secret-value\",\"detail\":\"secret-key\"}");
    assertThatThrownBy(() -> client.stream("s").appendWith(keyed, JSON, VALUE))
        .hasMessage("secret-value");

    assertThat(spans).hasSize(3).allMatch(span -> span.getEvents().isEmpty());
    assertThat(spans.toString()).contains("messaging.system").doesNotContain("secret");
    assertFailed(spans.getLast(), ProblemException.class.getName());
  }

  @Test
  void aProducerAndAFollowerHaveNoSpans() throws Exception {
    sdk.inRequest(
        0,
        () -> {
          try (var producer = client.stream("s").producer(JSON)) {
            var _ = producer.send(VALUE);
          }
          client.stream("s").work("r", _ -> false);
          return true;
        });

    assertThat(spans).map(SpanData::getName).containsExactly("request");
    assertThat(node.requests()).map(one -> one.header("Traceparent")).containsOnly("");
  }

  @Test
  void aSpanWithoutAValidContextSendsNoTraceparent() throws Exception {
    ClientTracing.enable(client, OpenTelemetry.noop()).stream("s").append(JSON, VALUE);

    assertThat(node.requests()).map(one -> one.header("Traceparent")).containsExactly("");
  }

  @Test
  void aJobContinuesTheTraceOfItsAppendAndIsCurrentInItsHandler() throws Exception {
    work(
        "\"00-" + TRACE + "-" + PARENT + "-01\"",
        claim -> {
          claim.finish(List.of(Write.append("next", JSON, VALUE)));
          return Claim.Result.DONE_AND_STOP;
        });

    assertThat(spans)
        .map(SpanData::getName)
        .containsExactly("replog.finish", "replog.job", "request");
    SpanData job = spans.get(1);
    assertThat(List.of(job.getTraceId(), job.getParentSpanId())).containsExactly(TRACE, PARENT);
    assertThat(job.getKind()).isEqualTo(SpanKind.CONSUMER);
    assertThat(job.getAttributes().asMap())
        .containsEntry(stringKey("messaging.consumer.group.name"), "r")
        .containsEntry(longKey("replog.attempt"), 2L);
    assertThat(spans.getFirst().getParentSpanId()).isEqualTo(job.getSpanId());
    assertThat(sharedWrites().getFirst().text("traceparent"))
        .isEqualTo(traceparentOf(spans.getFirst()));
  }

  @ParameterizedTest
  @ValueSource(strings = {"null", "7", "\"\"", "\"00-no-trace-01\""})
  void aJobWithoutAValidTraceparentBeginsATrace(String traceparent) throws Exception {
    work(traceparent, _ -> Claim.Result.DONE_AND_STOP);

    assertThat(spans).map(SpanData::getName).containsExactly("replog.job", "request");
    assertThat(spans.getFirst().getParentSpanContext().isValid()).isFalse();
  }

  @Test
  void aFailureMarksTheJobButAWaitDoesNot() {
    Claim.Handler handler =
        _ ->
            switch (spans.size()) {
              case 0 -> throw Wait.delay(Duration.ofDays(1));
              case 1 -> Claim.Result.FAILED;
              default -> throw new IllegalStateException("secret-value");
            };
    assertThatThrownBy(() -> work("null", handler)).hasMessage("secret-value");

    assertThat(spans.getFirst().getStatus().getStatusCode()).isEqualTo(StatusCode.UNSET);
    assertFailed(spans.get(1), "FAILED");
    assertFailed(spans.get(2), IllegalStateException.class.getName());
    assertThat(spans.toString()).doesNotContain("secret");
    assertThat(Span.current().getSpanContext().isValid()).isFalse();
  }

  private void work(String traceparent, Claim.Handler handler) throws Exception {
    offerPage(traceparent);
    sdk.inRequest(
        0,
        () -> {
          client.work("r", "", Claim.Options.DEFAULT, handler);
          return true;
        });
  }

  private void offerPage(String traceparent) {
    String page =
        """
        {"name":"s","from":"-1","status":200,"next":"1","lease":"l","attempt":2,"traceparent":%s,
         "messages":["secret-value"]}\
        """
            .formatted(traceparent);
    node.answersTo("/v1/claims/r", 200, JSON, page);
  }

  private void appendAtOnce() throws Exception {
    List<Callable<String>> callers =
        IntStream.range(0, 32)
            .<Callable<String>>mapToObj(i -> () -> client.stream("s" + i).append(JSON, VALUE))
            .toList();
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (var result : threads.invokeAll(callers)) {
        assertThat(result.get()).isEqualTo("1");
      }
    }
  }

  private Response respond(Request request) {
    LockSupport.parkNanos(Duration.ofMillis(20).toNanos()); // so that concurrent calls meet
    String line = request.line();
    if (line.startsWith("PUT /v1/readers") || line.startsWith("POST /v1/leases")) {
      return new Response(204, JSON, "", Map.of());
    } else if (!line.equals("POST /v1/writes")) {
      return new Response(200, JSON, "[1]", END);
    } else if (refusesMember && request.body().matches(".*atomic.*traceparent.*")) {
      return new Response(400, PROBLEM, REFUSAL, Map.of());
    }
    List<String> results =
        SharedWritesTest.writesOf(request).stream()
            .map(
                write ->
                    refusesMember && write.text("traceparent") != null
                        ? "{\"status\":400,\"problem\":" + REFUSAL + "}"
                        : "{\"status\":200,\"offset\":\"1\"}")
            .toList();
    return new Response(200, JSON, "{\"results\":" + results + "}", Map.of());
  }

  private List<Request> shared() {
    return node.requests().stream().filter(one -> one.line().equals("POST /v1/writes")).toList();
  }

  private List<Json> sharedWrites() {
    return shared().stream().flatMap(one -> SharedWritesTest.writesOf(one).stream()).toList();
  }

  private SpanData spanOn(String stream) {
    return spans.stream()
        .filter(
            span ->
                stream.equals(span.getAttributes().get(stringKey("messaging.destination.name"))))
        .findFirst()
        .orElseThrow();
  }

  private static void assertFailed(SpanData span, String type) {
    assertThat(span.getStatus().getStatusCode()).isEqualTo(StatusCode.ERROR);
    assertThat(span.getAttributes().get(stringKey("error.type"))).isEqualTo(type);
  }

  private static String traceparentOf(SpanData span) {
    return "00-%s-%s-%s"
        .formatted(
            span.getTraceId(), span.getSpanId(), span.getSpanContext().getTraceFlags().asHex());
  }
}
