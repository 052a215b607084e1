package io.replog.http.append;

import static io.replog.http.harness.Api.list;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.replog.core.AppendOutcome;
import io.replog.core.AppendOutcome.Appended;
import io.replog.core.AppendOutcome.Refused;
import io.replog.core.Refusal;
import io.replog.core.WriteConcern;
import io.replog.http.harness.Api;
import io.replog.http.harness.Api.Answer;
import io.replog.http.harness.FakeNode;
import java.io.IOException;
import java.net.Socket;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests appends, without and with a header that the node does not know. */
@ParameterizedClass
@ValueSource(strings = {"", "X-Unusual"})
class AppendTest {
  @AutoClose private static final Api api = Api.start();
  private static final FakeNode node = api.node;

  /** Name of a header that the node does not know; empty for the common form. */
  @Parameter String header;

  @BeforeEach
  void forget() {
    node.appends.clear();
    node.answers = true;
    node.outcome = request -> node.append("x");
  }

  @Test
  void satisfiedAppendGets201() {
    node.outcome = request -> appended(request.concern(), true, false);

    Answer answer =
        post("{\"message\":\"text\",\"w\":2,\"j\":true,\"timeoutMs\":500,\"expectedSequence\":7}");

    assertThat(answer.status()).isEqualTo(201);
    assertThat(answer.type()).isEqualTo("application/json");
    assertThat(answer.header("Location")).isEqualTo("/messages/7");
    assertThat(answer.header("Idempotent-Replayed")).isNull();
    assertThat(answer.body())
        .isEqualTo(
            "{\"sequence\":7,\"epoch\":3,\"w\":2,\"j\":true,\"satisfied\":true,\"committed\":true,"
                + "\"copies\":[{\"node\":\"master-0\",\"stored\":true,\"durable\":true,\"ms\":0.4},"
                + "{\"node\":\"secondary-0\",\"stored\":true,\"durable\":false}]}");
    var request = node.appends.getFirst();
    assertThat(request.payloads()).containsExactly("text".getBytes(UTF_8));
    assertThat(request.concern()).isEqualTo(new WriteConcern.Copies(2));
    assertThat(request.journal()).isTrue();
    assertThat(request.timeout()).isEqualTo(Duration.ofMillis(500));
    assertThat(request.expectedSequence()).isEqualTo(7);
    assertThat(request.key()).isNull();
  }

  @Test
  void theBatchOfAnImportHasAKeyForEachMessage() {
    node.outcome = _ -> new AppendOutcome.Refused(new Refusal.KeysReused(List.of(1)));

    Answer answer =
        post("{\"messages\":[\"a\",\"b\"],\"keys\":[null,\"ключ\"],\"expectedSequence\":7}");

    assertThat(node.appends.getFirst().keys()).containsExactly(null, "ключ");
    assertThat(answer.status()).isEqualTo(422);
    assertThat(answer.json()).containsEntry("indexes", List.of(1));
  }

  @Test
  void keysThatDoNotFitTheirRequestGet400() {
    String expected = ",\"expectedSequence\":1";
    Map.of(
            "[\"k\"]",
            "needs expectedSequence",
            "[\"k\",\"l\"]" + expected,
            "one for each of the 1 messages",
            "[\"k\"],\"key\":\"l\"" + expected,
            "key of the whole request",
            "[\"\"]" + expected,
            "1 to 200 characters",
            "[7]" + expected,
            "a string",
            "[]" + expected,
            "1 to 1000",
            "\"k\"" + expected,
            "1 to 1000",
            "[" + "null,".repeat(1000) + "null]" + expected,
            "1 to 1000")
        .forEach(
            (keys, why) -> {
              Answer answer = post("{\"message\":\"a\",\"keys\":" + keys + "}");
              assertThat(answer.status()).as(keys).isEqualTo(400);
              assertThat(answer.body()).contains(why);
            });
    assertThat(node.appends).isEmpty();
  }

  @Test
  void appendThatTimesOutGets202() {
    node.outcome = request -> appended(request.concern(), false, false);

    Answer answer = post("{\"message\":\"text\",\"w\":\"all\",\"timeoutMs\":0}");

    assertThat(answer.status()).isEqualTo(202);
    assertThat(answer.header("Location")).isEqualTo("/messages/7");
    assertThat(answer.json()).containsEntry("satisfied", false).containsEntry("w", "all");
  }

  @Test
  void missingMembersHaveDefaults() {
    post("{\"msg\":\"\"}");

    var request = node.appends.getFirst();
    assertThat(request.payloads()).containsExactly(new byte[0]);
    assertThat(request.concern()).isEqualTo(new WriteConcern.All());
    assertThat(request.journal()).isTrue();
    assertThat(request.timeout()).isNull();
    assertThat(request.expectedSequence()).isNull();
  }

