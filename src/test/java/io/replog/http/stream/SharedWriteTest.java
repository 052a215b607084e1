package io.replog.http.stream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.replog.core.AppendOutcome;
import io.replog.core.NodeRole;
import io.replog.core.Refusal;
import io.replog.core.stream.Call;
import io.replog.core.stream.Caps;
import io.replog.core.stream.Offset;
import io.replog.core.stream.Producer;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamRequest;
import io.replog.http.harness.Api;
import io.replog.http.harness.Api.Answer;
import io.replog.http.harness.ApiDocument;
import io.replog.http.harness.FakeNode;
import io.replog.http.harness.RecordedStreams;
import io.replog.http.response.MemoryBudget;
import java.io.IOException;
import java.net.http.HttpRequest.BodyPublishers;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code POST /v1/writes}. The simulator checks what the master makes of such a request. */
@Timeout(120)
class SharedWriteTest {
  private static final Offset END = new Offset(3, 7);
  private static final String GOOD = "{'stream':'s','append':[1]}";

  @AutoClose private static final Api api = Api.start();

  private final RecordedStreams streams = recorded(api);

  @Test
  void eachKindOfWriteReachesTheMasterAsItWouldAlone() {
    String values = "{'a' : 1.50, '\\ud83d':'é'},\n" + "[".repeat(5000) + "]".repeat(5000);
    Answer answer =
        write(
            "{'stream':'a b/ü','append':[ " + values + " ],'at':'" + END + "','close':true}",
            "{'stream':'b','base64':'\\u0041P\\/\\/AA==','contentType':'image/png','key':'é"
                + " (1)~*'}",
            "{'stream':'c','append':[1],'producer':{'id':'p','epoch':2,'seq':3},'at':null,"
                + "'create':{'ttl':60,'maxAppends':5}}",
            "{'stream':'d','create':{'contentType':'text/plain','retention':'log'}}",
            "{'stream':'e','reader':'r ü','from':'-1','position':'" + END + "'}");

    assertThat(statuses(answer)).containsExactly(204, 204, 204, 204, 204);
    assertThat(streams.requests)
        .extracting(StreamRequest::name)
        .containsExactly("a b/ü", "b", "c", "d", "e");
    assertThat(append(0).body().data()).isEqualTo(values.replace('\'', '"').getBytes(UTF_8));
    assertThat(append(0).ifMatch()).isEqualTo(END);
    assertThat(append(0).close()).isTrue();
    assertThat(append(1).body().data()).containsExactly(0, -1, -1, 0);
    assertThat(append(1).producer()).isEqualTo(new Producer("%C3%A9%20(1)~*", 0, 0));
    assertThat(append(2).producer()).isEqualTo(new Producer("p", 2, 3));
    assertThat(append(2).create().ttlSeconds()).isEqualTo(60);
    assertThat(append(2).create().caps()).isEqualTo(new Caps(5, 0, 0));
    assertThat(append(2).create().contentType()).isEqualTo("application/json");
    assertThat(streams.requests.get(3).creation().trimmedWithLog()).isTrue();
    assertThat(streams.requests.get(4).action())
        .isEqualTo(new StreamRequest.StoreReader("r ü", END, Offset.BEGINNING));
  }

