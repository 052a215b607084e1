package io.replog.http.append;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.replog.core.AppendOutcome;
import io.replog.core.AppendRequest;
import io.replog.core.NodeRole;
import io.replog.core.Refusal;
import io.replog.http.harness.Api;
import io.replog.http.harness.Api.Answer;
import io.replog.http.harness.FakeNode;
import io.replog.http.request.ContentType;
import io.replog.http.request.QueryParameters;
import io.replog.http.response.MemoryBudget;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.charset.Charset;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests the bodies, headers and spellings that ordinary senders use. A backtick stands for a quote.
 */
@Timeout(120)
public class OrdinaryBodiesTest {
  private static final String JSON = "application/json";
  private static final String FORM = "application/x-www-form-urlencoded";
  private static final String MARK = "\ufeff";
  private static final List<String> EVENT =
      List.of(
          "Ce-SpecVersion",
          "1.0",
          "ce-id",
          "7",
          "ce-source",
          "/caf%C3%A9 100%+",
          "ce-type",
          "\"t\"");

  @AutoClose private static final Api api = Api.start();

  private static Answer post(String query, String type, byte[] body, String... headers) {
    api.node.appends.clear();
    var request = api.request("/messages" + query, headers).POST(BodyPublishers.ofByteArray(body));
    return api.send((type.isEmpty() ? request : request.header("Content-Type", type)).build());
  }

  private static byte[] bytes(String text) {
    return text.replace('`', '"').getBytes(UTF_8);
  }

  private static List<String> stored(Answer answer) {
    assertThat(answer.status()).as(answer.body()).isEqualTo(201);
    assertThat(api.node.appends).hasSize(1);
    return api.node.appends.getFirst().payloads().stream()
        .map(payload -> new String(payload, UTF_8).replace('"', '`'))
        .toList();
  }

  public static byte[] gzip(byte[] plain) throws IOException {
    var packed = new ByteArrayOutputStream();
    try (var out = new GZIPOutputStream(packed)) {
      out.write(plain);
    }
    return packed.toByteArray();
  }

  static Stream<Arguments> bodies() {
    return Stream.of(
        Arguments.of("?body=raw", JSON, "{`event`: `paid`}\n", List.of("{`event`: `paid`}\n")),
        Arguments.of("?body=RAW", "application/xml", "<a/>", List.of("<a/>")),
        Arguments.of(
            "?body=raw", FORM, MARK + "{`message`:`a`}", List.of(MARK + "{`message`:`a`}")),
        Arguments.of(
            "?body=array",
            JSON,
            MARK + " [ {`a`: 1.50} ,`é, `,\n1e3,null,[ ] ]\n",
            List.of("{`a`: 1.50}", "`é, `", "1e3", "null", "[ ]")),
        Arguments.of("?body=lines", JSON, "a\r\n\n b", List.of("a", " b")),
        Arguments.of("?body=lines", "", "a\rb", List.of("a\rb")),
        Arguments.of("?w=null", "", "hi", List.of("hi")),
        Arguments.of("", "", "{`message`:`a`}", List.of("a")),
        Arguments.of("", FORM, MARK + "\r\n {`message`:`a`}", List.of("a")),
        Arguments.of("", FORM, "\n hi", List.of("\n hi")),
        Arguments.of("", "text/plain", MARK + "{`event`:`a`}", List.of(MARK + "{`event`:`a`}")),
        Arguments.of(
            "",
            JSON,
            MARK + "{`Message`:`a`,`messages`:null,`key`:null,`w`:null,`j`:null}",
            List.of("a")),
        Arguments.of("", "text/json; charset=utf8", "{`message`:`é`}", List.of("é")),
        Arguments.of("", "text/plain ; Charset=\"UTF-8\";", "é", List.of("é")),
        Arguments.of(
            "",
            "application/jsonl",
            MARK + "1\n" + MARK + "\r\n" + MARK + "2" + MARK + "\n",
            List.of("1", "2" + MARK)));
  }