  @Test
  void batchResponseHasFirstAndLastSequence() {
    node.outcome = request -> node.append("a", "b", "c");

    Answer answer = post("{\"messages\":[\"a\",\"b\",\"c\"],\"w\":\"majority\"}");

    long first = ((Number) answer.json().get("firstSequence")).longValue();
    assertThat(answer.json()).containsEntry("lastSequence", (int) first + 2);
    assertThat(answer.json()).doesNotContainKey("sequence");
    assertThat(answer.header("Location")).isEqualTo("/messages/" + first);
    assertThat(node.appends.getFirst().payloads()).hasSize(3);
  }

  @ParameterizedTest
  @ValueSource(strings = {"none", "minimal", "representation"})
  void aBatchOfOneMessageGetsTheMembersOfABatchAndOfAMessage(String preferred) {
    node.outcome = request -> node.append("a");
    String[] prefer = {"Prefer", "return=" + preferred};

    for (Answer batch :
        List.of(
            api.post("/messages", "{\"messages\":[\"a\"]}", prefer),
            api.post("/messages?body=array", "[1]", prefer),
            api.post("/messages?body=lines", "a\n", prefer))) {
      Object sequence = batch.json().get("sequence");
      assertThat(sequence).isNotNull();
      assertThat(batch.json())
          .containsEntry("firstSequence", sequence)
          .containsEntry("lastSequence", sequence);
    }
    assertThat(api.post("/messages", "{\"message\":\"a\"}", prefer).json())
        .containsKey("sequence")
        .doesNotContainKeys("firstSequence", "lastSequence");
  }

  @Test
  void retriedAppendIsMarkedAsReplayed() {
    node.outcome = request -> appended(request.concern(), true, true);

    Answer answer = post("{\"message\":\"text\"}", "Idempotency-Key", "k 1");

    assertThat(answer.header("Idempotent-Replayed")).isEqualTo("true");
    assertThat(node.appends.getFirst().key()).isEqualTo("k 1");
  }

  @Test
  void keyMayHaveAnyUtf8Characters() throws Exception {
    String key = "\u0436".repeat(200);
    String answer = send(rawAppend("Idempotency-Key: " + key + "\r\n", "{\"message\":\"t\"}"));

    assertThat(answer).startsWith("HTTP/1.1 201");
    assertThat(node.appends.getFirst().key()).isEqualTo(key);
  }