  @Test
  void aResultHasAllThatTheResponseToASingleWriteSays() {
    streams.outcomes.putAll(
        Map.of(
            "new", new StreamOutcome.Appended(false, END, true, new Producer("p", 2, 3), 7),
            "gap", new StreamOutcome.ProducerGap(4, 9),
            "busy", StreamOutcome.refused(new Refusal.Overloaded(1)),
            "unknown", new StreamOutcome.Failed(new AppendOutcome.Unknown(5, 1))));

    Answer answer =
        write(
            List.of("new", "gap", "busy", "unknown").stream()
                .map(name -> "{'stream':'" + name + "','append':[1],'key':'k'}")
                .toArray(String[]::new));

    assertThat(statuses(answer)).containsExactly(200, 409, 503, 504);
    assertThat(answer.body().replace('"', '\''))
        .contains("'offset':'" + END + "','receipt':'", "'closed':true,'epoch':2,'seq':3")
        .contains("'expectedSeq':4,'receivedSeq':9,'problem':{'type':'urn:replog:problem:conflict'")
        .contains("'retryAfter':1");
    ApiDocument.of(api).assertDeclared("POST", "/v1/writes", answer);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          1 | must be a JSON object
          {'append':[1]} | 'stream' is missing
          {'stream':'a//b','append':[1]} | segment that is empty
          {'stream':'\\ud83d','append':[1]} | half a surrogate pair
          {'stream':7,'append':[1]} | must be a string
          {'stream':'s'} | a write needs data
          {'stream':'s','stream':'t'} | occurs twice
          {'stream':'s','apend':[1]} | unknown member 'apend'
          {'stream':'s','append':{'a':1}} | must be an array
          {'stream':'s','append':[]} | at least one element
          {'stream':'s','append':[1],'contentType':'text/plain'} | needs 'base64'
          {'stream':'s','append':[1],'base64':'AA==','contentType':'a/b'} | does not go with
          {'stream':'s','base64':'AA=='} | 'contentType' is missing
          {'stream':'s','base64':'A\\u0141==','contentType':'a/b'} | 'base64' is not valid
          {'stream':'s','base64':'A\\n==','contentType':'a/b'} | 'base64' is not valid
          {'stream':'s','base64':'?','contentType':'a/b'} | 'base64' is not valid
          {'stream':'s','base64':'AA==','contentType':'application/json'} | not valid JSON
          {'stream':'s','append':[1],'at':'now'} | 'at' is not valid
          {'stream':'s','append':[1],'close':'yes'} | true or false
          {'stream':'s','append':[1],'key':''} | 'key' is not valid
          {'stream':'s','append':[1],'key':'k','producer':{}} | does not go with
          {'stream':'s','append':[1],'producer':{'id':'p','epoch':0}} | 'seq' is missing
          {'stream':'s','append':[1],'producer':{'id':'é','epoch':0,'seq':0}} | printable ASCII
          {'stream':'s','append':[1],'create':true} | 'create' must be a JSON object
          {'stream':'s','append':[1],'create':{'ttl':1.5}} | 'ttl' must be a whole number
          {'stream':'s','create':{'ttl':1,'expiresAt':'2100-01-01T00:00:00Z'}} | does not go with
          {'stream':'s','create':{},'key':'k'} | needs data
          {'stream':'s','append':[1],'from':'-1'} | needs 'reader'
          {'stream':'s','reader':'r'} | 'position' is missing
          {'stream':'s','reader':'a/b','position':'-1'} | without a slash
          {'stream':'s','reader':'r','position':'-1','append':[1]} | a write of its own
          """)
  void aBadWriteFailsAloneAndNamesItsCause(String bad, String cause) {
    Answer answer = write(GOOD, bad, GOOD);

    assertThat(statuses(answer)).containsExactly(204, 400, 204);
    assertThat(answer.body().replace("\\\"", "'")).contains(cause);
    assertThat(streams.requests).hasSize(2);
    assertThat(statuses(write(bad))).containsExactly(400);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          `` | not valid JSON
          {'writes':[{'stream':'s','append':[1]} | not valid JSON
          [] | must be a JSON object
          {} | 'writes' is missing
          {'writes':{}} | must be an array
          {'writes':[]} | at least one write
          {'writes':[1],'more':1} | unknown member
          """)
  void aBadBodyStoresNothing(String body, String cause) {
    Answer answer = send(api, body);

    assertThat(answer.status()).isEqualTo(400);
    assertThat(answer.body().replace("\\\"", "'")).contains(cause);
    assertThat(streams.requests).isEmpty();
  }

  @Test
  void aRequestHasAtMostAThousandWritesAndFreesItsMemory() {
    assertThat(write(Collections.nCopies(1001, GOOD).toArray(String[]::new)).body())
        .contains("at most 1000");
    assertThat(streams.requests).isEmpty();
    assertThat(statuses(write(Collections.nCopies(1000, GOOD).toArray(String[]::new))))
        .hasSize(1000);
    await().until(() -> api.bean(MemoryBudget.class).usedBytes() == 0);
  }

