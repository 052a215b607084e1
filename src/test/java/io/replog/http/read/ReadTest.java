package io.replog.http.read;

import static io.replog.http.harness.Api.list;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micronaut.http.HttpRequest;
import io.replog.core.Cursor;
import io.replog.http.harness.Api;
import io.replog.http.harness.Api.Answer;
import io.replog.http.harness.FakeNode;
import io.replog.http.harness.SharedApi;
import io.replog.node.api.MasterApi;
import io.replog.node.api.MasterApi.ReadPermit;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests lists of entries: formats, limits, read concerns and long polls. */
class ReadTest {
  @RegisterExtension static final SharedApi shared = new SharedApi();

  private final Api api = shared.get();
  private final FakeNode node = api.node;

  @Test
  void anEmptyLogIsAnEmptyList() {
    assertThat(api.get("/messages").body())
        .isEqualTo(
            "{\"messages\":[],\"from\":1,\"next\":1,\"cursor\":\""
                + Cursor.of(0, node.log().lastHash())
                + "\",\"last\":0,\"committed\":0}");
  }

  @Test
  void theListHasItsFirstAndItsNextSequence() {
    node.append("a");
    node.append("\"b\"\n\u20ac\ud83d\ude00\u0000");

    Answer answer = api.get("/messages");

    assertThat(answer.type()).isEqualTo("application/json");
    assertThat(answer.json())
        .isEqualTo(
            Map.of(
                "cursor", Cursor.of(2, node.log().lastHash()).toString(),
                "messages", List.of("a", "\"b\"\n\u20ac\ud83d\ude00\u0000"),
                "from", 1,
                "next", 3,
                "last", 2,
                "committed", 2));
  }

