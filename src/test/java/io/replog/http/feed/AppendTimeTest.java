package io.replog.http.feed;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.stream.Caps;
import io.replog.core.stream.StreamSettings;
import io.replog.http.harness.Api;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The times of appends in the reads of one stream, and {@code since}. */
@Timeout(60)
class AppendTimeTest {
  private static final String STREAM = "/v1/stream/s";

  @AutoClose private final Api api = Api.start();
  private final ScriptedFeed feed = new ScriptedFeed(api);

  @Test
  void readsFromTheLogAndFromTheCacheHaveTheTimes() {
    feed.commitAt(0, "s=1");
    String first = feed.streams.row("s").end().toString();
    feed.commitAt(2000, "s=2");
    String second = feed.streams.row("s").end().toString();
    for (int i = 0; i < 2; i++) {
      assertThat(api.get(STREAM + "?show=appends").body())
          .contains(
              first + "\",\"messages\":[1]",
              second + "\",\"time\":\"1970-01-01T00:00:02.000Z\",\"messages\":[2]");
    }
    feed.commitAt(1_896_091_259_001L, "s=3");

    assertThat(poll("-1")).doesNotContain("time");
    assertThat(poll(first)).contains("\"time\":\"1970-01-01T00:00:02.000Z\"", "[2,3]");
    assertThat(poll(second)).contains("\"time\":\"2030-01-31T12:00:59.001Z\"");
    feed.streams.store("s", "mailer", first);
    assertThat(api.post("/v1/claims/mailer?prefix=s&wait=0", "{}").json())
        .containsEntry("time", "1970-01-01T00:00:02.000Z");
  }

  @Test
  void sinceFindsEachAppendInKeptFilesAndSegments() {
    List<Long> times = new ArrayList<>();
    for (int i = 0; i < 1300; i++) {
      times.add(feed.commit("s=" + i));
      if (i == 1100 || i == 1150 || i == 1200) {
        feed.compact(4000);
      }
    }

    for (int i : List.of(0, 1, 511, 512, 513, 1100, 1101, 1150, 1151, 1170, 1201, 1250, 1299)) {
      assertThat(since(times.get(i), "&limit=1")).isEqualTo("[" + i + "]");
    }
    assertThat(since(0, "&limit=1")).isEqualTo("[0]");
    assertThat(since(times.getLast() + 1, "")).isEqualTo("[]");
    assertThat(since(times.get(1298), "&live=long-poll")).isEqualTo("[1298,1299]");
    assertThat(since(0, "&offset=now")).isEqualTo("[]");
  }

  @Test
  void sinceOmitsNoAppendWithoutATimeAndNoneAfterAFallingTime() {
    feed.commit("s=1");
    long millis = feed.commit("other=1");
    feed.commitAt(0, "s=2");
    feed.commitAt(5, "s=3");
    feed.commit("s=4");

    assertThat(since(millis, "")).isEqualTo("[2,3,4]");
    feed.compact(300);
    assertThat(since(millis, "")).isEqualTo("[2,3,4]");
  }

  @Test
  void sinceBeginsNoEarlierThanACap() {
    feed.streams.create(
        "s", new StreamSettings("application/json", null, null, false, null, new Caps(0, 2, 0)));
    for (int i = 1; i <= 9; i++) {
      feed.commit("s=" + i);
    }

    assertThat(since(1, "")).isEqualTo("[8,9]");
  }

  @Test
  void aBadSinceNamesItsCause() {
    feed.commit("s=1");

    assertThat(api.get(STREAM + "?since=1").body()).contains("400", "RFC 3339");
    assertThat(since(1, "&last=1")).contains("400", "exclude each other");
    assertThat(since(1, "&before=now")).contains("400", "exclude each other");
  }

  private String since(long millis, String more) {
    return api.get(STREAM + "?since=" + Instant.ofEpochMilli(millis) + more).body();
  }

  private String poll(String offset) {
    return api.post("/v1/poll?wait=0", "{\"streams\":{\"s\":\"" + offset + "\"}}").body();
  }
}
