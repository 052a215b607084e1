package io.replog.http.compaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.stream.Caps;
import io.replog.core.stream.Offset;
import io.replog.core.stream.Producer;
import io.replog.core.stream.Receipt;
import io.replog.core.stream.StreamSettings;
import io.replog.http.harness.Api;
import io.replog.http.harness.ScriptedStreams;
import io.replog.http.request.CapHeaders;
import java.net.http.HttpRequest.BodyPublishers;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Caps and cuts over HTTP. The simulator checks their rules. */
@Timeout(60)
class FloorsTest {
  private static final String STREAM = "/v1/stream/s";

  @AutoClose private final Api api = Api.start();
  private final ScriptedStreams streams = new ScriptedStreams(api.node);

  @ParameterizedTest
  @CsvSource({"2, 0", "0, 5", "3, 6"})
  void noKindOfReadServesACachedAppendBelowACap(long appends, long bytes) {
    streams.create(
        "s",
        new StreamSettings(
            "application/json", null, null, false, null, new Caps(appends, bytes, 0)));
    String first = streams.append("s", "111");
    String second = streams.append("s", "222");
    streams.store("s", "late", first);
    assertThat(api.get(STREAM).body()).isEqualTo("[111,222]");
    streams.append("s", "333");
    streams.append("s", "444");

    for (String query : List.of("", "?last=9", "?offset=-1&live=long-poll", "?offset=" + second)) {
      assertThat(api.get(STREAM + query).body()).as(query).isEqualTo("[333,444]");
    }
    assertThat(api.get(STREAM).header("Replog-Skipped")).isEqualTo("2");
    for (Api.Answer behind :
        List.of(
            api.get(STREAM + "?offset=" + first),
            api.get(STREAM + "?live=sse&offset=" + first),
            poll(first),
            claim("late"))) {
      assertThat(behind.body())
          .contains("\"status\":410", "\"resumeOffset\":\"" + second, "has a cap");
    }
    assertThat(claim("late").status()).as("the lease keeps a worker from spinning").isEqualTo(204);
    for (Api.Answer fresh : List.of(poll("-1"), claim("new"))) {
      assertThat(fresh.body()).contains("\"skipped\":2", "[333,444]");
    }
    assertThat(api.get("/v1/streams").body())
        .contains("\"skipped\":2,\"remainingBytes\":6", "\"lag\":2,\"behindRetention\":true");
  }

  @Test
  void aCutChangesTheTagAndReachesALiveReader() {
    streams.create("s", "text/plain");
    String end = streams.append("s", "secret");
    String tag = api.get(STREAM).header("ETag");
    var waiting = api.later(api.request(STREAM + "?live=long-poll&offset=" + end).build());
    Awaitility.await().until(() -> streams.followed.get() == 1);
    streams.cutAtEnd("s");

    Api.Answer cut = api.get(STREAM, "If-None-Match", tag);
    assertThat(cut.status()).isEqualTo(200);
    assertThat(cut.body()).isEmpty();
    assertThat(api.send(api.request(STREAM).HEAD().build()).header("ETag"))
        .isEqualTo(cut.header("ETag"));
    var fromBeginning = api.later(api.request(STREAM + "?live=long-poll&offset=-1").build());
    streams.append("s", "next");
    assertThat(List.of(waiting.join().body(), fromBeginning.join().body())).containsOnly("next");
  }

  @Test
  void aReceiptIsCheckedBelowACutAndYieldsNoData() {
    streams.create("s", "text/plain");
    String offset = streams.append("s", "own");
    streams.append("s", "other");
    streams.cutAtEnd("s");
    streams.append("s", "later");
    Receipt receipt = new Receipt(1, api.node.cluster().history() + 1, new Producer("p", 0, 0));
    String check = STREAM + "?replog-receipt=" + receipt + "&offset=";

    Api.Answer held = api.get(check + offset);
    assertThat(held.status()).isEqualTo(204);
    assertThat(held.header("Stream-Next-Offset")).isEqualTo(offset);
    assertThat(held.header(Receipt.HEADER))
        .isEqualTo("" + receipt.renewed(api.node.cluster().history()));
    assertThat(api.get(check + new Offset(1, 0)).body())
        .contains("\"status\":410", "other data")
        .doesNotContain("resumeOffset");
    for (String wrong : List.of("-1", "now")) {
      assertThat(api.get(check + wrong).body()).contains("\"status\":400", "a receipt needs");
    }
    assertThat(api.get(STREAM + "?replog-receipt=7&offset=" + offset).body())
        .contains("\"status\":400", "must be a value of Replog-Receipt");
    streams.delete("s");
    assertThat(api.get(check + offset).status()).isEqualTo(404);
  }

  @Test
  void badCapsAndOffsetsGet400WithTheCause() {
    for (String header : CapHeaders.ALL) {
      for (String value : List.of("0", "-1", "1.5", "1d", "", "1,2", "9".repeat(20))) {
        Api.Answer answer =
            api.send(api.request(STREAM, header, value).PUT(BodyPublishers.noBody()).build());
        assertThat(answer.status()).isEqualTo(400);
        assertThat(answer.body()).contains(header + " must be a whole number from 1");
      }
    }
    for (String offset : List.of("", "7", "now", "{}")) {
      assertThat(api.put("/v1/starts/s", offset).body())
          .contains("\"status\":400", "must be an offset");
    }
  }

  private Api.Answer poll(String offset) {
    return api.post("/v1/poll?wait=0", "{\"streams\":{\"s\":\"" + offset + "\"}}");
  }

  private Api.Answer claim(String reader) {
    return api.post("/v1/claims/" + reader + "?prefix=s&wait=0&limit=100", "{}");
  }
}
