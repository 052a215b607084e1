package io.replog.http.feed;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.Hash;
import io.replog.core.stream.CatalogEntry;
import io.replog.core.stream.Erasure;
import io.replog.core.stream.Prefixes;
import io.replog.core.stream.StreamName;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamSettings;
import io.replog.http.harness.Api;
import io.replog.http.harness.FakeNode;
import io.replog.http.harness.ScriptedStreams;
import io.replog.node.read.FeedCursor;
import io.replog.storage.kept.Catalog;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The feed over kept files. */
@Timeout(60)
class KeptFeedTest {
  @AutoClose private final Api api = Api.start();
  private final ScriptedFeed feed = new ScriptedFeed(api);
  private final ScriptedStreams streams = feed.streams;

  @Test
  void everyPrefixGetsItsAppendsInTheOrderOfTheLog() {
    List<String> prefixes = List.of("a/", "a/b/", "a0/", "ab/", "b/", "é/", "😀/", "�/");
    Random random = new Random(1);
    List<String> appends = new ArrayList<>();
    for (int i = 0; i < 400; i++) {
      appends.add(prefixes.get(random.nextInt(prefixes.size())) + random.nextInt(4) + "=" + i);
      feed.commit(appends.getLast());
      if (i % 150 == 149) {
        feed.compact(300);
      }
    }

    assertThat(feed.all("limit=70", "")).isEqualTo(appends);
    for (String prefix : prefixes) {
      String query = "limit=9&prefix=b/&prefix=" + StreamName.toPath(prefix);
      assertThat(feed.all(query, ""))
          .isEqualTo(
              appends.stream().filter(a -> a.startsWith(prefix) || a.startsWith("b/")).toList());
    }
  }

  @Test
  void aPrefixReadsFewBlocksAndFurtherPagesReadNone() {
    String value = "\"" + "x".repeat(400) + "\"";
    for (int i = 0; i < 1000; i++) {
      feed.commit("p" + i % 100 + "/s=" + value);
    }
    feed.compact(2000);
    long fileBytes = feed.files.getFirst().bytes();

    long before = api.node.reads.bytes();
    assertThat(feed.pages("prefix=p42/&limit=1", "")).hasSize(10);
    assertThat(api.node.reads.bytes() - before).isBetween(4000L, fileBytes / 8);
    assertThat(feed.all("limit=50", "")).hasSize(1000);
    assertThat(api.node.reads.bytes() - before).isLessThan(fileBytes);
  }

  @Test
  void aPageEndsWhereTheTimeChangesOrElseWithItsFile() {
    String inParts = "x".repeat(1_000_000);
    feed.commitAt(0, "a=1");
    feed.commitAt(0, "a=2", "b=2");
    feed.compact(300);
    feed.commit("a=3", "b=\"" + inParts + "\"");
    feed.commitAt(77, "a=4");
    feed.compact(300);
    feed.commitAt(77, "b=4");
    feed.commit("a=5");

    assertThat(feed.pages("limit=1", ""))
        .containsExactly(
            List.of("a=1", "a=2", "b=2"),
            List.of("a=3", "b=" + inParts),
            List.of("a=4", "b=4"),
            List.of("a=5"));
  }

  @Test
  void aForkShowsNeitherItsSourcesAppendsNorThoseOfAnEarlierForkOfItsName() {
    feed.commit("source=1");
    fork("fork");
    feed.commit("fork=2");
    streams.delete("fork");
    fork("fork");
    feed.commit("fork=3");
    streams.change(frame -> frame.state(streams.row("fork")));
    streams.change(frame -> frame.state(streams.row("source").withForks(1).asGone()));

    assertThat(feed.all("", "")).containsExactly("fork=3");
    feed.compact(300);
    assertThat(feed.all("", "")).containsExactly("fork=3");
  }

  @Test
  void aCursorBeforeADroppedDeletionGets410AndResumesAtItsPosition() {
    feed.commit("a=1", "b=1");
    String cursor = feed.page("").cursor();
    streams.delete("a");
    feed.commit("b=2");
    feed.compact(300);

    Map<String, Object> gone = api.get("/v1/feed?after=" + cursor).json();
    assertThat(gone).containsEntry("type", "urn:replog:problem:gone");
    streams.delete("b");
    feed.commit("c=3");
    assertThat(feed.all("", "after=" + gone.get("resumeCursor"))).containsExactly("-b", "c=3");
  }

