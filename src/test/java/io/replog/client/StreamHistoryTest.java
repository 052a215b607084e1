package io.replog.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class StreamHistoryTest {
  private static final String JSON = "application/json";
  private static final String PROBLEM = "application/problem+json";

  @AutoClose private final StubNode node = new StubNode();
  @AutoClose private final ReplogClient client = new ReplogClient(node.url());
  private final StreamHistory history = client.stream("s").history();

  @Test
  void shortResponsesAreJoinedBackwardsAlsoOverALostOne() throws ClientException {
    page(7, 9, true).breaksOffAfter(200, JSON, "{");
    page(4, 7, false);

    HistoryPage page = history.last(5);

    assertThat(page.appends()).map(StreamPage::nextOffset).containsExactly("5", "6", "7", "8", "9");
    assertThat(page).isEqualTo(new HistoryPage("4", page.appends(), "9", true, false));
    assertThat(queries())
        .containsExactly("before=now&last=5", "before=7&last=3", "before=7&last=3");
  }

  @Test
  void shortResponsesAreJoinedForwardsUpToTheEnd() throws ClientException {
    page(0, 1, false);
    page(1, 3, true);

    HistoryPage page = history.after(NamedStream.BEGINNING, 5);

    assertThat(page.appends()).map(StreamPage::text).containsExactly("[1]", "[2]", "[3]");
    assertThat(page).isEqualTo(new HistoryPage("0", page.appends(), "3", true, false));
    assertThat(queries()).containsExactly("offset=-1&limit=5", "offset=1&limit=4");
  }

  @Test
  void aPageEndsAtTheBeginningOrAtAFloorThatRisesDuringTheCall() throws ClientException {
    page(0, 2, false);
    page(0, 0, false);
    assertThat(history.before("2", 5).appends()).hasSize(2);

    page(6, 8, false).answers(410, PROBLEM, "{\"resumeOffset\":\"7\"}");
    assertThat(history.before("8", 5).start()).isEqualTo("6");
  }

  @Test
  void anOffsetBelowTheFloorAndAStreamOfOtherDataFail() {
    node.answers(410, PROBLEM, "{\"resumeOffset\":\"7\"}");
    assertThatThrownBy(() -> history.before("6", 5)).matches(e -> status(e) == 410);

    page(6, 8, false).answers(410, PROBLEM, "{}");
    assertThatThrownBy(() -> history.before("8", 5)).matches(e -> status(e) == 410);
  }

  @Test
  void readBeforePassesTheOldestPartFirstAndStopsAtTheOffset() throws ClientException {
    page(7, 9, true);
    page(5, 7, false);
    page(7, 9, false);
    List<String> offsets = new ArrayList<>();

    history.readBefore(
        NamedStream.NOW, 4, part -> part.appends().forEach(one -> offsets.add(one.nextOffset())));

    assertThat(offsets).containsExactly("6", "7", "8", "9");
    assertThat(queries().getLast()).isEqualTo("offset=7&limit=2");
  }

  @Test
  void valuesStayAsTheyWereWritten() throws ClientException {
    List<String> values =
        List.of(
            "1" + "0".repeat(2000), "{\"offset\":\"],\\\"\"}", "[".repeat(2000) + "]".repeat(2000));
    answer(
        "{\"contentType\":\"application/json\",\"appends\":[{\"offset\":\"1\",\"messages\":["
            + String.join(",", values)
            + "]}]}",
        0,
        1,
        true);

    assertThat(history.last(1).appends().getFirst().jsonValues()).isEqualTo(values);
  }

  @Test
  void otherDataIsNeverTakenForThePage() {
    page(7, 9, true).answers(200, JSON, "[8,9]", Map.of("Stream-Next-Offset", "9"));
    assertThatThrownBy(() -> history.last(5)).isInstanceOf(BadAnswerException.class);

    page(0, 9, true);
    assertThatThrownBy(() -> history.last(5)).isInstanceOf(BadAnswerException.class);
    for (String body :
        List.of(
            "[8,9]",
            "",
            "{\"contentType\":\"a/b\"}",
            "{\"contentType\":\"a/b\",\"appends\":[{\"offset\":\"9\"}]}",
            "{\"contentType\":\"a/b\",\"appends\":[{\"offset\":\"9\",\"base64\":\"?\"}]}")) {
      answer(body, 8, 9, true);
      assertThatThrownBy(() -> history.last(5), body).isInstanceOf(BadAnswerException.class);
    }
  }

  @Test
  void badArgumentsSendNothing() {
    assertThatThrownBy(() -> history.last(-1)).hasMessageContaining("0 or more");
    assertThatThrownBy(() -> history.after("-1", 0)).hasMessageContaining("1 or more");
    assertThatThrownBy(() -> history.before("", 1)).hasMessageContaining("offset is empty");
    assertThat(node.requests()).isEmpty();
  }

  /** Prepares a page in which each append has its own offset as its value. */
  private StubNode page(int start, int end, boolean isUpToDate) {
    String body =
        IntStream.rangeClosed(start + 1, end)
            .mapToObj(n -> "{\"offset\":\"" + n + "\",\"messages\":[" + n + "]}")
            .collect(
                Collectors.joining(
                    ",", "{\"contentType\":\"application/json\",\"appends\":[", "]}"));
    return answer(body, start, end, isUpToDate);
  }

  private StubNode answer(String body, int start, int end, boolean isUpToDate) {
    return node.answers(
        200,
        JSON,
        body,
        Map.of(
            "Replog-Start-Offset", "" + start,
            "Stream-Next-Offset", "" + end,
            "Stream-Up-To-Date", "" + isUpToDate));
  }

  private List<String> queries() {
    return node.requests().stream()
        .map(one -> one.line().replaceFirst("GET /v1/stream/s\\?(.*)&show=appends", "$1"))
        .toList();
  }

  private static int status(Throwable failure) {
    return ((ClientException) failure).status();
  }
}
