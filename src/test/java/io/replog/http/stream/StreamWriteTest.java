package io.replog.http.stream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.replog.client.ReplogClient;
import io.replog.core.AppendOutcome;
import io.replog.core.AppendRequest;
import io.replog.core.NodeRole;
import io.replog.core.Refusal;
import io.replog.core.stream.Caps;
import io.replog.core.stream.Offset;
import io.replog.core.stream.Producer;
import io.replog.core.stream.Receipt;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamRequest;
import io.replog.http.access.AccessSettings;
import io.replog.http.append.OrdinaryBodiesTest;
import io.replog.http.harness.Api;
import io.replog.http.harness.Api.Answer;
import io.replog.http.harness.FakeNode;
import io.replog.http.harness.RecordedStreams;
import io.replog.http.request.BodyCollector;
import io.replog.http.response.MemoryBudget;
import io.replog.http.settings.AllowedHosts;
import io.replog.trust.TestIdentities;
import io.replog.trust.Tokens;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Writes to named streams, as far as the protocol's suite does not cover them. */
@Timeout(120)
class StreamWriteTest {
  private static final String PATH = "/v1/stream/s";
  private static final String TYPE = "Content-Type";
  private static final String TEXT = "text/plain";
  private static final String PAGE = "https://app.example";
  private static final Offset END = new Offset(3, 7);
  private static final byte[] NONE = {};
  private static final byte[] DATA = {'a'};

  @AutoClose
  private static final Api api =
      Api.named(
          new AllowedHosts(
              true,
              List.of(),
              List.of("127.0.0.1"),
              URI.create("http://127.0.0.1"),
              List.of(PAGE)));

  private final RecordedStreams streams = recorded(api);

  private static RecordedStreams recorded(Api of) {
    var fresh = new RecordedStreams();
    of.node.streams = fresh;
    of.node.appends.clear();
    fresh.answer(new StreamOutcome.Appended(false, END, false, null, 7));
    return fresh;
  }

  private static HttpRequest request(
      Api to, String method, String path, byte[] body, String... headers) {
    return to.request(path, headers).method(method, BodyPublishers.ofByteArray(body)).build();
  }

  private static Answer send(Api to, String method, String path, byte[] body, String... headers) {
    return to.send(request(to, method, path, body, headers));
  }

  @Test
  void aWriteThatNoMasterTakesCountsAsAUse() throws InterruptedException {
    streams.answer(StreamOutcome.refused(new Refusal.Overloaded(1)));

    assertThat(send(api, "POST", PATH, DATA, TYPE, TEXT).status()).isEqualTo(503);
    assertThat(streams.renewed.poll(30, TimeUnit.SECONDS)).isEqualTo("s");
  }

  @Test
  void aLifetimeReachesTheMasterAlsoThroughAStandby() throws IOException {
    try (Api standby = Api.holding(Duration.ofMinutes(1))) {
      standby.node.view = FakeNode.view(NodeRole.STANDBY, List.of());
      recorded(standby)
          .answer(StreamOutcome.refused(new Refusal.NotMaster("http://127.0.0.1:" + api.port())));
      streams.answer(new StreamOutcome.LifetimeSet(END, true));
      String path = "/v1/lifetimes/a%20b/c";
      for (Api node : List.of(api, standby)) {
        streams.requests.clear();
        List<Answer> answers =
            List.of(
                send(node, "PUT", path, NONE, "Stream-TTL", "60", "If-Match", END.toString()),
                send(node, "PUT", path, NONE, "Stream-Expires-At", "1970-01-01T00:00:02Z"),
                send(node, "DELETE", path, NONE, "If-Match", "\"" + END + "\""));

        for (Answer answer : answers) {
          assertThat(answer.status()).isEqualTo(204);
          assertThat(answer.header("Stream-Next-Offset")).isEqualTo(END.toString());
          assertThat(answer.header("Stream-Closed")).isEqualTo("true");
        }
        assertThat(streams.requests).extracting(StreamRequest::name).containsOnly("a b/c");
        assertThat(streams.requests)
            .extracting(StreamRequest::action)
            .containsExactly(
                new StreamRequest.SetLifetime(60L, null, END),
                new StreamRequest.SetLifetime(null, 2000L, null),
                new StreamRequest.SetLifetime(null, null, END));
      }
    }
  }

