package io.replog.http.admin;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.replog.core.Membership;
import io.replog.core.NodeRole;
import io.replog.http.harness.Api;
import io.replog.http.harness.ApiDocument;
import io.replog.http.harness.FakeNode;
import io.replog.http.harness.ScriptedStreams;
import io.replog.http.response.MemoryBudget;
import io.replog.node.api.ClusterView;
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

  @Test
  void aRequestMustBeJsonWithoutParameters() {
    streams.create("s", "text/plain");
    for (String body : List.of("", "{", "[]", "{\"x\":1}", "{}{}")) {
      assertThat(api.post("/read-index", body).problem()).as(body).isEqualTo("invalid-request");
    }
    assertThat(api.post("/read-index?x=1", "{}").body()).contains("unknown parameter");
    assertThat(api.post("/read-index", "text/csv", "{}".getBytes(UTF_8)).status()).isEqualTo(415);
    byte[] wide = "{}".getBytes(UTF_16);
    assertThat(api.post("/read-index", "application/json;charset=utf-16", wide).body())
        .isEqualTo("{\"committed\":1}");
  }

  @Test
  void aMasterThatCannotConfirmSaysWhy() {
    api.node.permit = new ReadPermit.NoQuorum(2, 1);
    assertThat(api.post("/read-index", "{}").problem()).isEqualTo("no-quorum");
    api.node.permit = new ReadPermit.Overloaded();
    assertThat(api.post("/read-index", "{}").problem()).isEqualTo("overloaded");
  }

  @Test
  void aStandbyForwardsARequestOnce() {
    streams.create("s", "text/plain");
    String url = "http://127.0.0.1:" + api.port();
    var active = new ClusterView.Active("master-1", url);
    String body = "{\"committed\":1,\"renew\":[\"s\"]}";
    try (Api standby = Api.start()) {
      standby.node.view =
          FakeNode.view(NodeRole.STANDBY, null, active, null, Membership.FOUNDING, List.of());
      standby.node.permit = new MasterApi.NotMaster(url);

      Api.Answer answer = standby.post("/read-index", body);
      assertThat(answer.header("Replog-Forwarded-By")).isEqualTo("master-0");
      assertThat(answer.json())
          .isEqualTo(Map.of("committed", 1, "hash", api.node.log().lastHash().toString()));
      assertThat(streams.renewed).containsExactly("s");
      assertThat(standby.post("/read-index", body, "Replog-Forwarded-By", "master-7").problem())
          .isEqualTo("not-master");
    }
  }

  @Test
  void theRouteKeepsItsConnectionAndTheOrderOfItsResponses() throws IOException {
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
