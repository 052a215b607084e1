package io.replog.http.feed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.MeterRegistry;
import io.replog.core.stream.Caps;
import io.replog.core.stream.ImportMark;
import io.replog.core.stream.StreamSettings;
import io.replog.http.feed.ScriptedFeed.Page;
import io.replog.http.follow.TailStreams;
import io.replog.http.harness.Api;
import io.replog.http.harness.ApiDocument;
import io.replog.http.harness.ScriptedStreams;
import io.replog.http.response.MemoryBudget;
import io.replog.http.response.ReaderThreads;
import io.replog.node.api.MasterApi.ReadPermit;
import io.replog.observability.Meters;
import java.net.http.HttpRequest.BodyPublishers;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The feed over HTTP, from the segments. The simulator checks its rules under faults. */
@Timeout(60)
class FeedTest {
  @AutoClose private final Api api = Api.start();
  private final ScriptedFeed feed = new ScriptedFeed(api);
  private final ScriptedStreams streams = feed.streams;

  @Test
  void aPageHasEachChangeWithItsOffsetsAndItsStoredBytes() {
    String cursor = feed.page("after=now").cursor();
    feed.commit("a/\"ž\n=[ {\"x\": 1.50}, 2 ]");
    String json = streams.row("a/\"ž\n").end().toString();
    streams.create("b", "image/png");
    String binary = streams.append("b", new byte[] {-1, 0});
    api.node.append("\u001estream delete b");
    streams.create("c", "text/plain");
    streams.delete("c");

    Api.Answer answer = api.get("/v1/feed?after=" + cursor);
    assertThat(answer.body())
        .isEqualTo(
            """
            {"changes":[{"kind":"append","stream":"a/\\"ž\\n","id":"00000001",\
            "start":"0000000000000000-00000001","offset":"%s","time":"1970-01-01T00:00:01.002Z",\
            "messages":[{"x": 1.50}, 2]},\
            {"kind":"append","stream":"b","id":"00000002","start":"0000000000000000-00000002",\
            "offset":"%s","contentType":"image/png","base64":"/wA="},\
            {"kind":"deleted","stream":"c"}],"cursor":"%s","upToDate":true}\
            """
                .formatted(json, binary, answer.json().get("cursor")));
    assertThat(answer.header("Cache-Control")).isEqualTo("no-store");
    ApiDocument document = ApiDocument.of(api);
    document.assertFits(answer.json(), document.schema("FeedPage"), "page");
    assertThat(api.bean(MeterRegistry.class).counter(Meters.FEED_CHANGES).count()).isEqualTo(3);
    assertThat(streams.renewed).isEmpty();
    assertThat(api.send(api.request("/v1/stream/b").HEAD().build()).header("Replog-Stream-Id"))
        .isEqualTo("00000002");
  }

  @Test
  void aFeedThatIsFarBehindNeedsNoThreadOfOtherReaders() {
    feed.commit("a=1");
    String behind = feed.page("").cursor();
    String[] many = Collections.nCopies(100, "b=0").toArray(String[]::new);
    IntStream.range(0, 101).forEach(_ -> feed.commit(many));
    feed.commit("a=2");
    var readers = (ReaderThreads.Pool) api.threads(ReaderThreads.READERS);

    whileBusy(
        List.of(readers, readers.forOldData()),
        () -> {
          assertThat(feed.page("limit=1").changes()).containsExactly("a=1");
          assertThat(feed.page("limit=1&after=" + behind).changes()).hasSize(100);
        });
  }

  @Test
  void aLiveFeedDoesNotWaitForRebuilds() {
    IntStream.range(0, 18).forEach(_ -> api.node.append("m".repeat(1_000_000)));
    feed.commit("a=1");

    whileBusy(
        List.of(api.threads(ReaderThreads.REBUILDS)),
        () -> {
          String cursor = feed.page("after=now").cursor();
          feed.commit("a=2");
          assertThat(feed.page("after=" + cursor).changes()).containsExactly("a=2");
        });
  }

  private static void whileBusy(List<ThreadPoolExecutor> pools, Runnable reads) {
    var released = new CompletableFuture<Void>();
    for (ThreadPoolExecutor pool : pools) {
      IntStream.range(0, pool.getPoolSize()).forEach(_ -> pool.execute(released::join));
    }
    try {
      reads.run();
    } finally {
      released.complete(null);
    }
  }

