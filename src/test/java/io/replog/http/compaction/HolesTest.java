package io.replog.http.compaction;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.InstanceOfAssertFactories.LIST;

import io.replog.archive.Archive;
import io.replog.archive.ArchiveException;
import io.replog.archive.Archiver;
import io.replog.archive.MemoryStore;
import io.replog.client.ClientException;
import io.replog.client.LogRecord;
import io.replog.client.ProblemException;
import io.replog.client.Read;
import io.replog.client.ReplogClient;
import io.replog.client.TailListener;
import io.replog.core.Cursor;
import io.replog.core.Entry;
import io.replog.core.Frame;
import io.replog.core.FrameCodec;
import io.replog.core.LogStart;
import io.replog.core.NodeState;
import io.replog.http.harness.Api;
import io.replog.http.harness.FakeNode;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.KeptEntry;
import io.replog.storage.kept.KeptFileWriter;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Reads of a compacted log. In a layout, a word is a frame: {@code m} is a message, {@code L} a
 * long one, {@code s} a live stream entry, and {@code -} a dead one. Each layout becomes one file.
 */
@Timeout(120)
@Tag("slow")
public class HolesTest {
  private static final String LINES = "application/x-ndjson";
  private static final String EVENTS = "text/event-stream";

  @AutoClose private final Api api = Api.start();
  private final List<Catalog.File> files = new ArrayList<>();
  private final List<Entry> entries = new ArrayList<>();
  private final List<Integer> readable = new ArrayList<>();
  private LogStart boundary = LogStart.ORIGIN;

  @Test
  void everyReadHasAllItsEntriesOrSaysWhichIsGone() throws Exception {
    compact("s - m mmm m m - m", "m m", "m s", "- -", "s", "- L m - mm -");
    for (int i = 1; i <= entries.size(); i++) {
      int at = i;
      List<Integer> rest = readable.stream().filter(one -> one >= at).toList();
      int run = (int) IntStream.range(0, rest.size()).filter(n -> rest.get(n) == at + n).count();
      List<Integer> three = rest.stream().limit(3).toList();
      String sparse = "sparse=true&limit=" + three.size() + "&from=" + at;
      assertThat(list(sparse))
          .containsEntry("sequences", three)
          .containsEntry("messages", three.stream().map(one -> entry(one).message()).toList())
          .containsEntry("next", three.getLast() + 1)
          .containsEntry("cursor", cursor(three.getLast()));
      assertThat(sequences(sparse, EVENTS)).isEqualTo(three);
      assertThat(sequences("sparse=true&last=" + rest.size(), LINES)).isEqualTo(rest);
      String messages = "show=messages&limit=" + three.size() + "&from=" + at;
      assertThat(list(messages)).isEqualTo(list(sparse));
      assertThat(sequences(messages, EVENTS)).isEqualTo(three);
      assertThat(sequences("show=messages&last=" + rest.size(), LINES)).isEqualTo(rest);
      long time = entry(at).timestamp();
      assertThat(list("show=messages&since=" + time)).isEqualTo(list("sparse=true&since=" + time));
      assertThat(sequences("sparse=true&since=" + time, LINES))
          .isEqualTo(readable.stream().filter(one -> entry(one).timestamp() >= time).toList());

      if (run == 0) {
        for (String path :
            List.of("?from=" + at, "/" + at, "/" + at + "/receipt", "?since=" + time)) {
          assertTrimmed("/messages" + path, rest.getFirst());
        }
      } else {
        assertThat(api.get("/messages/" + at).json()).containsEntry("cursor", cursor(at));
        assertThat(sequences("from=" + at + "&limit=" + run, LINES))
            .isEqualTo(rest.subList(0, run));
      }
      if (run > 0 && run < rest.size()) {
        assertThat(list("from=" + at + "&limit=" + (run + 1)))
            .containsEntry("type", "urn:replog:problem:compacted")
            .containsEntry("status", 410)
            .containsEntry("limit", run)
            .doesNotContainKey("firstSequence");
        assertThat(sequences("from=" + at, EVENTS)).isEqualTo(rest.subList(0, run));
        assertTrimmed("/messages?after=" + cursor(at + run - 1), rest.get(run));
      }
      String after = "sparse=true&after=" + cursor(at);
      if (rest.getFirst() <= at + 1) {
        assertThat(api.get("/hash/" + at).json())
            .containsEntry("hash", entry(at).hash().toString());
        assertThat(sequences(after, LINES))
            .isEqualTo(rest.stream().filter(one -> one > at).toList());
      } else {
        assertTrimmed("/hash/" + at, rest.getFirst());
        assertTrimmed("/messages?" + after, rest.getFirst());
      }
    }
    assertThat(list("limit=1")).containsEntry("from", 3);
    assertThat(list("last=999&limit=1")).containsEntry("from", 3);
    assertThat(list("since=1007&limit=1")).containsEntry("from", 7);
    assertTrimmed("/messages?last=3", entries.size() - 1);
    assertThat(list("sparse=true&last=" + Long.MAX_VALUE)).containsEntry("sequences", readable);
    assertThat(list("sparse=true&from=99"))
        .containsEntry("sequences", List.of())
        .containsEntry("next", 99);
    assertThat(list("sparse=true&after=4-00000000")).containsEntry("status", 409);
    assertThat(list("sparse=maybe")).containsEntry("status", 400);
    assertThat(
            api.post("/messages", "{\"message\":\"a\"}", "Prefer", "return=representation").json())
        .containsKey("sequence")
        .extractingByKey("messages", LIST)
        .hasSize(readable.size() + 1);
  }

