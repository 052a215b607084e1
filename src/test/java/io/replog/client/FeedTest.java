package io.replog.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.replog.client.FeedChange.Deleted;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class FeedTest {
  private static final String JSON = "application/json";
  private static final FeedOptions ONCE = FeedOptions.DEFAULT.withFollow(false);
  private static final String PAGE =
      """
      {"later":{"a":["]"]},"changes":[
       {"kind":"append","stream":"o/\\"é\\u2028","id":"1","start":"s","offset":"t",
        "time":"2027-01-10T03:30:46.120Z","messages":[1.50,{"a": "]\\\\"},"é"],"later":7},
       {"kind":"later","stream":{},"time":1},
       {"kind":"append","stream":"o/b","id":"2","start":"u","offset":"v",
        "contentType":"text/plain","base64":"aGk="},
       {"kind":"deleted","stream":"o/c"}
      ],"cursor":"C","upToDate":true}\
      """;

  @AutoClose private final StubNode node = new StubNode();
  @AutoClose private final ReplogClient client = new ReplogClient(node.url());
  private final List<FeedPage> pages = new ArrayList<>();

  @Test
  void aPageKeepsItsValuesAsWrittenAndPassesOverWhatIsUnknown() throws IOException {
    List<FeedChange> changes = FeedParser.parse(PAGE.getBytes(UTF_8)).changes();

    var json = (FeedChange.Appended) changes.get(0);
    var text = (FeedChange.Appended) changes.get(1);
    assertThat(List.of(json.stream(), json.id(), json.start(), json.offset()))
        .containsExactly("o/\"é\u2028", "1", "s", "t");
    assertThat(json.time()).isEqualTo("2027-01-10T03:30:46.120Z");
    assertThat(json.jsonValues()).containsExactly("1.50", "{\"a\": \"]\\\\\"}", "\"é\"");
    assertThat(text.text()).isEqualTo("hi");
    assertThat(text.time()).isNull();
    assertThat(changes).hasSize(3).endsWith(new Deleted("o/c"));
  }

  @Test
  void aPageThatIsCutOrMalformedIsRefused() {
    byte[] whole = PAGE.getBytes(UTF_8);
    for (int length = 0; length < whole.length; length++) {
      byte[] part = Arrays.copyOf(whole, length);
      assertThatThrownBy(() -> FeedParser.parse(part)).isInstanceOf(IOException.class);
    }
    for (String part : List.of("aGk=", "2027", "cursor", "offset")) {
      node.answers(200, JSON, PAGE.replace(part, "?"));
      assertThatThrownBy(() -> feed(ONCE)).isInstanceOf(BadAnswerException.class);
    }
  }

  @Test
  void aFollowerWaitsOnlyOnceItIsUpToDateAndHearsOnlyNews() throws ClientException {
    page("A", false).page("A", true).page("A", true).problem(503, "behind", "").page("B", true);

    client.feed(
        List.of("o/", "p q/"),
        FeedOptions.DEFAULT.withSince(Instant.EPOCH),
        page -> pages.add(page) && pages.size() < 3);

    assertThat(pages)
        .map(page -> page.cursor() + page.upToDate())
        .containsExactly("Afalse", "Atrue", "Btrue");
    assertThat(lines())
        .map(line -> line.replace("GET /v1/feed?prefix=o%2F&prefix=p%20q%2F&", ""))
        .containsExactly(
            "since=1970-01-01T00%3A00%3A00Z",
            "after=A", "after=A&wait=20000", "after=A&wait=20000", "after=A&wait=20000");
  }

  @Test
  void knownStreamsThatAreGoneOrCreatedAgainAreReportedAsDeleted() throws ClientException {
    problem(410, "gone", ",\"resumeCursor\":\"R\"");
    node.answers(200, JSON, "{\"streams\":[{\"name\":\"o/again\",\"id\":\"9\"}],\"next\":\"n\"}");
    node.answers(200, JSON, "{\"streams\":[{\"name\":\"o/same\",\"id\":\"1\"}],\"next\":null}");
    page("S", true);
    var known = Map.of("o/same", "1", "o/again", "2", "o/gone", "3", "other/a", "4");

    client.feed(List.of("o/", "p/"), ONCE.withAfter("A").withKnown(() -> known), pages::add);

    assertThat(pages)
        .containsExactly(
            new FeedPage(List.of(new Deleted("o/again"), new Deleted("o/gone")), "R", false),
            new FeedPage(List.of(), "S", true));
    assertThat(lines())
        .endsWith(
            "GET /v1/streams?prefix=o%2F&limit=1000",
            "GET /v1/streams?prefix=o%2F&limit=1000&after=n",
            "GET /v1/feed?prefix=o%2F&prefix=p%2F&after=R");
  }

  @Test
  void aKnownStreamWithoutAnIdIsNoDeletion() {
    problem(410, "gone", ",\"resumeCursor\":\"R\"");

    assertThatThrownBy(() -> feed(ONCE.withKnown(() -> Collections.singletonMap("o/c", null))))
        .hasMessageContaining("the id of each stream");
  }

  @Test
  void aListWithoutIdsDeletesNothing() {
    problem(410, "gone", ",\"resumeCursor\":\"R\"");
    node.answers(200, JSON, "{\"streams\":[{\"name\":\"o/a\"}]}");

    assertThatThrownBy(() -> feed(ONCE.withKnown(() -> Map.of("o/a", "1"))))
        .hasStackTraceContaining("needs 0.14.0 on every node");
    assertThat(pages).isEmpty();
  }

  @Test
  void aFeedNeverPassesALossByItself() {
    problem(410, "gone", ",\"resumeCursor\":\"R\"").problem(410, "gone", ",\"skipCursor\":\"S\"");

    assertThatThrownBy(() -> feed(ONCE))
        .isInstanceOfSatisfying(ProblemException.class, e -> assertThat(e.status()).isEqualTo(410));
    assertThatThrownBy(() -> feed(ONCE.withKnown(Map::of)))
        .isInstanceOfSatisfying(
            ProblemException.class,
            e -> assertThat(e.problem().facts()).containsEntry("skipCursor", "S"));
    assertThat(lines()).hasSize(2);
  }

  @Test
  void anOldNodeMakesTheFeedTryEachOtherNodeOnce() throws ClientException {
    try (var other = new StubNode()) {
      FeedOptions both = ONCE.withFailover(Failover.to(other.url()));
      problem(404, "not-found", "").problem(404, "not-found", "");
      other.answers(200, JSON, PAGE);
      other.answers(404, "application/problem+json", "{\"type\":\"urn:replog:problem:not-found\"}");

      feed(both);

      assertThat(pages).hasSize(1);
      assertThatThrownBy(() -> feed(both)).hasStackTraceContaining("needs 0.14.0 on every node");
      assertThat(List.of(node.requests(), other.requests())).allMatch(all -> all.size() == 2);
    }
  }

  @Test
  void badPrefixesAreRefusedBeforeAnyRequest() {
    assertThatThrownBy(() -> client.feed("o", ONCE, pages::add)).hasMessageContaining("end with /");
    assertThatThrownBy(() -> client.feed(List.of(), ONCE, pages::add))
        .hasMessageContaining("needs a prefix");
    assertThat(lines()).isEmpty();
  }

  private void feed(FeedOptions options) throws ClientException {
    client.feed("o/", options, pages::add);
  }

  private FeedTest page(String cursor, boolean upToDate) {
    node.answers(
        200,
        JSON,
        "{\"changes\":[],\"cursor\":\"%s\",\"upToDate\":%s}".formatted(cursor, upToDate));
    return this;
  }

  private FeedTest problem(int status, String name, String members) {
    node.answers(
        status,
        "application/problem+json",
        "{\"type\":\"urn:replog:problem:%s\"%s}".formatted(name, members));
    return this;
  }

  private List<String> lines() {
    return node.requests().stream().map(StubNode.Request::line).toList();
  }
}