  @Test
  void aTrimmedCursorOfAnotherEraHasNoWayToResume() {
    feed.commit("a=1");
    Prefixes all = Prefixes.of(List.of());
    FeedCursor own = FeedCursor.parse(feed.page("").cursor(), all);
    var other = new FeedCursor(own.position(), own.horizon(), 0, own.judged(), own.history() + 1);
    feed.commit("a=2");
    feed.compact(300);

    assertThat(api.get("/v1/feed?after=" + other.text(all)).json())
        .containsEntry("status", 410)
        .doesNotContainKey("resumeCursor");
  }

  @Test
  void sinceWithinKeptFilesResumesWithItsTime() {
    feed.commitAt(0, "a=0");
    feed.compact(300);
    feed.commit("a=1");
    long millis = feed.commit("a=2");
    feed.compact(300);
    long inSegments = feed.commit("a=3");

    Object resume =
        api.get("/v1/feed?since=" + Instant.ofEpochMilli(millis)).json().get("resumeCursor");
    assertThat(feed.all("limit=1", "after=" + resume)).containsExactly("a=2", "a=3");
    assertThat(feed.all("", "since=" + Instant.ofEpochMilli(inSegments))).containsExactly("a=3");
  }

  @Test
  void sinceOmitsNoAppendWithoutATimeInAFileThatSpansEpochs() {
    feed.commitAt(0, "a=1", "old=1");
    feed.compact(300, 1);
    feed.commitAt(0, "a=2"); // its master's clock may have been ahead of the next one's
    feed.commit("a=3");
    feed.compact(300, 2);
    feed.commitAt(0, "a=4", "old=2");
    feed.compact(300, 2);
    feed.commit("a=5");
    String since = "since=" + Instant.ofEpochMilli(feed.commit("a=6"));

    assertThat(feed.all("limit=1", since)).containsExactly("a=2", "a=6");
    assertThat(api.get("/v1/stream/a?" + since).body()).isEqualTo("[2,3,4,5,6]");
    assertThat(api.get("/v1/stream/old?" + since).body()).isEqualTo("[]");
  }

  @Test
  void sinceOmitsNoAppendWithoutATimeInAFirstFileThatEndsInALaterEpoch() {
    feed.commitAt(0, "a=1");
    feed.compact(300, 2);
    String since = "since=" + Instant.ofEpochMilli(feed.commit("a=2"));

    assertThat(feed.all("", since)).containsExactly("a=1", "a=2");
    assertThat(api.get("/v1/stream/a?" + since).body()).isEqualTo("[1,2]");
  }

  @Test
  void aMissingFileGets503UntilAnOperatorGivesItUpAndThen410() {
    for (int i = 1; i <= 3; i++) {
      feed.commit("a=" + i);
      feed.compact(300);
    }
    Catalog.File lost = feed.files.get(1);
    api.node.kept().directory().purge(List.of(lost.name()));
    assertThat(api.get("/v1/feed").problem()).isEqualTo("log-damaged");

    List<Hash> names = List.of(lost.name());
    var keep =
        new CatalogEntry(
            FakeNode.CLUSTER, 1, 9, lost.name(), null, names, Erasure.NONE, 0, List.of());
    api.node.kept().directory().saveCurrent(keep);
    ScriptedFeed.Page before = feed.page("");
    assertThat(before.changes()).containsExactly("a=1");
    Map<String, Object> gone = api.get("/v1/feed?after=" + before.cursor()).json();
    assertThat(gone).containsEntry("status", 410).doesNotContainKey("resumeCursor");
    assertThat(feed.all("", "after=" + gone.get("skipCursor"))).containsExactly("a=3");
  }

  private void fork(String name) {
    StreamRow source = streams.row("source");
    var fork = new StreamSettings.Fork("source", source.end(), 0);
    var settings = new StreamSettings("application/json", null, null, false, fork);
    int id = (int) api.node.log().lastSequence() + 100;
    streams.change(frame -> frame.create(StreamRow.of(name, id, settings, source.tail(), 0)));
  }
}
