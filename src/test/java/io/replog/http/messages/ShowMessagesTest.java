package io.replog.http.messages;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.replog.client.Read;
import io.replog.client.ReplogClient;
import io.replog.core.Cursor;
import io.replog.history.CursorSearch;
import io.replog.history.EntryReader;
import io.replog.history.LastMessages;
import io.replog.history.Reach;
import io.replog.history.Search;
import io.replog.http.compaction.HolesTest;
import io.replog.http.harness.Api;
import io.replog.http.harness.FakeNode;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Reads show only messages. {@link HolesTest} adds holes. */
@Timeout(120)
@Tag("slow")
class ShowMessagesTest {
  private static final String LINES = "application/x-ndjson";
  private static final String EVENTS = "text/event-stream";
  private static final String HEADER = "\u001estream append chat\nhi";

  @AutoClose private static final Api api = Api.start();
  private final FakeNode node = api.node;

  @BeforeEach
  void emptyTheLog() {
    await().until(() -> node.listeners() == 0);
    node.forgetAll();
  }

  @Test
  void everyFormatCountsOnlyMessagesWhateverTheirText() {
    node.appendToStream(HEADER, HEADER);
    node.append(HEADER, "b");
    node.appendToStream(HEADER, "not even a header", HEADER);
    node.appendWithKey(HEADER, "key");
    node.appendToStream(HEADER);

    assertThat(api.get("/messages?show=messages").json())
        .containsEntry("messages", List.of(HEADER, "b", HEADER))
        .containsEntry("sequences", List.of(3, 4, 8))
        .containsEntry("cursor", cursor(8))
        .containsEntry("next", 10)
        .containsEntry("last", 9);
    assertThat(list("limit=2")).containsEntry("cursor", cursor(4)).containsEntry("next", 5);
    for (String type : List.of(LINES, EVENTS)) {
      assertThat(sequences("show=messages&limit=3", type)).containsExactly(3, 4, 8);
      assertThat(sequences("show=messages&limit=1&from=6", type)).containsExactly(8);
      assertThat(sequences("show=messages&limit=1&after=" + cursor(4), type)).containsExactly(8);
      assertThat(sequences("show=messages&limit=1&since=1005", type)).containsExactly(8);
      assertThat(sequences("show=messages&limit=2&last=2", type)).containsExactly(4, 8);
      assertThat(sequences("show=messages&limit=3&last=" + Long.MAX_VALUE, type))
          .containsExactly(3, 4, 8);
    }
    assertThat(api.get("/messages?show=streams").body()).contains("must be entries or messages");
  }

  @Test
  void onlyShowEntriesHasTheEntriesOfStreams() throws Exception {
    node.append("a");
    node.appendToStream(HEADER);

    assertThat(api.get("/messages").json()).containsEntry("messages", List.of("a"));
    assertThat(list("show=entries"))
        .containsEntry("messages", List.of("a", HEADER))
        .doesNotContainKey("sequences");
    assertThat(sequences("limit=2", LINES)).containsExactly(1);
    assertThat(sequences("limit=1&last=1", EVENTS)).containsExactly(1);
    assertThat(sequences("show=entries&limit=2", LINES)).containsExactly(1, 2);
    assertThat(sequences("show=entries&limit=2", EVENTS)).containsExactly(1, 2);
    assertThat(list("")).containsEntry("sequences", List.of(1));
    assertThat(list("limit=1")).as("nothing is skipped").doesNotContainKey("sequences");
    try (var client = new ReplogClient(URI.create("http://127.0.0.1:" + api.port()))) {
      List<Long> seen = new ArrayList<>();
      client.log().showEntries().read(new Read(0, null, null), entry -> seen.add(entry.sequence()));
      client.read(new Read(0, null, null), one -> seen.add(one.sequence()));
      assertThat(seen).containsExactly(1L, 2L, 1L);
    }
    assertThat(
            api.post("/messages", "{\"message\":\"b\"}", "Prefer", "return=representation").json())
        .containsEntry("messages", List.of("a", "b"));
  }