  @Test
  void prefixesMatchWholeSegmentsInAnyOrder() {
    feed.commit("a/1=1", "ab/1=2", "é +/1=3", "a/b/1=4", "a=5");
    streams.create("__ds/other", "application/json");
    streams.append("__ds/other", "6");

    Page first = feed.page("prefix=%C3%A9+%2B/&prefix=a/&prefix=a/b/");
    assertThat(first.changes()).containsExactly("a/1=1", "é +/1=3", "a/b/1=4");
    feed.commit("a/1=7");
    assertThat(feed.all("prefix=a/&prefix=%C3%A9%20%2B/", "after=" + first.cursor()))
        .containsExactly("a/1=7");
    assertThat(feed.all("prefix=", "")).hasSize(6).isEqualTo(feed.all("", ""));
  }

  @Test
  void itShowsOnlyWhatAReadOfTheStreamShows() {
    String before = "after=" + feed.page("after=now").cursor();
    streams.create(
        "capped",
        new StreamSettings("application/json", null, null, false, null, new Caps(1, 0, 0)));
    feed.commit("capped=1", "cut=2", "again=3", "source=4");
    streams.cutAtEnd("cut");
    streams.delete("again");
    streams.change(frame -> frame.state(streams.row("source").withForks(1).asGone()));
    feed.commit("capped=5", "cut=6", "again=7");

    assertThat(feed.all("", "")).containsExactly("capped=5", "cut=6", "again=7");
    assertThat(feed.all("", before))
        .containsExactly("-again", "-source", "capped=5", "cut=6", "again=7");
  }

  @Test
  void aPageEndsOnlyBetweenCommitsAlsoIfAnImportHasSplitThem() {
    feed.commit("a=1", "b=1");
    feed.commitAt(0, "a=2", "b=2");
    feed.commitAt(77, "a=3");
    feed.commitAt(77, "b=3");
    feed.commitAt(78, "a=4");

    assertThat(feed.pages("limit=1", ""))
        .containsExactly(
            List.of("a=1", "b=1"), List.of("a=2", "b=2"), List.of("a=3", "b=3"), List.of("a=4"));
  }

  @Test
  void aPageHasAboutOneMebibyteAndALongerAppendComesWhole() {
    String medium = "m".repeat(100_000);
    String inParts = "é".repeat(1_200_000);
    for (int i = 0; i < 12; i++) {
      feed.commit("a=\"" + medium + "\"");
    }
    feed.commit("a=\"" + inParts + "\"");
    feed.commit("a=1");

    List<List<String>> pages = feed.pages("", "");
    assertThat(pages).allMatch(page -> page.size() <= 11);
    assertThat(pages.getLast()).containsExactly("a=1");
    assertThat(pages.stream().flatMap(List::stream).skip(12).findFirst()).contains("a=" + inParts);
    api.send(api.request("/v1/feed").method("HEAD", BodyPublishers.noBody()).build());
    await().until(() -> api.bean(MemoryBudget.class).usedBytes() == 0);
  }

  @Test
  void aPageThatTheMemoryBudgetCannotHoldGets503() {
    feed.commit("a=\"" + "x".repeat(200_000) + "\"");
    MemoryBudget.Share others = api.bean(MemoryBudget.class).newShare();
    others.setUsed(1L << 40);

    assertThat(api.get("/v1/feed").problem()).isEqualTo("overloaded");
    others.close();
    assertThat(feed.all("", "")).hasSize(1);
  }

  @Test
  void sinceBeginsWithTheFirstAppendOfThatTimeAndThenOmitsNone() {
    feed.commit("a=1", "old=1");
    streams.delete("old");
    long millis = feed.commit("a=2");
    feed.commitAt(5, "a=3");

    assertThat(feed.all("limit=1", "since=" + Instant.ofEpochMilli(millis)))
        .containsExactly("a=2", "a=3");
    assertThat(feed.all("", "since=2100-01-01T00:00:00%2B01:00")).isEmpty();
  }