  @Test
  void aPageSeesTheEndOfAStreamWhoseLifetimeItCannotChange() {
    streams.answer(new StreamOutcome.WrongOffset(END));
    Answer late = send(api, "DELETE", "/v1/lifetimes/s", NONE, "If-Match", "-1", "Origin", PAGE);

    assertThat(late.status()).isEqualTo(412);
    assertThat(late.header("Stream-Next-Offset")).isEqualTo(END.toString());
    assertThat(late.header("Access-Control-Expose-Headers")).contains("Stream-Next-Offset");
  }

  @Test
  void aKeepThatNoMasterTakesCountsAsAUse() throws InterruptedException {
    streams.answer(StreamOutcome.refused(new Refusal.Overloaded(1)));

    assertThat(send(api, "DELETE", "/v1/lifetimes/s", NONE).status()).isEqualTo(503);
    assertThat(streams.renewed.poll(30, TimeUnit.SECONDS)).isEqualTo("s");
  }

  static Stream<Arguments> badLifetimes() {
    String time = "2030-01-31T12:00:00Z";
    return Stream.of(
        bad("PUT", "s", "PUT needs the header Stream-TTL or Stream-Expires-At"),
        bad("PUT", "s", "not both", "Stream-TTL", "1", "Stream-Expires-At", time),
        bad("PUT", "s", "Stream-TTL must be a whole number", "Stream-TTL", "-1"),
        bad("PUT", "s", "Stream-TTL must be a whole number", "Stream-TTL", "3153600001"),
        bad("PUT", "s", "must not be repeated", "Stream-TTL", "1", "Stream-TTL", "2"),
        bad("PUT", "s", "RFC 3339", "Stream-Expires-At", "tomorrow"),
        bad("PUT", "s", "year 10000", "Stream-Expires-At", "9999-12-31T23:59:59-18:00"),
        bad("DELETE", "s", "does not apply the header Stream-TTL", "Stream-TTL", "1"),
        bad("DELETE", "s", "If-Match is not valid", "If-Match", "x"),
        bad("DELETE", "__ds/clock", "reserves"));
  }

  @ParameterizedTest
  @MethodSource("badLifetimes")
  void aBadLifetimeGets400WithItsCause(
      String method, String name, String cause, List<String> headers) {
    Answer answer =
        send(api, method, "/v1/lifetimes/" + name, NONE, headers.toArray(String[]::new));

    assertThat(answer.status()).isEqualTo(400);
    assertThat(answer.body()).contains(cause);
    assertThat(streams.requests).isEmpty();
  }

  @Test
  void aLifetimeTakesNoBody() {
    Answer answer = send(api, "PUT", "/v1/lifetimes/s", DATA, "Stream-TTL", "1");

    assertThat(answer.status()).isEqualTo(413);
    assertThat(answer.body()).contains("takes no body");
    assertThat(streams.requests).isEmpty();
  }

  private static Arguments bad(String method, String name, String cause, String... headers) {
    return Arguments.of(method, name, cause, List.of(headers));
  }

