package io.replog.http.read;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.replog.http.harness.Api;
import io.replog.http.harness.Api.Answer;
import io.replog.http.harness.FakeNode;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests reads from a time. An append has the timestamp 1000 plus its first sequence. */
@Timeout(60)
class SinceTest {
  private static final String EVENTS = "text/event-stream";
  @AutoClose private static final Api api = Api.start();
  private final FakeNode node = api.node;

  @BeforeEach
  void appendFour() {
    await().until(() -> node.listeners() == 0);
    node.forgetAll();
    node.append("m1");
    node.append("m2", "m3");
    node.append("m4");
  }

  private static List<String> messages(Answer answer) {
    assertThat(answer.status()).as(answer.body()).isEqualTo(200);
    return Pattern.compile("m\\d+")
        .matcher(answer.body())
        .results()
        .map(found -> found.group())
        .toList();
  }

  @ParameterizedTest
  @CsvSource({
    "0, m1",
    "1002, m2",
    "1003, m4",
    "1970-01-01T00:00:01.002Z, m2",
    "1970-01-01T01:00:01.004+01:00, m4"
  })
  void everyFormatBeginsAtTheTime(String since, String first) {
    for (String format : List.of("application/json", "application/x-ndjson", EVENTS)) {
      assertThat(messages(api.get("/messages?limit=1&since=" + since, "Accept", format)))
          .containsExactly(first);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "&wait=50", "&atLeast=4&wait=60000"})
  void aTimeAfterTheLogGivesTheCursorOfItsEnd(String waiting) {
    assertThat(api.get("/messages?since=2000" + waiting).json())
        .containsEntry("messages", List.of())
        .containsEntry("next", 5)
        .containsEntry("cursor", api.get("/messages").json().get("cursor"));
  }

  @ParameterizedTest
  @CsvSource({"&wait=30000, application/json", "&concern=majority, text/event-stream"})
  void aWaitingReaderSkipsOlderEntriesThatArriveLater(String query, String format) {
    CompletableFuture<Answer> answer =
        api.later(api.request("/messages?since=1007&limit=1" + query, "Accept", format).build());
    await().until(() -> node.listeners() == 1);
    List.of("m5", "m6", "m7").forEach(node::append);
    assertThat(messages(answer.join())).containsExactly("m7");
  }

  @Test
  void aMajorityReadShowsNoUncommittedEntry() {
    node.appendUncommitted("m5");
    node.appendUncommitted("m6");
    assertThat(api.get("/messages?since=1006&concern=majority").json())
        .containsEntry("messages", List.of())
        .containsEntry("next", 5);
    assertThat(messages(api.get("/messages?since=1006&limit=1&concern=local", "Accept", EVENTS)))
        .containsExactly("m6");
  }

  @Test
  void aStreamThatReconnectsContinuesAtItsLastEvent() {
    assertThat(
            messages(api.get("/messages?since=0&limit=1", "Accept", EVENTS, "Last-Event-ID", "2")))
        .containsExactly("m3");
  }

  @ParameterizedTest
  @ValueSource(strings = {"2026-11-22T10:00:00", "soon", "1&from=1", "1&after=0-00000000"})
  void anAmbiguousStartIsRejected(String since) {
    Answer answer = api.get("/messages?since=" + since);
    assertThat(answer.status()).isEqualTo(400);
    assertThat(answer.body()).contains("since");
  }

  @Test
  void trimmedEntriesAreNotSkippedSilently() {
    try (Api trimmed = Api.start()) {
      trimmed.node.beginAfter(9, node.log().lastHash()); // entry 9 had the timestamp 1
      trimmed.node.append("m10");
      assertThat(trimmed.get("/messages?since=1").json())
          .containsEntry("status", 410)
          .containsEntry("firstSequence", 10);
      assertThat(messages(trimmed.get("/messages?since=2"))).containsExactly("m10");
    }
  }

  @Tag("slow")
  @Test
  void aReadInTheMiddleOfTenMegabytesReadsLittleOfThem() {
    for (int sequence = 5; sequence <= 10_000; sequence++) {
      node.append("m" + sequence + " ".repeat(1000));
    }
    for (String start : List.of("since=7000", "from=6000")) {
      long before = node.reads.bytes();
      assertThat(messages(api.get("/messages?limit=1&" + start))).containsExactly("m6000");
      assertThat(node.reads.bytes() - before).as(start).isBetween(1L, 200_000L);
    }
  }
}