  @Test
  void aRequestThatNoMasterTakesIsRefusedAsAWholeAndRenewsItsStreams() {
    streams.answer(StreamOutcome.refused(new Refusal.Overloaded(1)));

    assertThat(write(GOOD, "{'stream':'t','append':[1]}").status()).isEqualTo(503);
    await().untilAsserted(() -> assertThat(streams.renewed).contains("s", "t"));
  }

  @Test
  void aWriteThatFailsAloneRenewsItsStream() {
    streams.outcomes.put("busy", StreamOutcome.refused(new Refusal.Overloaded(1)));

    assertThat(statuses(write(GOOD, "{'stream':'busy','append':[1]}"))).containsExactly(204, 503);
    await().untilAsserted(() -> assertThat(streams.renewed).contains("busy"));
  }

  @Test
  void aStandbyForwardsOnlyARequestOfWhichItHasTakenNothing() throws IOException {
    try (Api standby = Api.holding(Duration.ofMinutes(1))) {
      standby.node.view = FakeNode.view(NodeRole.STANDBY, List.of());
      RecordedStreams own = recorded(standby);
      own.answer(StreamOutcome.refused(new Refusal.NotMaster("http://127.0.0.1:" + api.port())));
      String body = "{'writes':[" + GOOD + ",1,{'stream':'t','append':[2]}]}";

      assertThat(statuses(send(standby, body))).containsExactly(204, 400, 204);
      assertThat(streams.requests).hasSize(2);

      own.outcomes.put("s", new StreamOutcome.Failed(new AppendOutcome.Unknown(5, 1)));
      assertThat(statuses(send(standby, body))).containsExactly(504, 400, 421);
      assertThat(streams.requests).hasSize(2);
    }
  }

  @Test
  void aCommitIsOneRequestAndARepetitionHasEveryOffset() {
    var appended = new StreamOutcome.Appended(true, END, false, new Producer("k", 0, 0), 7);
    streams.answer(new StreamOutcome.Committed(List.of(appended, appended), false));
    String[] writes = {"{'stream':'s','append':[1],'key':'k'}", "{'stream':'t','at':'-1'}"};

    assertThat(commit(writes).body()).contains(END.toString()).doesNotContain("repeated");
    assertThat(streams.requests).hasSize(1);
    assertThat(streams.requests.getFirst().parts().getLast().action())
        .isEqualTo(new StreamRequest.Expect(Offset.BEGINNING));

    streams.answer(
        new StreamOutcome.Committed(
            List.of(appended, new StreamOutcome.Repeated(Offset.BEGINNING)), true));
    Answer repeated = commit(writes);
    assertThat(repeated.json()).containsEntry("repeated", true);
    assertThat(repeated.body()).contains("\"offset\":\"" + END, "\"offset\":\"-1\"");
    ApiDocument.of(api).assertDeclared("POST", "/v1/writes", repeated);
    assertThat(statuses(write(writes[1]))).as("outside a commit").containsExactly(400);
  }

  @Test
  void aPositionInACommitReturnsItsOffset() {
    streams.answer(new StreamOutcome.Committed(List.of(new StreamOutcome.ReaderStored()), false));

    assertThat(commit("{'stream':'s','reader':'r','position':'" + END + "'}").body())
        .contains(END.toString());
  }

  @Test
  void anAppendKeepsAValidTraceparentAndIgnoresAnyOther() {
    String valid = "00-" + "1a".repeat(16) + "-" + "2b".repeat(8) + "-01";
    List<String> invalid =
        List.of(
            "",
            "x",
            valid + "-",
            valid.replace('a', 'A'),
            valid.replace("1a", "00"),
            valid.replace("2b", "00"),
            "ff" + valid.substring(2),
            "0".repeat(5000));
    for (String text : Stream.concat(Stream.of(valid), invalid.stream()).toList()) {
      streams.requests.clear();
      assertThat(
              statuses(
                  write("{'stream':'s','append':[1],'create':{},'traceparent':'" + text + "'}")))
          .containsExactly(204);
      assertThat(api.post("/v1/stream/s", "[1]", "traceparent", text).status()).isEqualTo(204);

      assertThat(streams.requests)
          .hasSize(2)
          .map(request -> ((StreamRequest.Append) request.action()).trace())
          .containsOnly(text.equals(valid) ? valid : null);
    }
    assertThat(statuses(write("{'stream':'s','append':[1],'traceparent':{'a':7}}")))
        .containsExactly(204);
  }