  static Stream<Arguments> badRequests() {
    String tooLong = "x".repeat(257);
    return Stream.of(
        bad("PUT", "", "1 to 512 bytes"),
        bad("PUT", "x".repeat(513), "1 to 512 bytes, not 513"),
        bad("POST", "a/", "segment that is empty"),
        bad("DELETE", "a/%2e%2e/b", "segment that is empty"),
        bad("PUT", "__ds/a", "reserves"),
        bad("PUT", "%ff", "UTF-8"),
        bad("PUT", "s", "Content-Type must be a media type", TYPE, "json"),
        bad("PUT", "s", "Content-Type must have", TYPE, "a/" + tooLong),
        bad("PUT", "s", "must not be repeated", "Stream-TTL", "1", "Stream-TTL", "2"),
        bad("PUT", "s", "Stream-TTL must be", "Stream-TTL", "9".repeat(30)),
        bad("PUT", "s", "Stream-TTL must be", "Stream-TTL", "3153600001"),
        bad("PUT", "s", "RFC 3339", "Stream-Expires-At", "2030-01-31T12:00:00"),
        bad("PUT", "s", "RFC 3339", "Stream-Expires-At", "+999999999-01-31T12:00:00Z"),
        bad("PUT", "s", "year 10000", "Stream-Expires-At", "9999-12-31T23:59:59-18:00"),
        bad("PUT", "s", "If-None-Match must be *", "If-None-Match", END.toString()),
        bad("PUT", "s", "Stream-Forked-From is not valid", "Stream-Forked-From", "/messages"),
        bad("PUT", "s", "need Stream-Forked-From", "Stream-Fork-Offset", "-1"),
        bad("PUT", "s", "Stream-Fork-Offset is not valid", "Stream-Fork-Offset", "7"),
        bad("POST", "s", "needs the Content-Type"),
        bad("POST", "s", "not valid JSON", TYPE, "Application/JSON; charset=utf-8"),
        bad("POST", "s", "Stream-Seq must have", TYPE, TEXT, "Stream-Seq", "x".repeat(1025)),
        bad("POST", "s", "Producer-Id must have", TYPE, TEXT, "Producer-Id", tooLong),
        bad("POST", "s", "Producer-Seq must be", TYPE, TEXT, "Producer-Seq", "9007199254740992"),
        bad("PUT", "s", "If-Match is a condition of POST", "If-Match", END.toString()),
        bad("POST", "s", "If-Match is not valid", TYPE, TEXT, "If-Match", "now"),
        bad("POST", "s", "not a list", TYPE, TEXT, "If-Match", "-1, " + END),
        bad("PUT", "s", "Replog-Retention must be log", "Replog-Retention", "7d"),
        bad("POST", "s", "not valid gzip", TYPE, TEXT, "Content-Encoding", "gzip"));
  }

  @ParameterizedTest(name = "{0} {2}")
  @MethodSource("badRequests")
  void badInputNamesItsCause(String method, String name, String cause, List<String> headers) {
    Answer answer = send(api, method, "/v1/stream/" + name, DATA, headers.toArray(String[]::new));

    assertThat(answer.problem()).isEqualTo("invalid-request");
    assertThat(answer.body()).contains(cause);
    assertThat(answer.header("Content-Security-Policy")).isEqualTo("sandbox");
    assertThat(streams.requests).isEmpty();
    await().until(() -> api.bean(MemoryBudget.class).usedBytes() == 0);
  }

  @Test
  void aBodyAboveTheLimitIsRefusedBeforeItArrives() throws IOException {
    try (Socket client = api.connect()) {
      String head = "POST " + PATH + " HTTP/1.1\r\nHost: localhost\r\nContent-Length: ";
      client
          .getOutputStream()
          .write((head + (BodyCollector.MAX_BYTES + 1) + "\r\n\r\n").getBytes(UTF_8));

      assertThat(Api.answers(client, 1).getFirst()).startsWith("HTTP/1.1 413");
    }
  }

  @Test
  void aBodyIsStoredAsItCameUnlessItsEncodingIsNamed() throws IOException {
    byte[] packed = OrdinaryBodiesTest.gzip(DATA);
    byte[] utf16 = {(byte) 0xff, (byte) 0xfe, 'a', 0};

    send(api, "POST", PATH + "?unknown=1", packed, TYPE, TEXT);
    send(api, "POST", PATH, utf16, TYPE, "text/plain; charset=unknown");
    send(api, "POST", PATH, packed, TYPE, TEXT, "Content-Encoding", "gzip");

    assertThat(streams.requests)
        .extracting(request -> request.action().body().data())
        .containsExactly(packed, utf16, DATA);
  }