  /** Some HTTP clients cannot send such a key in a header. */
  @Test
  void bodyMayHaveTheKey() {
    assertThat(post("{\"message\":\"t\",\"key\":\"№ 7\"}").status()).isEqualTo(201);
    assertThat(node.appends.getFirst().key()).isEqualTo("№ 7");
    assertThat(post("{\"message\":\"t\",\"key\":\"\"}").status()).isEqualTo(400);
    assertThat(post("{\"message\":\"t\",\"key\":\"a\"}", "Idempotency-Key", "a").status())
        .isEqualTo(400);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "   "})
  void emptyKeyIsRejected(String key) throws Exception {
    String answer = send(rawAppend("Idempotency-Key: " + key + "\r\n", "{\"message\":\"t\"}"));

    assertThat(answer).startsWith("HTTP/1.1 400").contains("1 to 200");
    assertThat(node.appends).isEmpty();
  }

  @Test
  void tooLongKeyIsRejected() {
    Answer answer = post("{\"message\":\"t\"}", "Idempotency-Key", "k".repeat(201));

    assertThat(answer.status()).isEqualTo(400);
    assertThat(answer.problem()).isEqualTo("invalid-request");
  }

  @Test
  void twoKeysAreRejected() {
    Answer answer = post("{\"message\":\"t\"}", "Idempotency-Key", "a", "Idempotency-Key", "b");

    assertThat(answer.status()).isEqualTo(400);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "return=minimal",
        "wait=5, Return = \"minimal\"",
        "return=minimal, return=representation"
      })
  void aMinimalResponseHasOnlyTheSequence(String preference) {
    node.outcome = request -> appended(request.concern(), true, true);

    Answer answer = post("{\"message\":\"t\"}", "Prefer", preference);

    assertThat(answer.status()).isEqualTo(201);
    assertThat(answer.header("Preference-Applied")).isEqualTo("return=minimal");
    assertThat(answer.header("Idempotent-Replayed")).isEqualTo("true");
    assertThat(answer.body()).isEqualTo("{\"sequence\":7}");
  }

  @Test
  void anUnsatisfiedAppendShowsItsCopiesInSpiteOfThePreference() {
    node.outcome = request -> appended(request.concern(), false, false);

    Answer answer = post("{\"message\":\"t\"}", "Prefer", "return=minimal");

    assertThat(answer.status()).isEqualTo(202);
    assertThat(answer.header("Preference-Applied")).isNull();
    assertThat(answer.json()).containsEntry("satisfied", false).containsKey("copies");
  }

  @Test
  void preferReturnsTheWholeList() {
    Answer answer = post("{\"message\":\"t\"}", "Prefer", "respond-async, return=representation");

    assertThat(answer.status()).isEqualTo(201);
    assertThat(answer.header("Preference-Applied")).isEqualTo("return=representation");
    assertThat(list(answer.json().get("messages")))
        .hasSize((int) node.log().lastSequence())
        .last()
        .isEqualTo("x");
    assertThat(answer.json()).containsKeys("sequence", "copies", "satisfied");
  }

  static Stream<Arguments> refusals() {
    return Stream.of(
        Arguments.of(
            new Refusal.NotMaster("http://m:8080"),
            421,
            "not-master",
            Map.of("active", "http://m:8080")),
        Arguments.of(new Refusal.NotMaster(null), 421, "not-master", Map.of()),
        Arguments.of(new Refusal.NotActive("no master yet"), 503, "not-active", Map.of()),
        Arguments.of(
            new Refusal.NoQuorum(2, 1), 503, "no-quorum", Map.of("needed", 2, "available", 1)),
        Arguments.of(new Refusal.Overloaded(100), 503, "overloaded", Map.of("limit", 100)),
        Arguments.of(new Refusal.RateExceeded(100), 503, "overloaded", Map.of("limit", 100)),
        Arguments.of(new Refusal.DiskFull("no room"), 507, "disk-full", Map.of()),
        Arguments.of(new Refusal.DiskFailed("broken"), 503, "disk-failed", Map.of()),
        Arguments.of(
            new Refusal.SequenceMismatch(7, 9),
            412,
            "sequence-mismatch",
            Map.of("nextSequence", 9)),
        Arguments.of(new Refusal.KeyReused("k", 3), 422, "key-reused", Map.of("sequence", 3)),
        Arguments.of(
            new Refusal.TooManyCopies(9, 3), 400, "invalid-request", Map.of("w", 9, "copies", 3)));
  }

  @ParameterizedTest
  @MethodSource("refusals")
  void refusalIsReturnedAsProblemWithDetails(
      Refusal why, int status, String name, Map<String, Object> facts) {
    node.outcome = request -> new Refused(why);

    Answer answer = post("{\"message\":\"text\"}");

    assertThat(answer.status()).isEqualTo(status);
    assertThat(answer.problem()).isEqualTo(name);
    assertThat(answer.json()).containsAllEntriesOf(facts);
    assertThat(answer.header("Retry-After") != null).isEqualTo(status == 503);
  }

  @Test
  void unknownOutcomeGets504() {
    node.outcome = request -> new AppendOutcome.Unknown(7, 3);

    Answer answer = post("{\"message\":\"text\"}");

    assertThat(answer.status()).isEqualTo(504);
    assertThat(answer.problem()).isEqualTo("unknown-outcome");
    assertThat(answer.json()).containsEntry("sequence", 7).containsEntry("epoch", 3);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void injectedFaultGets500(boolean after) {
    node.outcome = request -> new AppendOutcome.Injected(after);

    Answer answer = post("{\"message\":\"text\"}");

    assertThat(answer.status()).isEqualTo(500);
    assertThat(answer.problem()).isEqualTo("injected-fault");
    assertThat(answer.json()).containsEntry("appended", after);
  }

  @Test
  void waitingAppendDoesNotDelayOthers() {
    node.answers = false;
    CompletableFuture<Answer> waits = api.later(request("{\"message\":\"a\",\"w\":3}"));
    await().until(() -> node.waiting() == 1);
    node.answers = true;

    assertThat(post("{\"message\":\"b\",\"w\":1}").status()).isEqualTo(201);
    assertThat(waits).isNotDone();
    node.answerWaiters(appended(new WriteConcern.Copies(3), true, false));
    assertThat(waits.join().status()).isEqualTo(201);
  }

  @Test
  void disconnectedClientsAppendIsCanceled() throws Exception {
    node.answers = false;
    try (Socket socket = api.connect()) {
      socket.getOutputStream().write(rawAppend("", "{\"message\":\"a\",\"w\":3}"));
      await().until(() -> node.waiting() == 1);
    }
    await().until(() -> node.waiting() == 0);
  }

  private static Appended appended(WriteConcern concern, boolean satisfied, boolean replayed) {
    return new Appended(
        7,
        7,
        3,
        concern,
        true,
        satisfied,
        satisfied,
        replayed,
        List.of(
            new AppendOutcome.Copy("master-0", true, true, 0.4),
            new AppendOutcome.Copy("secondary-0", true, false, -1)));
  }

  private Answer post(String json, String... headers) {
    return api.send(request(json, headers));
  }

  private HttpRequest request(String json, String... headers) {
    HttpRequest.Builder request =
        api.request("/messages", headers)
            .header("Content-Type", "application/json")
            .POST(BodyPublishers.ofString(json));
    return header.isEmpty() ? request.build() : request.header(header, "a").build();
  }

  private byte[] rawAppend(String headers, String body) {
    return ("POST /messages HTTP/1.1\r\nHost: localhost\r\n"
            + "Content-Type: application/json\r\nContent-Length: "
            + body.length()
            + "\r\n"
            + (header.isEmpty() ? "" : header + ": a\r\n")
            + headers
            + "\r\n"
            + body)
        .getBytes(UTF_8);
  }

  private static String send(byte[] request) throws IOException {
    try (Socket socket = api.connect()) {
      socket.getOutputStream().write(request);
      return Api.answers(socket, 1).getFirst();
    }
  }
}