  @Test
  void noReaderPassesGivenUpMessagesAndNoExportPassesALiveStream() throws Exception {
    String afterBeginning = "after=" + list("").get("cursor");
    compact("- s m", "- - m");
    assertThat(api.get("/cluster").json()).containsEntry("firstSequence", 2);
    assertTrimmed("/messages?from=1", 2);
    assertTrimmed("/messages?" + afterBeginning, 2);
    assertThat(list("sparse=true&" + afterBeginning)).containsEntry("sequences", readable);

    publish(files.getFirst().end());
    assertTrimmed("/messages?from=1", 2);
    assertTrimmed("/messages/3", 6);
    assertTrimmed("/messages?from=3&sparse=true", 6);
    assertTrimmed("/messages?since=1003&sparse=true", 4);
    assertTrimmed("/messages?from=3&show=messages", 6);
    assertTrimmed("/messages?sparse=true&" + afterBeginning, 2);
    assertTrimmed("/messages?show=messages&" + afterBeginning, 2);
    assertTrimmed("/messages?show=messages&after=" + cursor(2), 6);
    for (String start : List.of("", "&from=4", "&last=9", "&since=1004", "&after=" + cursor(3))) {
      assertThat(list("sparse=true" + start)).containsEntry("sequences", List.of(6, 7, 8));
      assertThat(list("show=messages" + start)).containsEntry("sequences", List.of(6, 7, 8));
    }
  }

  @Test
  void aMissingFileIsNeverAHole() throws Exception {
    compact("m -", "m - m");
    api.node.kept().directory().retain(Set.of(files.getFirst().name()));
    for (String path : List.of("/3", "?from=2", "?from=3&sparse=true", "?since=1003", "?last=3")) {
      assertThat(api.get(ofEntries("/messages" + path)).status()).as(path).isEqualTo(503);
    }
    for (String start : List.of("after=" + cursor(1), "last=3")) {
      assertThat(list("show=messages&" + start)).as(start).containsEntry("status", 503);
    }
    assertThatThrownBy(() -> api.stream("/messages?sparse=true").readAllBytes())
        .isInstanceOf(IOException.class);
  }

  @Test
  void aMissingCatalogIsNeverAHole() throws Exception {
    write("m - m - m");
    api.node.kept().expectCatalog(true);
    api.node.log().restartAt(boundary);
    append("m");
    append("m");
    for (String path : List.of("/messages", "/messages/1", "/hash/1", "/messages?since=0")) {
      assertThat(api.get(path).status()).as(path).isEqualTo(503);
    }
    assertThat(sequences("from=6", LINES)).containsExactly(6, 7);
  }

