package io.replog.http.feed;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.Entry;
import io.replog.core.LogStart;
import io.replog.core.stream.RowChange;
import io.replog.core.stream.StreamBody;
import io.replog.core.stream.StreamEntry;
import io.replog.core.stream.StreamFrame;
import io.replog.http.harness.Api;
import io.replog.http.harness.ScriptedStreams;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.KeptEntry;
import io.replog.storage.kept.KeptFileWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Writes JSON streams into the log of an {@link Api}, compacts it, and reads its feed. */
final class ScriptedFeed {
  /**
   * @param changes {@code NAME=MESSAGES} for an append, and {@code -NAME} for a deletion
   */
  record Page(List<String> changes, String cursor, boolean isUpToDate) {}

  final ScriptedStreams streams;
  final List<Catalog.File> files = new ArrayList<>();

  private final Api api;
  private LogStart boundary = LogStart.ORIGIN;

  ScriptedFeed(Api api) {
    this.api = api;
    this.streams = new ScriptedStreams(api.node);
  }

  /** Commits appends of the form {@code NAME=MESSAGES} with their frame's time, and returns it. */
  long commit(String... appends) {
    create(appends);
    long millis = 1001 + api.node.log().lastSequence(); // as the fake node stamps its frames
    commitAt(millis, appends);
    return millis;
  }

  /** Commits appends with another time, as an import does, or with 0 without any. */
  void commitAt(long millis, String... appends) {
    create(appends);
    streams.change(
        frame -> {
          List.of(appends).forEach(append -> add(frame, append.split("=", 2)));
          frame.stamp(millis);
        });
  }

  /** Moves all appends of the log into a further kept file, also the dead ones. */
  void compact(int blockBytes) {
    compact(blockBytes, 1);
  }

  /** Like {@link #compact(int)}, and the catalog says that the file ends in this epoch. */
  void compact(int blockBytes, long epoch) {
    try (var draft = api.node.kept().directory().draft()) {
      KeptFileWriter writer = new KeptFileWriter(draft::write, blockBytes);
      List<KeptEntry> entries = new ArrayList<>();
      for (long at = boundary.sequence(); at <= api.node.log().lastSequence(); at++) {
        Entry entry = api.node.log().entryAt(at).orElseThrow();
        StreamEntry decoded = StreamEntry.decode(at, entry.payload());
        entries.add(new KeptEntry(at, entry.payload()));
        if (decoded instanceof StreamEntry.Append append) {
          writer.addAppend(append.name(), append.end().n(), append.bytes(), entries);
        }
        if (!(decoded instanceof StreamEntry.Part)) {
          entries.clear();
        }
        boundary = new LogStart(at + 1, entry.hash(), entry.epoch(), entry.timestamp());
      }
      if (writer.bytes() > 0) {
        var end =
            new LogStart(
                boundary.sequence(), boundary.hashBefore(), epoch, boundary.timestampBefore());
        files.add(writer.finish(end, 0, 1));
        draft.install(files.getLast().name());
      }
    }
    api.node.kept().publish(new Catalog(1, boundary, LogStart.ORIGIN, 1, 0, files));
    api.node.log().restartAt(boundary);
  }

  Page page(String query) {
    return pageOf(api.get("/v1/feed?" + query));
  }

  /** Returns the changes of each page that has any, until the feed is up to date. */
  List<List<String>> pages(String query, String start) {
    List<List<String>> pages = new ArrayList<>();
    Page page = page(query + "&" + start);
    for (pages.add(page.changes()); !page.isUpToDate(); pages.add(page.changes())) {
      page = page(query + "&after=" + page.cursor());
    }
    pages.removeIf(List::isEmpty);
    return pages;
  }

  List<String> all(String query, String start) {
    return pages(query, start).stream().flatMap(List::stream).toList();
  }

  static Page pageOf(Api.Answer answer) {
    assertThat(answer.status()).as(answer::body).isEqualTo(200);
    Map<String, Object> json = answer.json();
    List<String> changes = new ArrayList<>();
    for (Object item : Api.list(json.get("changes"))) {
      Map<?, ?> change = (Map<?, ?>) item;
      changes.add(
          change.get("messages") instanceof List<?> messages
              ? change.get("stream") + "=" + messages.getFirst()
              : "-" + change.get("stream"));
    }
    return new Page(changes, (String) json.get("cursor"), (Boolean) json.get("upToDate"));
  }

  private void create(String... appends) {
    for (String append : appends) {
      String name = append.split("=", 2)[0];
      if (streams.row(name) == null) {
        streams.create(name, "application/json");
      }
    }
  }

  private void add(StreamFrame frame, String[] append) {
    frame.append(
        streams.row(append[0]), StreamBody.of(append[1].getBytes(UTF_8), true), RowChange.NONE);
  }
}