  @Test
  void aLoneAppendTakesTheMemberCreateInAHeader() {
    String create = "{'ttl':60,'call':'%s','callAgeMs':7}".formatted("a".repeat(32));
    write("{'stream':'s','append':[1],'create':" + create + "}");
    api.post("/v1/stream/s", "[1]", "Replog-Create", create.replace('\'', '"'));

    assertThat(streams.requests).hasSize(2);
    assertThat(streams.requests.getLast().creation())
        .isEqualTo(streams.requests.getFirst().creation());
    assertThat(streams.requests.getLast().call()).isEqualTo(new Call("a".repeat(32), 7L));
    for (String bad :
        List.of("true", "{", "{\"call\":\"7\"}", "{\"callAgeMs\":1}", "{\"tll\":1}")) {
      Answer refused = api.post("/v1/stream/s", "[1]", "Replog-Create", bad);
      assertThat(refused.status()).as(bad).isEqualTo(400);
      assertThat(refused.body()).contains("Replog-Create").doesNotContain("the body");
    }
    assertThat(api.post("/v1/stream/s", "[1]", "Replog-Create", "{}", "Stream-TTL", "60").body())
        .contains("belong into that header");
  }

  @Test
  void aRefusedCommitHasTheStatusOfItsFirstFailureAndNamesEachOne() {
    streams.answer(
        new StreamOutcome.CommitRefused(
            new TreeMap<>(
                Map.of(1, new StreamOutcome.WrongOffset(END), 2, new StreamOutcome.NotFound()))));

    Answer refused = commit(GOOD, "{'stream':'t','at':'-1'}", "{'stream':'ü','append':[1]}");

    assertThat(refused.status()).isEqualTo(412);
    assertThat(refused.problem()).isEqualTo("offset-mismatch");
    assertThat(failed(refused)).containsExactly("1 412", "2 404");
  }

  @Test
  void noWriteOfABadCommitReachesTheMaster() {
    assertThat(failed(commit(GOOD, "{'stream':'t'}", "{'stream':'t','append':[],'at':'-1'}")))
        .containsExactly("1 400", "2 400");
    assertThat(commit(GOOD, GOOD).body()).contains("400", "one append for each stream");
    assertThat(
            commit("{'stream':'s','append':[1],'key':'a'}", "{'stream':'t','append':[1],'key':'b'}")
                .body())
        .contains("400", "only one write");
    assertThat(commit(Collections.nCopies(101, GOOD).toArray(String[]::new)).body())
        .contains("400", "at most 100");
    assertThat(send(api, "{'atomic':'maybe','writes':[" + GOOD + "]}").body())
        .contains("400", "atomic");
    assertThat(streams.requests).isEmpty();
  }

  private static Answer commit(String... writes) {
    return send(api, "{'atomic':true,'writes':[" + String.join(",", writes) + "]}");
  }

  private static List<String> failed(Answer answer) {
    return ((List<?>) answer.json().get("failed"))
        .stream()
            .map(one -> ((Map<?, ?>) one).get("index") + " " + ((Map<?, ?>) one).get("status"))
            .toList();
  }

  private StreamRequest.Append append(int index) {
    return (StreamRequest.Append) streams.requests.get(index).action();
  }

  private static RecordedStreams recorded(Api of) {
    var fresh = new RecordedStreams();
    of.node.streams = fresh;
    fresh.answer(new StreamOutcome.Appended(false, END, false, null, 7));
    return fresh;
  }

  private static Answer write(String... writes) {
    return send(api, "{'writes':[" + String.join(",", writes) + "]}");
  }

  private static Answer send(Api to, String body) {
    return to.send(
        to.request("/v1/writes", "Content-Type", "application/json")
            .POST(BodyPublishers.ofString(body.replace('\'', '"')))
            .build());
  }

  private static List<Object> statuses(Answer answer) {
    assertThat(answer.status()).as(answer.body()).isEqualTo(200);
    return ((List<?>) answer.json().get("results"))
        .stream().<Object>map(result -> ((Map<?, ?>) result).get("status")).toList();
  }
}