  @Test
  void theCursorOfAnEmptyListNamesTheLastMessageOrTheBeginning() {
    node.appendToStream(HEADER);
    assertThat(list("")).containsEntry("cursor", cursor(0)).containsEntry("next", 2);

    node.append("a");
    node.appendToStream(HEADER, HEADER);
    for (String start :
        List.of(
            "from=4",
            "from=5",
            "last=0",
            "since=9999",
            "after=" + cursor(2),
            "after=" + cursor(3))) {
      assertThat(list(start + "&wait=1"))
          .as(start)
          .containsEntry("messages", List.of())
          .containsEntry("cursor", cursor(2))
          .containsEntry("next", 5);
    }
    assertThat(list("from=9")).containsEntry("cursor", null).containsEntry("next", 9);
  }

  @Test
  void aWaitEndsOnlyWithAMessage() {
    node.append("a");
    for (String start : List.of("after=" + cursor(1), "last=0", "last=0&concern=linearizable")) {
      var poll = poll(start);
      node.appendToStream(HEADER);
      await().during(Duration.ofMillis(100)).until(() -> !poll.isDone() && node.listeners() == 1);
      node.append("b");
      assertThat(poll.join().json()).containsEntry("messages", List.of("b"));
    }
  }

  @Test
  void aMessageThatReplacesASkippedEntryIsNotMissed() throws Exception {
    node.append("a");
    node.appendToStream(HEADER, HEADER, HEADER);
    var poll = poll("after=" + cursor(1));
    try (var tail =
        new BufferedReader(
            new InputStreamReader(
                api.stream("/messages?show=messages&limit=2", "Accept", EVENTS), UTF_8))) {
      while (!tail.readLine().startsWith("id: 1-")) {}
      node.cutAfter(1);
      node.append("b");

      assertThat(poll.join().json()).containsEntry("messages", List.of("b"));
      assertThat(tail.lines().filter(line -> line.matches("(id|event): .*")))
          .containsExactly("id: " + cursor(2));
    }
  }

  @Test
  void aMessageThatIsRolledBackDuringAWaitIsAnError() {
    node.append("a");
    node.appendToStream(HEADER);
    var poll = poll("after=" + cursor(1));
    node.cutAfter(0);
    node.append("b", "c", "d");
    assertThat(poll.join().problem()).isIn("rolled-back", "log-truncated");
  }

  @Test
  void theCommonCursorOfARollbackNamesAMessage() throws Exception {
    node.append("a");
    node.appendToStream(HEADER, HEADER);
    node.append("lost");
    String lost = cursor(4);
    try (var tail =
        new BufferedReader(
            new InputStreamReader(
                api.stream("/messages?show=messages&limit=3", "Accept", EVENTS), UTF_8))) {
      while (!tail.readLine().equals("id: " + lost)) {}
      node.cutAfter(3);
      node.append("b");

      assertThat(tail.lines().filter(line -> line.matches("(id|event): .*")))
          .containsExactly("event: log-truncated", "id: " + cursor(1), "id: " + cursor(4));
    }
    assertThat(list("after=" + lost)).containsEntry("commonCursor", cursor(1));
    assertThat(list("show=entries&after=" + lost)).containsEntry("commonCursor", cursor(3));
  }

  /** The dashboard asks this after every append to a stream. */
  @Test
  void anEmptyListOfRecordsReadsNoEarlierEntries() {
    for (int frame = 0; frame < 20; frame++) {
      node.appendToStream("x".repeat(100_000));
    }
    node.appendToStream(HEADER);
    long before = node.reads.bytes();
    assertThat(sequences("show=messages&from=21", LINES)).isEmpty();
    assertThat(node.reads.bytes() - before).isLessThan(500_000);
  }

  @Test
  void aReadCrossesLongRunsOfStreamEntriesOneBufferAtATime() throws Exception {
    List<Integer> messages = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      messages.add((int) node.append("m").lastSequence());
      node.appendToStream("x".repeat(300_000));
      for (int frame = 0; frame < 30; frame++) {
        node.appendToStream(Collections.nCopies(100, "x".repeat(500)).toArray(String[]::new));
      }
    }
    long last = node.log().lastSequence();
    assertThat(list("")).containsEntry("sequences", messages).containsEntry("next", (int) last + 1);
    assertThat(list("last=2")).containsEntry("sequences", messages.subList(1, 3));
    assertThat(sequences("show=messages&limit=3", EVENTS)).isEqualTo(messages);