  @Test
  void theArchivesPacksFillHolesAndLocalMessagesNeedNoArchive() throws Exception {
    MemoryStore store = new MemoryStore();
    Archive archive =
        new Archive(
            new Archive.Options("memory", store, Duration.ZERO, 65_536, Runnable::run),
            api.node.log(),
            () -> NodeState.formatted("master-0", FakeNode.CLUSTER).withCluster(FakeNode.CLUSTER));
    Archiver archiver = archive.lead(1, api.node.archiveNote(), api.node.kept().directory());
    api.node.requireArchive(archive);
    write("m m - m - s m");
    archiver.tick(7, 0, 0);
    archiver.trim(5, _ -> {}, Assertions::fail);
    compact();

    store.beforeRequest =
        () -> {
          throw new ArchiveException("the store is down");
        };
    assertThat(sequences("limit=2", LINES)).containsExactly(1, 2);
    assertThat(list("from=3&sparse=true")).containsEntry("status", 503);
    assertThat(sequences("show=messages", LINES)).containsExactly(1, 2, 4, 7, 8, 9);
    assertThat(sequences("show=messages&last=4", LINES)).containsExactly(4, 7, 8, 9);
    store.beforeRequest = () -> {};
    assertThat(list("from=1")).containsEntry("limit", 2);
    assertThat(sequences("from=4", LINES)).containsExactly(4, 5, 6, 7, 8, 9);
    for (String start : List.of("from=2", "last=7", "since=1002")) {
      assertThat(sequences("sparse=true&" + start, LINES)).containsExactly(2, 4, 5, 6, 7, 8, 9);
    }
  }

  @Test
  void aPlainListHasTheMessagesOfACompactedLog() throws Exception {
    Object beginning = messages("").get("cursor");
    compact("- s m - m -");
    api.node.appendToStream("s");

    assertThat(messages("after=" + beginning)).containsEntry("sequences", readable);
    assertThat(messages(""))
        .containsEntry("sequences", readable)
        .containsEntry("cursor", cursor(8));
    for (String start : List.of("", "&from=1")) {
      assertThat(list("show=entries" + start))
          .containsEntry("status", 410)
          .hasEntrySatisfying(
              "detail", text -> assertThat(text).asString().contains("show=messages"));
    }
    assertThat(
            api.post("/messages", "{\"message\":\"a\"}", "Prefer", "return=representation").json())
        .containsEntry("messages", List.of("3x", "5x", "7x", "8x", "a"));
  }

  @Test
  void aListThatAStepOvertakesBreaksOff() throws Exception {
    write("L ".repeat(100) + "- m");
    try (InputStream list = api.stream("/messages?show=entries")) {
      compact();
      assertThatThrownBy(list::readAllBytes).isInstanceOf(IOException.class);
    }
  }

  @Test
  void theSequencesOfALongListSpanChunks() throws Exception {
    compact(("m".repeat(1000) + " " + "-".repeat(130) + " ").repeat(60));
    assertThat(list("sparse=true")).containsEntry("sequences", readable);
  }

  @Test
  void theClientPassesHolesUnlessItShowsEntries() throws Exception {
    compact("m - m -");
    try (var client = new ReplogClient(URI.create("http://127.0.0.1:" + api.port()))) {
      List<Long> seen = new ArrayList<>();
      TailListener listener =
          new TailListener() {
            @Override
            public boolean onEntry(LogRecord entry) {
              return seen.add(entry.sequence()) && seen.size() < 8;
            }

            @Override
            public void onDisconnected(ClientException reason) {
              throw new AssertionError(reason);
            }

            @Override
            public void onRolledBack(long first, long last) {
              throw new AssertionError("a hole is no rollback");
            }

            @Override
            public void onOtherCluster() {
              throw new AssertionError("the cluster is the same");
            }
          };
      Read all = new Read(0, null, null);
      assertThatThrownBy(() -> client.log().showEntries().read(all, _ -> {}))
          .isInstanceOf(ProblemException.class);
      assertThatThrownBy(() -> client.log().showEntries().tail(0, null, listener))
          .isInstanceOf(ProblemException.class);
      client.read(all, entry -> seen.add(entry.sequence()));
      client.tail(2, null, listener);
      assertThat(seen).containsExactly(1L, 1L, 3L, 5L, 6L, 3L, 5L, 6L);
      assertThat(client.log().sparse().startOfLast(4, null)).isOne();
    }
  }