  @Test
  void anotherMethodLearnsOfAllThatAStreamHas() {
    assertThat(send(api, "PATCH", PATH, DATA).header("Allow"))
        .isEqualTo("GET,HEAD,PUT,POST,DELETE");
  }

  @Test
  void anOutcomeThatIsNoSuccessIsAProblem() {
    assertProblem(new StreamOutcome.Failed(new AppendOutcome.Unknown(1, 1)), 504, "producer");
    assertProblem(StreamOutcome.refused(new Refusal.NoQuorum(2, 1)), 503, "majority");
    assertProblem(StreamOutcome.refused(new Refusal.NotMaster("http://m")), 421, "http://m");
    assertProblem(new StreamOutcome.TableFull(9, false), 507, "replog.streams.memory");
    assertProblem(new StreamOutcome.TableFull(9, true), 507, "replog.streams.producer-age");
    assertProblem(new StreamOutcome.Disabled(), 403, "replog.streams.enabled");
  }

  private void assertProblem(StreamOutcome outcome, int status, String cause) {
    streams.answer(outcome);
    Answer answer = send(api, "POST", PATH, DATA, TYPE, TEXT);

    assertThat(answer.json()).containsEntry("status", status);
    assertThat(answer.body()).contains(cause);
  }

  @Test
  void onlyAPageOfAnAllowedOriginWritesAndSeesTheProtocolsHeaders() {
    Answer allowed = send(api, "POST", PATH, DATA, TYPE, TEXT, "Origin", PAGE);
    Answer foreign = send(api, "POST", PATH, DATA, TYPE, TEXT, "Origin", "https://other.example");

    assertThat(allowed.header("Access-Control-Allow-Origin")).isEqualTo(PAGE);
    assertThat(allowed.header("Access-Control-Expose-Headers"))
        .contains("Stream-Next-Offset", "Stream-Up-To-Date", "Producer-Expected-Seq", "ETag");
    assertThat(foreign.problem()).isEqualTo("cross-site");
    assertThat(streams.requests).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({
    "'', 3",
    "'Stream-Forked-From: /v1/stream/a\r\n', 1",
    "'Replog-Max-Appends: 1\r\n', 1"
  })
  void pipelinedWritesOverlapButNoneOvertakesAForkOrACap(String header, int begun)
      throws IOException {
    streams.outcome = new CompletableFuture<>();
    String put = "PUT " + PATH + " HTTP/1.1\r\nHost: localhost\r\n" + header + "\r\n";
    try (Socket client = api.connect()) {
      client.getOutputStream().write(put.repeat(3).getBytes(UTF_8));
      await().during(Duration.ofMillis(200)).until(() -> streams.requests.size() == begun);
      streams.outcome.complete(new StreamOutcome.Created(true, TEXT, END, false, Caps.NONE));

      assertThat(Api.answers(client, 3))
          .allMatch(answer -> answer.contains("http://localhost" + PATH + "\r\n"));
    }
  }

  @Test
  void aStandbyHoldsAndForwardsEveryMethodWithItsHeaders() throws IOException {
    try (Api standby = Api.holding(Duration.ofMinutes(1))) {
      standby.node.view = FakeNode.view(NodeRole.STANDBY, List.of());
      RecordedStreams own = recorded(standby);
      own.answer(StreamOutcome.refused(new Refusal.NotActive("nobody leads")));
      streams.answer(new StreamOutcome.Created(true, TEXT, END, true, Caps.NONE));
      String path = "/v1/stream/a%20b/%C3%A9%3F";
      String[] fork = {
        "Stream-Forked-From",
        PATH,
        "Stream-Fork-Offset",
        END.toString(),
        "Stream-Fork-Sub-Offset",
        "2",
        "Stream-TTL",
        "60",
        "Replog-Retention",
        "log",
        "Stream-Closed",
        "TRUE",
        "X-Forwarded-Proto",
        "https"
      };
      var held = standby.later(request(standby, "PUT", path, NONE, fork));
      await().until(() -> own.requests.size() > 1);
      own.answer(StreamOutcome.refused(new Refusal.NotMaster("http://127.0.0.1:" + api.port())));

      assertThat(held.join().response().headers().allValues("Location"))
          .containsExactly("https://127.0.0.1:" + standby.port() + path);
      assertThat(streams.requests).containsExactly(own.requests.getFirst());
      assertThat(((StreamRequest.Create) streams.requests.getFirst().action()).trimmedWithLog())
          .isTrue();
      assertThat(streams.requests.getFirst().name()).isEqualTo("a b/é?");

      Producer producer = new Producer("p", 1, 2);
      streams.answer(new StreamOutcome.Appended(true, END, false, producer, 7));
      byte[] packed = OrdinaryBodiesTest.gzip(DATA);
      String[] append = {
        TYPE,
        TEXT,
        "Producer-Id",
        "p",
        "Producer-Epoch",
        "1",
        "Producer-Seq",
        "2",
        "Stream-Seq",
        "z"
      };
      Answer duplicate = send(standby, "POST", PATH, packed, append);
      assertThat(Receipt.parse(duplicate.header(Receipt.HEADER)))
          .isEqualTo(new Receipt(7, api.node.cluster().history(), producer));

      assertThat(duplicate.status()).isEqualTo(204);
      assertThat(duplicate.header("Stream-Next-Offset")).isEqualTo(END.toString());
      assertThat(duplicate.header("Producer-Seq")).isEqualTo("2");
      assertThat(duplicate.header("Replog-Forwarded-By")).isEqualTo("master-0");
      var forwarded = (StreamRequest.Append) streams.requests.getLast().action();
      assertThat(forwarded.body().data()).isEqualTo(packed);
      assertThat(forwarded.producer()).isEqualTo(producer);
      assertThat(forwarded.seq()).isEqualTo("z");

      streams.answer(new StreamOutcome.WrongOffset(END));
      Answer late = send(standby, "POST", PATH, DATA, TYPE, TEXT, "If-Match", "\"-1\"");

      assertThat(late.problem()).isEqualTo("offset-mismatch");
      assertThat(late.header("Stream-Next-Offset")).isEqualTo(END.toString());
      assertThat(((StreamRequest.Append) streams.requests.getLast().action()).ifMatch())
          .isEqualTo(Offset.BEGINNING);

      streams.answer(new StreamOutcome.ReaderStored());
      String position = "/v1/readers/a%20worker/chat/1";
      assertThat(
              send(standby, "PUT", position, (END + "\n").getBytes(UTF_8), "If-Match", "-1")
                  .status())
          .isEqualTo(204);
      assertThat(streams.requests.getLast().name()).isEqualTo("chat/1");
      assertThat(streams.requests.getLast().action())
          .isEqualTo(new StreamRequest.StoreReader("a worker", END, Offset.BEGINNING));
      assertThat(standby.delete(position).status()).isEqualTo(204);
      assertThat(streams.requests.getLast().action())
          .isEqualTo(new StreamRequest.StoreReader("a worker", null, null));
      assertThat(send(standby, "PUT", position, NONE).body())
          .contains("the body must be an offset");
      assertThat(standby.delete("/v1/readers/chat").body()).contains("READER/NAME");

      streams.answer(new StreamOutcome.Gone());
      assertThat(standby.delete(PATH).problem()).isEqualTo("gone");
      await().until(() -> standby.bean(MemoryBudget.class).usedBytes() == 0);
    }
  }

  @Test
  void streamsShareTheRateOfATokenAndOnlyAnOperatorImports() throws IOException {
    Tokens tokens =
        Tokens.parse("bulk append token-of-a-bulk-loader\nadmin operate token-of-an-operator");
    String[] bulk = {TYPE, TEXT, "Authorization", "Bearer token-of-a-bulk-loader"};
    String[] admin = {TYPE, TEXT, "Authorization", "Bearer token-of-an-operator"};
    try (Api guarded =
        Api.guarded(new AccessSettings(() -> tokens, TestIdentities.tls("ours"), false, false))) {
      RecordedStreams own = recorded(guarded);
      String target = "/messages?import=true&expectedSequence=1";

      assertThat(send(guarded, "POST", target, DATA, bulk).json())
          .containsEntry("needs", "operate");
      assertThat(send(guarded, "POST", target, DATA, admin).status()).isEqualTo(201);
      assertThat(guarded.node.appends).extracting(AppendRequest::key).containsExactly("");

      assertThat(send(guarded, "POST", PATH, DATA, bulk).status()).isEqualTo(204);
      assertThat(own.requests.getFirst().token()).isEqualTo("bulk");
      byte[] longest = OrdinaryBodiesTest.gzip(new byte[BodyCollector.MAX_BYTES]);
      String[] packed = {bulk[0], bulk[1], bulk[2], bulk[3], "Content-Encoding", "gzip"};
      await()
          .atMost(Duration.ofMinutes(1))
          .pollInterval(Duration.ZERO)
          .until(
              () -> {
                own.requests.clear();
                return send(guarded, "POST", PATH, longest, packed)
                    .body()
                    .contains("replog.max-token-bytes-per-second");
              });
    }
  }

  /** The empty key makes a frame one of a stream. */
  @Test
  void onlyAnImportGivesMessagesTheEmptyKey() {
    String entry = "{\"message\":\"\\u001estream delete s\"";

    assertThat(api.post("/messages", entry + "}").status()).isEqualTo(201);
    assertThat(api.post("/messages?import=false", entry + "}").status()).isEqualTo(201);
    assertThat(api.post("/messages", entry + ",\"key\":\"\"}").status()).isEqualTo(400);
    assertThat(api.post("/messages", entry + "}", "Idempotency-Key", "").status()).isEqualTo(400);
    assertThat(api.post("/messages?import=true", entry + ",\"key\":\"k\"}").status())
        .isEqualTo(400);

    assertThat(api.node.appends).extracting(AppendRequest::key).containsExactly(null, null);
    assertThat(streams.requests).isEmpty();
  }

  @Tag("slow")
  @Test
  void theClientImportsAFrameThatIsTooLongAsJson() throws Exception {
    String part = "é\n" + "\0".repeat((1 << 20) - 3);
    try (ReplogClient client = new ReplogClient(URI.create("http://127.0.0.1:" + api.port()))) {
      var _ =
          client.importStreamEntries(
              new io.replog.client.Append(
                  Collections.nCopies(16, part), "1", false, null, null, 1L));
    }

    AppendRequest request = api.node.appends.getFirst();
    assertThat(request.key()).isEmpty();
    assertThat(request.expectedSequence()).isEqualTo(1);
    assertThat(request.payloads()).hasSize(16).allMatch(one -> new String(one, UTF_8).equals(part));
  }

  @Test
  void onlyAnImportTakesBase64AndOnlyThatOfUtf8() {
    String target = "/messages?body=base64&import=";

    assertThat(api.post(target + false, "YQ==").status()).isEqualTo(400);
    assertThat(api.post(target + true, "YQ==\n!").body()).contains("line 2", "not Base64");
    assertThat(api.post(target + true, "/w==").body()).contains("line 1", "not UTF-8");
    assertThat(api.post(target + true, "\n").status()).isEqualTo(400);
    assertThat(api.node.appends).isEmpty();
    assertThat(api.post(target + true, "\ufeffYQ\r\n\r\nYg==").status()).isEqualTo(201);
    assertThat(api.node.appends.getFirst().size()).isEqualTo(2);
  }

  @Tag("slow")
  @Test
  void anImportTakesAFrameThatIsLongerThanOtherBodies() {
    String part = "\"" + "\\u0000".repeat(900_000) + "\"";

    assertThat(
            api.post("/messages?import=true", "{\"messages\":[" + part + "," + part + "]}")
                .status())
        .isEqualTo(201);
    assertThat(api.node.appends.getFirst().size()).isEqualTo(1_800_000);
  }
}