    var reader = new EntryReader(node.log(), 2, EntryReader.BULK_READ_BYTES).onlyMessages();
    runInShortSteps(reader.toNextMessage(last));
    assertThat(reader.sequence()).isEqualTo(messages.get(1).longValue());
    assertThat(reader.bufferedBytes()).isZero();
    var search = new LastMessages(node.wholeLog(), 3, last);
    runInShortSteps(search);
    assertThat(search.start()).isOne();
    var atEnd = new EntryReader(node.log(), last + 1, EntryReader.BULK_READ_BYTES).onlyMessages();
    runInShortSteps(new CursorSearch(node.wholeLog(), atEnd, last, last));
    assertThat(atEnd.position(last)).hasToString(cursor(messages.getLast()));
  }

  @Test
  void entriesThatAreKnownToBeNoMessagesCostNoRead() {
    for (int i = 0; i < 3; i++) {
      node.append("m");
      for (int frame = 0; frame < 100; frame++) {
        node.appendToStream("x".repeat(100_000));
      }
    }
    for (String query : List.of("", "last=3", "since=0")) {
      long before = node.reads.bytes();
      assertThat(list(query)).containsEntry("sequences", List.of(1, 102, 203));
      assertThat(node.reads.bytes() - before).as("of 30 MB, for %s", query).isLessThan(4_000_000);
    }
  }

  @Test
  void aReaderByNumberSeesOnlyCommittedEntries() {
    node.append("a");
    node.appendUncommitted("lost");

    assertThat(list("")).containsEntry("messages", List.of("a", "lost"));
    assertThat(list("from=1&concern=local")).containsEntry("messages", List.of("a", "lost"));
    assertThat(api.get("/nodes/master-0/messages?from=2").json())
        .containsEntry("messages", List.of("lost"));
    assertThat(list("since=0")).containsEntry("messages", List.of("a"));
    assertThat(list("from=1")).containsEntry("messages", List.of("a")).containsEntry("next", 2);

    var tail = api.later(api.request("/messages?from=2&limit=1", "Accept", EVENTS).build());
    await().until(() -> node.listeners() == 1);
    node.cutAfter(1);
    node.append("acknowledged");
    assertThat(list("from=2")).containsEntry("messages", List.of("acknowledged"));
    assertThat(tail.join().body()).contains("acknowledged").doesNotContain("lost");
  }

  /** A step may read the index, one buffer, and the long frame that begins in it. */
  private void runInShortSteps(Search search) throws IOException {
    for (Reach reach = Reach.SHORT; reach != null; ) {
      long limit = node.reads.bytes() + (reach.isLong() ? 1_000_000 : 500_000);
      reach = search.step(reach);
      assertThat(node.reads.bytes()).isLessThan(limit);
    }
  }

  /** Returns a long poll that has begun to wait. */
  private CompletableFuture<Api.Answer> poll(String start) {
    await().until(() -> node.listeners() == 0);
    var poll = api.later(api.request("/messages?wait=45000&" + start).build());
    await().until(() -> node.listeners() == 1);
    return poll;
  }

  private String cursor(long sequence) {
    return Cursor.of(sequence, node.log().hashAt(sequence).orElseThrow()).toString();
  }

  private static Map<String, Object> list(String query) {
    return api.get("/messages?" + query).json();
  }

  private static List<Integer> sequences(String query, String type) {
    Api.Answer answer = api.get("/messages?" + query, "Accept", type);
    assertThat(answer.status()).as("%s: %s", query, answer.body()).isEqualTo(200);
    return Pattern.compile("\\{\"sequence\":(\\d+)")
        .matcher(answer.body())
        .results()
        .map(match -> Integer.valueOf(match.group(1)))
        .toList();
  }
}