  /** Leaves two messages in the log. */
  private void compact(String... layouts) throws Exception {
    for (String layout : layouts) {
      write(layout);
    }
    publish(LogStart.ORIGIN);
    api.node.log().restartAt(boundary);
    append("m");
    append("m");
  }

  private void write(String layout) throws Exception {
    try (var draft = api.node.kept().directory().draft()) {
      KeptFileWriter writer = new KeptFileWriter(draft::write, 300);
      for (String word : Pattern.compile(" ").splitAsStream(layout).toList()) {
        var before = api.node.log().lastHash();
        Frame frame = append(word);
        Entry last = frame.last();
        if (word.equals("s")) {
          writer.addAppend("s", 1, 1, List.of(new KeptEntry(last.sequence(), "s".getBytes(UTF_8))));
        } else if (!word.startsWith("-")) {
          var bytes = ByteBuffer.allocate(frame.size()).put(frame.bytes().duplicate()).flip();
          writer.addMessages(before, FrameCodec.header(bytes.duplicate()), bytes);
        }
        boundary = new LogStart(last.sequence() + 1, last.hash(), 1, last.timestamp());
      }
      if (writer.bytes() > 0) {
        files.add(writer.finish(boundary, 0, 1));
        draft.install(files.getLast().name());
      }
    }
  }

  private Frame append(String word) {
    int first = entries.size() + 1;
    String text = first + "x".repeat(word.equals("L") ? 300_000 : 1);
    String[] texts = Collections.nCopies(word.length(), text).toArray(String[]::new);
    if (word.matches("[mL]+")) {
      api.node.append(texts);
    } else {
      api.node.appendToStream(texts);
    }
    Frame frame = api.node.log().frameAt(first).orElseThrow();
    entries.addAll(frame.entries());
    if (word.matches("[mL]+")) {
      IntStream.rangeClosed(first, entries.size()).forEach(readable::add);
    }
    return frame;
  }

  private void publish(LogStart messagesFrom) {
    api.node.kept().publish(new Catalog(1, boundary, messagesFrom, 1, 0, files));
  }

  private Entry entry(int sequence) {
    return entries.get(sequence - 1);
  }

  private String cursor(int sequence) {
    return Cursor.of(sequence, entry(sequence).hash()).toString();
  }

  private Map<String, Object> messages(String query) {
    return api.get("/messages?" + query).json();
  }

  private Map<String, Object> list(String query) {
    return api.get(ofEntries("/messages?" + query)).json();
  }

  /** Lets a list show all entries, unless it names what it shows. */
  private static String ofEntries(String path) {
    return path.startsWith("/messages?") && !path.contains("show=")
        ? path.replace("?", "?show=entries&")
        : path;
  }

  private List<Integer> sequences(String query, String type) {
    Api.Answer answer = api.get(ofEntries("/messages?" + query), "Accept", type);
    assertThat(answer.status()).as("%s: %s", query, answer.body()).isEqualTo(200);
    return Pattern.compile("\\{\"sequence\":(\\d+)")
        .matcher(answer.body())
        .results()
        .map(match -> Integer.valueOf(match.group(1)))
        .toList();
  }

  private void assertTrimmed(String path, int first) {
    assertThat(api.get(ofEntries(path)).json())
        .as(path)
        .containsEntry("type", "urn:replog:problem:trimmed")
        .containsEntry("firstSequence", first);
  }
}
