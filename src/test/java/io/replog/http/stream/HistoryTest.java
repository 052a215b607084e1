package io.replog.http.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.replog.http.harness.Api;
import io.replog.http.harness.Api.Answer;
import io.replog.http.harness.ScriptedStreams;
import io.replog.node.api.MasterApi.ReadPermit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The parameters {@code before}, {@code limit} and {@code show} of a stream's read. */
@Timeout(60)
class HistoryTest {
  private static final String PATH = "/v1/stream/s?";
  private static final String START = "Replog-Start-Offset";
  private static final String NEXT = "Stream-Next-Offset";

  @AutoClose private final Api api = Api.start();
  private final ScriptedStreams streams = new ScriptedStreams(api.node);

  @Test
  void eachReadNamesItsStartWhichLeadsToTheOlderPage() {
    List<String> offsets = numbers(5);
    for (String query :
        List.of(
            "last=2",
            "last=2",
            "last=2&before=now",
            "last=2&live=long-poll",
            "offset=" + offsets.get(3))) {
      Answer newest = api.get(PATH + query);
      assertThat(newest.body()).isEqualTo("[4,5]");
      assertThat(newest.header(START)).isEqualTo(offsets.get(3));
      assertThat(newest.header("Stream-Up-To-Date")).isEqualTo("true");
    }
    Answer older = api.get(PATH + "last=2&before=" + offsets.get(3));
    assertThat(List.of(older.body(), older.header(START), older.header(NEXT)))
        .containsExactly("[2,3]", offsets.get(1), offsets.get(3));
    assertThat(older.response().headers().firstValue("Stream-Up-To-Date")).isEmpty();
    assertThat(api.get(PATH + "last=2&before=" + offsets.get(1)).body()).isEqualTo("[1]");
    assertThat(api.get(PATH + "offset=-1").header(START)).isEqualTo(offsets.getFirst());
    assertThat(api.get(PATH + "offset=now").header(START)).isEqualTo(offsets.getLast());
    for (String beginning : List.of(offsets.getFirst(), "-1")) {
      assertThat(api.get(PATH + "last=2&before=" + beginning).body()).isEqualTo("[]");
    }
  }

  @Test
  void aLimitEndsThePage() {
    List<String> offsets = numbers(5);
    streams.close("s");
    Answer page = api.get(PATH + "limit=2&offset=" + offsets.get(1));
    assertThat(List.of(page.body(), page.header(NEXT))).containsExactly("[2,3]", offsets.get(3));
    assertThat(page.response().headers().firstValue("Stream-Closed")).isEmpty();
    assertThat(api.get(PATH + "limit=9").header("Stream-Closed")).isEqualTo("true");
    assertThat(api.get(PATH + "limit=3&offset=-1&live=sse").body())
        .containsSubsequence("data:[1,2,3]", "data:[4,5]");
  }

  @Test
  void showsEachAppendWithItsOffsetAlsoInALongPoll() {
    streams.create("s", "application/json");
    String first = streams.append("s", "[1,[2]]");
    String second = streams.append("s", "{\"a\":\"],\"}");
    String both =
        """
        {"contentType":"application/json","appends":[{"offset":"%s","messages":[1,[2]]},\
        {"offset":"%s","messages":[{"a":"],"}]}]}\
        """
            .formatted(first, second);
    for (String query : List.of("", "offset=-1&limit=2", "last=2", "last=2&before=" + second)) {
      assertThat(api.get(PATH + query + "&show=appends").body()).isEqualTo(both);
    }

    var poll =
        api.later(api.request(PATH + "live=long-poll&show=appends&offset=" + second).build());
    await().until(() -> api.bean(StreamWaiters.class).size() == 1);
    String third = streams.append("s", "3");
    assertThat(poll.join().json().get("appends"))
        .isEqualTo(List.of(Map.of("offset", third, "messages", List.of(3))));
  }

  @Test
  void aFullPageKeepsTheNewestAppendsSoThatPagingSkipsNone() {
    streams.create("s", "image/png; a=\"b\"");
    List<byte[]> written = new ArrayList<>();
    for (int length : List.of(1, 400_000, 400_001, 400_002, 3_000_000, 2, 7)) {
      written.add(new byte[length]);
      Arrays.fill(written.getLast(), (byte) -written.size());
      streams.append("s", written.getLast());
    }

    List<byte[]> read = new ArrayList<>();
    int pages = 0;
    for (String before = "now"; read.size() < written.size(); pages++) {
      Answer page = api.get(PATH + "last=50&show=appends&before=" + before);
      assertThat(page.json()).containsEntry("contentType", "image/png; a=\"b\"");
      for (Object append : Api.list(page.json().get("appends")).reversed()) {
        read.addFirst(Base64.getDecoder().decode((String) ((Map<?, ?>) append).get("base64")));
      }
      before = page.header(START);
    }
    assertThat(read).containsExactlyElementsOf(written);
    assertThat(pages).isBetween(4, 5);
  }

  @Test
  void theFloorGivesAnEmptyPageAndOtherOffsetsFailAsInAnyRead() {
    List<String> offsets = numbers(3);
    streams.cutAtEnd("s");
    streams.append("s", "4");

    assertThat(api.get(PATH + "last=9&before=now").header(START)).isEqualTo(offsets.get(3));
    assertThat(api.get(PATH + "last=9&before=" + offsets.get(3)).body()).isEqualTo("[]");
    assertThat(api.get(PATH + "last=9&before=" + offsets.get(2)).json())
        .containsEntry("resumeOffset", offsets.get(3));
    assertThat(api.get(PATH + "last=9&before=0000000000000004-00000001").body())
        .contains("410", "other data");
    assertThat(api.get(PATH + "last=9&before=0000000000000005-00000001").body())
        .contains("410", "beyond");
  }

  @Test
  void aNodeThatIsCutOffSendsDataButNamesNoEnd() {
    List<String> offsets = numbers(2);
    api.node.permit = new ReadPermit.NoQuorum(2, 1);

    assertThat(api.get(PATH + "last=9&before=" + offsets.get(2)).body()).isEqualTo("[1,2]");
    assertThat(api.get(PATH + "last=9&before=now").problem()).isEqualTo("no-quorum");
  }

  @Test
  void badInputNamesItsCause() {
    numbers(1);
    Map.of(
            "before=now", "needs \\\"last\\\"",
            "last=1&before=now&offset=-1", "\\\"offset\\\" exclude",
            "last=1&before=now&limit=1", "\\\"limit\\\" exclude",
            "last=1&before=now&live=sse", "\\\"live\\\" exclude",
            "last=1&before=7", "\\\"before\\\" is not valid",
            "last=-1&before=now", "\\\"last\\\"",
            "limit=0", "\\\"limit\\\"",
            "show=all", "must be appends",
            "show=appends&offset=-1&live=sse", "long-poll")
        .forEach((query, cause) -> assertThat(api.get(PATH + query).body()).contains("400", cause));
  }

  /** Appends the numbers from 1, and returns the offset before each and after the last. */
  private List<String> numbers(int count) {
    streams.create("s", "application/json");
    List<String> offsets = new ArrayList<>(List.of(streams.row("s").end().toString()));
    IntStream.rangeClosed(1, count).forEach(i -> offsets.add(streams.append("s", "" + i)));
    return offsets;
  }
}