  @Test
  void aWaitEndsAtTheFirstChangeUnderItsPrefixes() {
    var waiting = waitingAt("prefix=a/&wait=30000");
    feed.commit("b/1=1");
    streams.create("a/empty", "text/plain");
    feed.commit("b/1=2", "a/1=3", "a/2=4");

    Page page = ScriptedFeed.pageOf(waiting.join());
    assertThat(page.changes()).containsExactly("a/1=3", "a/2=4");
    await().until(() -> streams.followed.get() == 0);
    waiting = waitingAt("prefix=a/&wait=30000&after=" + page.cursor());
    streams.delete("a/1");
    assertThat(ScriptedFeed.pageOf(waiting.join()).changes()).containsExactly("-a/1");
    await().until(() -> api.bean(TailStreams.class).openStreams().usedRatio() == 0);
  }

  @Test
  void aWaitThatRunsOutPassesOtherStreamsWithoutReadingThem() {
    var waiting = waitingAt("prefix=a/&wait=3000");
    api.node.run(
        () -> {
          feed.commit("b/1=1");
          feed.compact(1000); // a read of these entries would now end with 410
        });

    Page page = ScriptedFeed.pageOf(waiting.join());
    assertThat(page.changes()).isEmpty();
    assertThat(page.isUpToDate()).isTrue();
    feed.commit("a/1=2");
    assertThat(feed.all("prefix=a/", "after=" + page.cursor())).containsExactly("a/1=2");
  }

  @Test
  void aResetOrAnImportEndsAWaitWith503() {
    var waiting = waitingAt("prefix=a/&wait=30000");
    streams.reset();
    assertThat(waiting.join().problem()).isEqualTo("behind");

    await().until(() -> streams.followed.get() == 0);
    waiting = waitingAt("prefix=a/&wait=30000");
    streams.create(ImportMark.NAME, "text/plain");
    assertThat(waiting.join().body()).contains("503", "replog import");
  }

  @Test
  void aNodeWithoutConfirmationSendsNoPage() {
    feed.commit("a=1");
    api.node.permit = new ReadPermit.NoQuorum(2, 1);

    assertThat(api.get("/v1/feed").problem()).isEqualTo("no-quorum");
  }

  @Test
  void aCursorOfALogThatWentOnDifferentlyGets410() {
    feed.commit("a=1");
    long kept = api.node.log().lastSequence();
    api.node.append("lost in a restore");
    String cursor = feed.page("limit=1").cursor();
    api.node.cutAfter(kept);

    for (int i = 0; i < 2; i++) {
      assertThat(api.get("/v1/feed?after=" + cursor).json())
          .containsEntry("status", 410)
          .doesNotContainKeys("resumeCursor", "skipCursor");
      feed.commit("a=2");
    }
  }

  @Test
  void badInputNamesItsCause() {
    String cursor = feed.page("prefix=a/").cursor();
    String changed = cursor.substring(0, 15) + "_" + cursor.substring(16);
    Map.ofEntries(
            Map.entry("prefix=a", "end with /"),
            Map.entry("prefix=/", "no stream can have this prefix"),
            Map.entry("prefix=__ds/", "__ds"),
            Map.entry("prefix=a/&".repeat(17), "at most 16"),
            Map.entry("prefixes=a/", "allowed are prefix, after"),
            Map.entry("after=" + cursor, "other prefixes"),
            Map.entry("prefix=a/&after=" + changed, "unchanged cursor"),
            Map.entry("prefix=a/&after=" + cursor.substring(1), "unchanged cursor"),
            Map.entry("after=", "unchanged cursor"),
            Map.entry("after=42-1f3a09bc", "unchanged cursor"),
            Map.entry("after=now&after=now", "repeated"),
            Map.entry("after=now&since=2030-01-01T00:00:00Z", "exclude each other"),
            Map.entry("since=yesterday", "RFC 3339"),
            Map.entry("limit=0", "from 1 to 100000"),
            Map.entry("wait=60001", "from 0 to 60000"))
        .forEach(
            (query, cause) ->
                assertThat(api.get("/v1/feed?" + query).body()).as(query).contains("400", cause));
  }

  private CompletableFuture<Api.Answer> waitingAt(String query) {
    var answer = api.later(api.request("/v1/feed?" + query).build());
    await().until(() -> streams.followed.get() == 1);
    return answer;
  }
}