  @ParameterizedTest
  @CsvSource({
    "from=2,                  b c d e, 2, 6",
    "limit=2,                 a b,     1, 3",
    "from=2&limit=2,          b c,     2, 4",
    "from=5&limit=9,          e,       5, 6",
    "from=5&limit=9223372036854775807, e, 5, 6",
    "from=6,                  '',      6, 6",
    "from=99&limit=1,         '',      99, 99",
  })
  void aPageMayBeginAndEndWithinABatch(String query, String messages, int from, int next) {
    node.append("a");
    node.append("b", "c", "d");
    node.append("e");

    Map<String, Object> page = api.get("/messages?" + query).json();

    assertThat(list(page.get("messages")).stream().map(Object::toString))
        .containsExactly(messages.isEmpty() ? new String[0] : messages.split(" "));
    assertThat(page)
        .containsEntry("from", from)
        .containsEntry("next", next)
        .containsEntry("last", 5);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "from=0", "from=-1", "from=x", "from=", "from=1.5", "from=1,000",
            "from=99999999999999999999",
        "limit=0", "limit=x", "from=1&from=2", "form=5", "concern=most", "concern=locale",
            "wait=-1",
        "wait=60001", "wait=x", "atLeast=0", "atLeast=x"
      })
  void anInvalidParameterIsNamedInTheProblem(String query) {
    Answer answer = api.get("/messages?" + query);

    assertThat(answer.status()).isEqualTo(400);
    assertThat(answer.problem()).isEqualTo("invalid-request");
    assertThat(answer.json().get("detail").toString()).contains(query.split("=", 2)[0]);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "*/* | application/json",
        "application/* | application/json",
        "text/html, */*;q=0.1 | application/json",
        "application/x-ndjson | application/x-ndjson",
        "application/json;q=0.5, application/x-ndjson | application/x-ndjson",
        "application/x-ndjson;q=0.1, application/json;q=0.2 | application/json",
        "application/json;q=0, application/x-ndjson;q=0.1 | application/x-ndjson",
      })
  void theAcceptHeaderSelectsTheFormat(String accept, String type) {
    assertThat(api.get("/messages", "Accept", accept).type()).isEqualTo(type);
  }

  @Test
  void aLineOfNdjsonIsAnEntryWithItsHash() {
    node.append("a");
    node.outcome = request -> node.append("x");

    Answer answer = api.get("/messages", "Accept", "application/x-ndjson");

    assertThat(answer.body())
        .isEqualTo(
            "{\"sequence\":1,\"epoch\":1,\"timestamp\":1001,\"message\":\"a\",\"hash\":\""
                + node.log().lastHash()
                + "\",\"cursor\":\""
                + Cursor.of(1, node.log().lastHash())
                + "\"}\n");
  }

  @Test
  void anEntryHasItsIdempotencyKey() {
    api.post("/messages", "{\"message\":\"a\"}", "Idempotency-Key", "k");

    assertThat(api.get("/messages", "Accept", "application/x-ndjson").json())
        .containsEntry("key", "k");
  }

  @Test
  void anEmptyLogIsAnEmptyNdjsonBody() {
    Answer answer = api.get("/messages", "Accept", "application/x-ndjson");

    assertThat(answer.status()).isEqualTo(200);
    assertThat(answer.body()).isEmpty();
  }

  @Test
  void aMajorityReadEndsAtTheCommittedSequence() {
    node.append("a");
    node.appendUncommitted("b");

    assertThat(api.get("/messages").json())
        .containsEntry("messages", List.of("a", "b"))
        .containsEntry("last", 2)
        .containsEntry("committed", 1);
    assertThat(api.get("/messages?concern=majority").json())
        .containsEntry("messages", List.of("a"))
        .containsEntry("next", 2)
        .containsEntry("last", 1);
  }

  @Test
  void aLinearizableReadNeedsAConfirmedMaster() {
    node.append("a");
    node.appendUncommitted("b");
    node.permit = new ReadPermit.Granted(1);
    assertThat(api.get("/messages?concern=linearizable").json())
        .containsEntry("messages", List.of("a"));

    node.permit = new MasterApi.NotMaster("http://m:8080");
    Answer misdirected = api.get("/messages?concern=linearizable");
    assertThat(misdirected.status()).isEqualTo(421);
    assertThat(misdirected.problem()).isEqualTo("not-master");
    assertThat(misdirected.json()).containsEntry("active", "http://m:8080");

    node.permit = new ReadPermit.NoQuorum(2, 1);
    Answer alone = api.get("/messages?concern=linearizable");
    assertThat(alone.status()).isEqualTo(503);
    assertThat(alone.problem()).isEqualTo("no-quorum");
    assertThat(alone.header("Retry-After")).isEqualTo("1");

    node.permit = new ReadPermit.Overloaded();
    Answer busy = api.get("/messages?concern=linearizable");
    assertThat(busy.status()).isEqualTo(503);
    assertThat(busy.problem()).isEqualTo("overloaded");
  }

  @Test
  void aLongPollReturnsWhenTheEntryIsAppended() {
    CompletableFuture<Answer> poll = api.later(api.request("/messages?wait=20000&from=2").build());
    await().until(() -> node.listeners() == 1);
    node.append("a");
    assertThat(poll).isNotDone();
    node.append("b");

    assertThat(poll.join().json()).containsEntry("messages", List.of("b"));
    await().until(() -> node.listeners() == 0);
  }

  @Test
  void aLongPollThatTimesOutReturnsAnEmptyList() {
    Answer answer = api.get("/messages?wait=100");

    assertThat(answer.status()).isEqualTo(200);
    assertThat(answer.json()).containsEntry("messages", List.of());
    assertThat(node.listeners()).isZero();
  }

  @ParameterizedTest
  @CsvSource({"60000, 45000", "45001, 45000", "44999, 44999", "0, 0"})
  void theLongestPollEndsBeforeProxiesTimeOut(long requestedMs, long waitedMs) {
    assertThat(
            ReadParameters.ofList(HttpRequest.GET("/messages?wait=" + requestedMs), true, true)
                .maxWait())
        .hasMillis(waitedMs);
  }

  @Test
  void aLongPollEndsWhenTheClientDisconnects() throws Exception {
    try (Socket socket = api.connect()) {
      socket
          .getOutputStream()
          .write(
              "GET /messages?wait=60000 HTTP/1.1\r\nHost: localhost\r\n\r\n"
                  .getBytes(StandardCharsets.US_ASCII));
      await().until(() -> node.listeners() == 1);
    }
    await().until(() -> node.listeners() == 0);
  }

  @Test
  void aReadAtANodeThatIsBehindTimesOutWith503() {
    node.append("a");

    assertThat(api.get("/messages?atLeast=1").status()).isEqualTo(200);
    Answer behind = api.get("/messages?atLeast=2&wait=50");

    assertThat(behind.status()).isEqualTo(503);
    assertThat(behind.problem()).isEqualTo("behind");
    assertThat(behind.json()).containsEntry("atLeast", 2).containsEntry("last", 1);
    assertThat(behind.header("Retry-After")).isEqualTo("1");
  }

  @Test
  void onlyAMajorityReadWaitsUntilAnEntryOfAnEarlierMasterIsReplaced() {
    node.append("a");
    node.appendUncommitted("of an earlier master");

    assertThat(api.get("/messages?atLeast=2&wait=20000").json())
        .containsEntry("messages", List.of("a", "of an earlier master"));
    CompletableFuture<Answer> read =
        api.later(api.request("/messages?concern=majority&atLeast=2&wait=20000").build());
    await().until(() -> node.listeners() == 1);
    node.cutAfter(1);
    node.append("my own");

    assertThat(read.join().json()).containsEntry("messages", List.of("a", "my own"));
  }

  @Test
  void aReadReturnsWhenTheNodeHasCaughtUp() {
    CompletableFuture<Answer> read =
        api.later(api.request("/messages?atLeast=2&wait=20000").build());
    await().until(() -> node.listeners() == 1);
    node.append("a", "b");

    assertThat(read.join().json()).containsEntry("messages", List.of("a", "b"));
  }
}