  @ParameterizedTest
  @MethodSource("bodies")
  void aBodyGivesTheSameMessagesPackedOrNot(
      String query, String type, String body, List<String> messages) throws IOException {
    assertThat(stored(post(query, type, bytes(body)))).isEqualTo(messages);
    assertThat(stored(post(query, type, gzip(bytes(body)), "Content-Encoding", "GZip")))
        .isEqualTo(messages);
    assertThat(stored(post(query, type, gzip(bytes(body))))).isEqualTo(messages);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "text/plain;charset=UTF-8 | {`message`:`a`,`key`:`k`,`w`:2}",
        "text/plain | {`msg`:`a`}",
        "text/plain | ' { `Messages`: [`a`, `b`] }'",
        FORM + " | message=a&w=2",
        FORM + " | message=",
        FORM + " | w=all&key=k&Msg=caf%C3%A9+au+lait",
        FORM + " | message=100% of it&j=true",
        FORM + " | messages=a&messages=b",
        "'' | message=a"
      })
  void anAppendWithAnotherMediaTypeIsRejectedUnlessItIsRaw(String type, String body) {
    Answer answer = post("?timeoutMs=500", type, bytes(body));

    assertThat(answer.status()).isEqualTo(400);
    assertThat(answer.json().get("detail"))
        .asString()
        .contains(type.startsWith("text") ? "text/plain" : FORM, JSON, "?body=raw");
    assertThat(api.node.appends).isEmpty();
    assertThat(stored(post("?body=raw", type, bytes(body)))).containsExactly(body);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "text/plain | {`message`:`started`,`level`:`info`}",
        "text/plain | {`message`:1}",
        "text/plain | {`message`:`a`} and more",
        "text/plain | {`w`:2}",
        "text/plain | message=a&w=2",
        "application/vnd.shop+json | {`message`:`a`}",
        FORM + " | message=a&level=info",
        FORM + " | msg=started level=info",
        FORM + " | message=a&w=wide",
        FORM + " | message=a&message=b",
        FORM + " | message=salt&pepper",
        FORM + " | w=2"
      })
  void otherTextStaysText(String type, String body) {
    assertThat(stored(post("", type, bytes(body)))).containsExactly(body);
  }

  /** A standby forwards the body with this media type, and the master must store it too. */
  @Test
  void aForwardedBodyOfAJsonSubtypeStaysOneMessage() {
    var format =
        AppendFormat.of(ContentType.of("application/vnd.shop+json"), QueryParameters.NONE, false);

    assertThat(stored(post("", format.mediaType(), bytes("{`message`:`a`}"))))
        .containsExactly("{`message`:`a`}");
  }

  @ParameterizedTest
  @CsvSource({"'', 204", "&status=200, 200"})
  void anEmptyArraySucceedsWithoutAnAppend(String query, int status) {
    assertThat(post("?body=array" + query, JSON, bytes(" [ ]")).status()).isEqualTo(status);
    assertThat(api.node.appends).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "; charset=ISO-8859-1, ISO-8859-1",
    ";charset=cp1252, windows-1252",
    ";charset=utf-16le, UTF-16LE",
    "'', UTF-16",
    "'', X-UTF-32LE-BOM",
    "'', x-UTF-16LE-BOM"
  })
  void textOfAnotherCharsetKeepsItsCharacters(String parameter, String charset) {
    assertThat(
            stored(post("", "text/plain" + parameter, "café".getBytes(Charset.forName(charset)))))
        .containsExactly("café");
  }

  @ParameterizedTest
  @CsvSource({
    "w, 2.0, 2",
    "W, 2e0, 2",
    "w, `2`, 2",
    "w, `MAJORITY`, `majority`",
    "j, `False`, false",
    "j, 0, false",
    "timeoutms, 1.5e3, 1500",
    "expectedSequence, `7`, 7"
  })
  void anOptionHasTheSameSpellingsInTheBodyAndInTheQuery(String name, String value, String usual) {
    stored(post("", JSON, bytes("{`message`:`a`,`%s`:%s}".formatted(name, usual))));
    AppendRequest expected = api.node.appends.getFirst();

    stored(post("", JSON, bytes("{`message`:`a`,`%s`:%s}".formatted(name, value))));
    assertThat(api.node.appends.getFirst()).usingRecursiveComparison().isEqualTo(expected);
    stored(post("?" + name + "=" + value.replace("`", ""), "", bytes("a")));
    assertThat(api.node.appends.getFirst()).usingRecursiveComparison().isEqualTo(expected);
  }

  static Stream<Arguments> rejected() throws IOException {
    byte[] packed = gzip(bytes("a"));
    return Stream.of(
        Arguments.of("", JSON, bytes("{`event`:`paid`}"), 400, "?body=raw"),
        Arguments.of("", JSON, bytes("[{`a`:1}]"), 400, "?body=array"),
        Arguments.of("", JSON, bytes("{`message`:`a`,`w`:NaN}"), 400, "'NaN'"),
        Arguments.of("", JSON, bytes("{/**/}"), 400, "comment"),
        Arguments.of("", JSON, bytes("{`message`:`a`]"), 400, "expected '}'"),
        Arguments.of("", JSON, bytes("{`message`:`a`,`w`:1,`W`:2}"), 400, "twice"),
        Arguments.of("?body=array", JSON, bytes("{}"), 400, "a JSON array"),
        Arguments.of("?body=array", JSON, bytes("[1,2"), 400, "ends within"),
        Arguments.of("?body=array", JSON, bytes("[1][2]"), 400, "after the JSON array"),
        Arguments.of("?body=lines", "", "ok\n\ncafé\n".getBytes(ISO_8859_1), 400, "line 3 "),
        Arguments.of("", "text/plain; charset=ascii", bytes("é"), 400, "not US-ASCII"),
        Arguments.of("", "text/plain; charset=latin1", bytes("é"), 400, "looks like UTF-8"),
        Arguments.of("", "text/plain; charset=utf-16", bytes("h\0"), 400, "UTF-16LE"),
        Arguments.of("", "text/plain; charset=none", bytes("a"), 415, "unknown charset"),
        Arguments.of("", "", Arrays.copyOf(packed, packed.length - 1), 400, "not valid gzip"),
        Arguments.of("?body=lines", "", gzip(bytes("\n".repeat(8 << 20) + "a")), 413, "unpacked"));
  }

  @ParameterizedTest(name = "{4}")
  @MethodSource("rejected")
  void aRejectionNamesItsCause(String query, String type, byte[] body, int status, String cause) {
    Answer answer = post(query, type, body);

    assertThat(answer.status()).isEqualTo(status);
    assertThat(answer.json().get("detail")).asString().contains(cause).doesNotContain("Feature");
    assertThat(api.node.appends).isEmpty();
    await().until(() -> api.bean(MemoryBudget.class).usedBytes() == 0);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "application/json | {`w`: 1.50} | ,`data`:{`w`: 1.50}",
        "application/json | 1,`id`:2 | ,`data_base64`:`MSwiaWQiOjI=`",
        "text/plain | 1 | ,`data`:`1`",
        "text/plain; charset=latin1 | 1 | ,`data`:`1`",
        "image/png | abc | ,`data_base64`:`YWJj`",
        "text/plain | '' | ''"
      })
  void aBinaryCloudEventIsStoredAsAStructuredOne(String type, String data, String member) {
    assertThat(stored(post("", type, bytes(data), EVENT.toArray(String[]::new))))
        .containsExactly(
            "{`datacontenttype`:`"
                + type
                + "`,`id`:`7`,`source`:`/café 100%+`,`specversion`:`1.0`,`type`:`t`"
                + member
                + "}");
  }

  @Test
  void gzipWithADamagedLaterMemberStoresNothing() throws IOException {
    var body = new ByteArrayOutputStream();
    body.writeBytes(gzip(bytes("a\n")));
    body.writeBytes(bytes("b\n"));
    body.writeBytes(gzip(bytes("c\n")));

    Answer answer = post("?body=lines", "", body.toByteArray(), "Content-Encoding", "gzip");

    assertThat(answer.status()).isEqualTo(400);
    assertThat(answer.body()).contains("no whole gzip member follows the first 22 bytes");
    assertThat(api.node.appends).isEmpty();
  }

  @Test
  void aCloudEventKeepsDataThatIsAGzipFile() throws IOException {
    byte[] file = gzip(bytes("a"));
    String[] event = EVENT.toArray(String[]::new);
    String[] packedTwice = {"Content-Encoding", "gzip", "Content-Encoding", "gzip"};

    assertThat(stored(post("", "application/gzip", file, event)).getFirst())
        .endsWith("`data_base64`:`" + Base64.getEncoder().encodeToString(file) + "`}");
    assertThat(post("", "text/plain; charset=latin1", gzip(file), packedTwice).status())
        .isEqualTo(415);
  }

  @Test
  void anIncompleteCloudEventIsRejectedUnlessOnlyItsBodyIsWanted() {
    assertThat(post("", JSON, bytes("1"), "ce-specversion", "1.0").body()).contains("ce-id");
    assertThat(stored(post("?body=raw", JSON, bytes("1"), "ce-specversion", "1.0")))
        .containsExactly("1");
  }

  @Test
  void aStandbyForwardsEveryForm() throws IOException {
    try (Api standby = Api.start()) {
      standby.node.view = FakeNode.view(NodeRole.STANDBY, List.of());
      standby.node.outcome =
          _ -> new AppendOutcome.Refused(new Refusal.NotMaster("http://127.0.0.1:" + api.port()));
      String[] event = EVENT.toArray(String[]::new);
      List<String> direct = stored(post("", JSON, bytes("{}"), event));

      api.node.appends.clear();
      assertThat(stored(standby.post("/messages", JSON, bytes("{}"), event))).isEqualTo(direct);
      api.node.appends.clear();
      assertThat(
              stored(
                  standby.post(
                      "/?body=lines",
                      "text/csv; charset=latin1",
                      gzip("é\nb".getBytes(ISO_8859_1)),
                      "Content-Encoding",
                      "gzip")))
          .containsExactly("é", "b");
    }
  }

  @Test
  void theOtherRoutesReadTheSameSpellings() throws IOException {
    var put =
        api.request("/faults", "Content-Encoding", "gzip")
            .PUT(
                BodyPublishers.ofByteArray(
                    gzip(bytes(MARK + "{`delayms`:5.0,`errorPhase`:`AFTER`,`drop`:null}"))));

    assertThat(api.send(put.build()).json())
        .containsEntry("delayMs", 5)
        .containsEntry("errorPhase", "after");
    assertThat(
            api.get("/messages?Limit=1.0&concern=MAJORITY", "Accept", "application/jsonl").type())
        .startsWith("application/x-ndjson");
  }
}
