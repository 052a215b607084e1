package io.replog.http.admin;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.replog.http.harness.Api;
import io.replog.http.harness.ApiDocument;
import io.replog.http.harness.ScriptedStreams;
import io.replog.http.response.MemoryBudget;
import io.replog.node.api.MasterApi;
import io.replog.node.api.MasterApi.ReadPermit;
import java.io.IOException;
import java.net.Socket;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** {@code POST /read-index}, and what a node asks a master that lacks this route. */
@Timeout(60)
class ReadIndexRouteTest {
  @AutoClose private final Api api = Api.start();
  private final ScriptedStreams streams = new ScriptedStreams(api.node);

  @Test
  void theMasterRenewsAndNamesItsSequence() {
    streams.create("s", "text/plain");
    Api.Answer same = api.post("/read-index", "{\"committed\":1,\"renew\":[\"s\",\"ü/\\\"\"]}");
    assertThat(same.json())
        .isEqualTo(Map.of("committed", 1, "hash", api.node.log().lastHash().toString()));
    ApiDocument.of(api).assertDeclared("POST", "/read-index", same);
    assertThat(streams.renewed).containsExactly("s", "ü/\"");
    assertThat(api.post("/read-index", "{}").body()).isEqualTo("{\"committed\":1}");
    for (String names :
        List.of("\"s\"", "[1]", "[[]]", "[null]", "{}", "[" + "\"s\",".repeat(500) + "\"s\"]")) {
      assertThat(api.post("/read-index", "{\"renew\":" + names + "}").body())
          .contains("400", "at most 500 names");
    }
    api.node.permit = new MasterApi.NotMaster(null);
    assertThat(api.post("/read-index", "{}").problem()).isEqualTo("not-master");
  }

  /** Only the framework takes a media type with a parameter. */
  @Test
  void theShortWayAnswersLikeTheFramework() {
    streams.create("s", "text/plain");
    for (String body : List.of("{\"committed\":1}", "{}", "", "{", "[]", "{\"x\":1}", "{}{}")) {
      assertSameAnswers(body);
    }
    for (ReadPermit refusal :
        List.of(
            new ReadPermit.NoQuorum(2, 1),
            new ReadPermit.Overloaded(),
            new MasterApi.NotMaster(null))) {
      api.node.permit = refusal;
      assertThat(assertSameAnswers("{}")).isIn(421, 503);
    }
  }

  private int assertSameAnswers(String body) {
    byte[] bytes = body.getBytes(UTF_8);
    Api.Answer direct = api.post("/read-index", "application/json", bytes);
    Api.Answer routed = api.post("/read-index", "application/json;charset=utf-8", bytes);
    assertThat(direct.status()).as(body).isEqualTo(routed.status());
    assertThat(direct.body()).isEqualTo(routed.body());
    for (String header : List.of("Content-Type", "Cache-Control", "Retry-After", "Connection")) {
      assertThat(direct.response().headers().allValues(header))
          .as("%s for %s", header, body)
          .isEqualTo(routed.response().headers().allValues(header));
    }
    return direct.status();
  }

  @Test
  void theShortWayKeepsItsConnectionAndTheOrderOfItsResponses() throws IOException {
    String request =
        """
        POST /read-index HTTP/1.1\r
        Host: localhost\r
        Content-Type: application/json\r
        Content-Length: 2\r
        \r
        """;
    try (Socket socket = api.connect()) {
      socket
          .getOutputStream()
          .write((request + "{}" + request + "[]" + request + "{}").getBytes(UTF_8));
      assertThat(Api.answers(socket, 3))
          .map(answer -> answer.substring(0, 12))
          .containsExactly("HTTP/1.1 200", "HTTP/1.1 400", "HTTP/1.1 200");
    }
    await().until(() -> api.bean(MemoryBudget.class).usedBytes() == 0);
  }
}
