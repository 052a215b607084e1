package io.replog.http.connection;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.http.harness.Api;
import io.replog.http.harness.Api.Answer;
import io.replog.http.settings.AllowedHosts;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpRequest.BodyPublishers;
import java.util.List;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests HTTP as ordinary clients speak it: half-closes, HTTP/1.0, compressed lists, and CORS. */
@Timeout(60)
class OrdinaryHttpTest {
  private static final String APP = "http://app.localhost:3000";
  private static final String APPEND =
      "POST /messages HTTP/1.1\r\nHost: localhost\r\nContent-Length: 2\r\n\r\nhi";

  @AutoClose
  private static final Api api =
      Api.named(
          new AllowedHosts(
              true,
              List.of("log.example"),
              List.of("127.0.0.1"),
              URI.create("http://127.0.0.1"),
              List.of(APP)));

  @BeforeAll
  static void fill() {
    for (int i = 0; i < 5; i++) {
      api.node.append("é".repeat(i * 100_000), "short");
    }
  }

  @AfterEach
  void reset() {
    api.node.answers = true;
  }

  private static Socket halfClosed(String request) throws IOException {
    return halfClosed(api, request);
  }

  private static Socket halfClosed(Api at, String request) throws IOException {
    Socket socket = at.connect();
    socket.getOutputStream().write(request.getBytes(UTF_8));
    socket.shutdownOutput();
    return socket;
  }

  private static String rest(Socket socket) throws IOException {
    try (socket) {
      return new String(socket.getInputStream().readAllBytes(), UTF_8);
    }
  }

  private static String get(String query) {
    return "GET /messages" + query + " HTTP/1.1\r\nHost: localhost\r\n\r\n";
  }

  @Test
  void completeRequestsAreAnsweredAfterAHalfClose() throws IOException {
    for (int i = 0; i < 20; i++) {
      assertThat(rest(halfClosed(APPEND.replace("1.1", "1.0")))).startsWith("HTTP/1.0 201 ");
      assertThat(rest(halfClosed(APPEND + get("?limit=1") + APPEND)))
          .matches("(?s)HTTP/1.1 201 .*HTTP/1.1 200 .*HTTP/1.1 201 .*");
    }
    assertThat(rest(halfClosed(get("")))).hasSizeGreaterThan(1_000_000).endsWith("\r\n0\r\n\r\n");
  }

  @Test
  void aHalfCloseWithinABodyStoresNothingOfThatBody() throws IOException {
    long last = api.node.log().lastSequence();

    assertThat(rest(halfClosed(APPEND + APPEND.replace("hi", "h"))))
        .matches("(?s)HTTP/1.1 201 .*HTTP/1.1 400 .*");
    assertThat(api.node.log().lastSequence()).isEqualTo(last + 1);
  }

  @Test
  void aHalfCloseLimitsTheWaitAndTheClientStillGetsAnAnswer() throws IOException {
    try (Api brief = Api.brief()) {
      brief.node.append("m");
      brief.node.answers = false;
      Socket append = halfClosed(brief, APPEND);
      Socket poll = halfClosed(brief, get("?from=9999&wait=60000"));
      Socket tail =
          halfClosed(brief, get("?from=1").replace("Host", "Accept: text/event-stream\r\nHost"));

      assertThat(rest(append)).startsWith("HTTP/1.1 202 ").contains("\"satisfied\":false");
      assertThat(rest(poll)).startsWith("HTTP/1.1 200 ").contains("\"messages\":[]");
      assertThat(rest(tail)).contains("id: 1-");
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "GET /messages HTTP/1.0\r\n\r\n",
        "GET /messages HTTP/1.0\r\nConnection: keep-alive\r\n\r\n",
        "POST / HTTP/1.0\r\nPrefer: return=representation\r\nContent-Length: 1\r\n\r\na"
      })
  void http10GetsNoChunks(String request) throws IOException {
    String[] answer = api.raw(request.getBytes(UTF_8)).split("\r\n\r\n", 2);

    assertThat(answer[0]).startsWith("HTTP/1.0 20").doesNotContainIgnoringCase("chunked");
    assertThat(Api.json(answer[1]).get("messages"))
        .isEqualTo(api.get("/messages").json().get("messages"));
  }

  @ParameterizedTest
  @CsvSource({
    "'', application/json",
    "?from=3, application/x-ndjson",
    "?limit=1, */*",
    "?from=9999, application/x-ndjson"
  })
  void aListIsCompressedIfTheClientAsks(String query, String accept) throws Exception {
    try (var in =
        new GZIPInputStream(
            api.stream("/messages" + query, "Accept", accept, "Accept-Encoding", "gzip"))) {
      assertThat(new String(in.readAllBytes(), UTF_8))
          .isEqualTo(api.get("/messages" + query, "Accept", accept).body());
    }
  }

  @ParameterizedTest
  @CsvSource({
    "'br, GZIP', gzip",
    "'gzip;q=0.5, br', gzip",
    "gzip; q=1.0, gzip",
    "gzip;q=0,",
    "gzip;q=0.000,",
    "identity,",
    "br,"
  })
  void theClientChoosesTheEncoding(String accepted, String used) {
    assertThat(api.get("/messages?limit=1", "Accept-Encoding", accepted).header("Content-Encoding"))
        .isEqualTo(used);
  }

  @Test
  void aNodeOnLoopbackAnswersToAConfiguredHostName() throws Exception {
    String request = "GET /health/liveness HTTP/1.0\r\nHost: log.example\r\n\r\n";
    assertThat(api.raw(request.getBytes(UTF_8))).contains(" 200 ");
  }

  @Test
  void aPageOfAnAllowedOriginMayReadEveryResponse() {
    String[] page = {"Origin", APP, "Sec-Fetch-Site", "cross-site", "Sec-Fetch-Dest", "empty"};
    List<Answer> answers =
        List.of(
            preflight(APP),
            api.post("/messages", "{\"message\":\"a\"}", page),
            api.post("/messages", "{", page),
            api.get("/messages", page),
            api.get("/health/liveness", page),
            api.get("/nothing", page));

    assertThat(answers).extracting(Answer::status).containsExactly(204, 201, 400, 200, 200, 404);
    assertThat(answers)
        .allSatisfy(
            answer -> {
              assertThat(answer.header("Access-Control-Allow-Origin")).isEqualTo(APP);
              assertThat(answer.header("Access-Control-Expose-Headers"))
                  .contains("Location", "Retry-After", "Replog-Cluster");
            });
    assertThat(answers.getFirst().header("Access-Control-Allow-Headers"))
        .isEqualTo("authorization");
  }

  @ParameterizedTest
  @ValueSource(strings = {"http://app.localhost", "https://app.localhost:3000", APP + "0", "null"})
  void allOtherPagesStayOut(String origin) {
    assertThat(
            List.of(
                preflight(origin), api.post("/messages", "{\"message\":\"a\"}", "Origin", origin)))
        .allSatisfy(
            answer -> {
              assertThat(answer.problem()).isEqualTo("cross-site");
              assertThat(answer.body()).contains("replog.http.origins");
              assertThat(answer.header("Access-Control-Allow-Origin")).isNull();
            });
  }

  private static Answer preflight(String origin) {
    return api.send(
        api.request(
                "/messages",
                "Origin",
                origin,
                "Access-Control-Request-Method",
                "POST",
                "Access-Control-Request-Headers",
                "authorization")
            .method("OPTIONS", BodyPublishers.noBody())
            .build());
  }
}
