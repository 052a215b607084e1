package io.replog.http.claim;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.replog.core.Membership;
import io.replog.core.NodeRole;
import io.replog.core.stream.StreamSettings;
import io.replog.http.harness.Api;
import io.replog.http.harness.Api.Answer;
import io.replog.http.harness.ApiDocument;
import io.replog.http.harness.FakeNode;
import io.replog.http.harness.ScriptedStreams;
import io.replog.http.response.MemoryBudget;
import io.replog.node.api.ClusterView;
import io.replog.node.api.MasterApi;
import io.replog.node.claim.Claims;
import java.io.IOException;
import java.net.Socket;
import java.net.http.HttpRequest.BodyPublishers;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code POST /v1/claims/READER}. The simulator checks the rules of claims. */
@Timeout(60)
class ClaimRouteTest {
  private static final String ORDERS = "mailer?prefix=orders/";

  @AutoClose private final Api api = Api.start();
  private final ScriptedStreams streams = new ScriptedStreams(api.node);

  @Test
  void aWorkerGetsEachPageAfterItsPositionAndAgainAfterTheLease() {
    streams.create("orders/7", new StreamSettings("application/json", 60L, null, false, null));
    String first = streams.append("orders/7", "1");
    String end = streams.append("orders/7", "2");
    streams.create("orders/empty", "text/plain");
    streams.close("orders/empty");

    Answer page = claim(api, ORDERS + "&limit=1&wait=0").join();
    Map<String, Object> members = new HashMap<>(page.json());
    assertThat(members.remove("lease")).isInstanceOf(String.class);
    assertThat(members)
        .isEqualTo(
            Map.of(
                "name",
                "orders/7",
                "status",
                200,
                "from",
                "-1",
                "next",
                first,
                "messages",
                List.of(1),
                "upToDate",
                false,
                "closed",
                false,
                "attempt",
                1,
                "leaseMs",
                30_000));
    assertThat(page.header("Cache-Control")).isEqualTo("no-store");
    ApiDocument.of(api).assertDeclared("POST", "/v1/claims/{reader}", page);
    assertThat(claim(api, "mailer?prefix=&wait=0").join().status()).isEqualTo(204);

    var waiting = claim(api, ORDERS + "&lease=1000");
    streams.store("orders/7", "mailer", first);
    assertThat(waiting.join().json()).containsEntry("next", end).containsEntry("attempt", 1);
    assertThat(claim(api, ORDERS).join().json())
        .containsEntry("from", first)
        .containsEntry("attempt", 2);
    assertThat(streams.renewed).as("a claim is a use").containsOnly("orders/7");

    streams.create("orders/8", "text/plain");
    streams.append("orders/8", "x".repeat(300_000));
    assertThat(api.get("/prometheus").body())
        .containsPattern("replog_claims_total\\S* 3")
        .containsPattern("replog_claims_expired_total\\S* 1")
        .containsPattern("replog_claims_queued_streams\\S*reader=\"mailer\"\\S* 2");
    assertThat(claim(api, ORDERS).join().json()).containsEntry("base64", "eHh4".repeat(100_000));
  }

  @Test
  void aClaimOfManyPagesGetsThoseThatFitAMebibyte() {
    for (String name : List.of("a", "b", "c", "d", "e")) {
      streams.create("orders/" + name, "text/plain");
      streams.append("orders/" + name, "x".repeat(name.equals("a") ? 1 : 400_000));
    }

    Answer first = claim(api, ORDERS + "&pages=256").join();

    assertThat(namesIn(first)).containsExactly("orders/a", "orders/b", "orders/c");
    assertThat(first.body()).contains("\"attempt\":1", "\"leaseMs\":30000");
    ApiDocument.of(api).assertDeclared("POST", "/v1/claims/{reader}", first);
    assertThat(namesIn(claim(api, ORDERS + "&pages=1").join())).containsExactly("orders/d");
    assertThat(namesIn(claim(api, ORDERS + "&pages=9").join())).containsExactly("orders/e");
    assertThat(claim(api, ORDERS + "&pages=9&wait=0").join().status()).isEqualTo(204);
    assertThat(claim(api, ORDERS + "&pages=257").join().body()).contains("from 1 to 256");
    await().until(() -> api.bean(MemoryBudget.class).usedBytes() == 0);
  }

  private static List<Object> namesIn(Answer answer) {
    return ((List<?>) answer.json().get("pages"))
        .stream().<Object>map(page -> ((Map<?, ?>) page).get("name")).toList();
  }

  @Test
  void aPositionThatTheStreamLacksGivesALeasedPageWithItsError() {
    streams.create("orders/7", "text/plain");
    streams.append("orders/7", "a");
    streams.append("orders/7", "b");
    streams.store("orders/7", "a+b;c ü", "0000000000000001-00000000");
    String target = "a+b;c%20%C3%BC?prefix=orders/&wait=0";
    assertThat(claim(api, target).join().json())
        .containsEntry("status", 410)
        .containsKeys("detail", "attempt");
    assertThat(claim(api, target).join().status()).isEqualTo(204);
  }

  @Test
  void aBadClaimNamesItsCause() {
    Map.of(
            "mailer",
            "is required",
            ORDERS + "*",
            "must not have *",
            "mailer?prefix=/orders",
            "begin with /",
            ORDERS + "x".repeat(512),
            "512 bytes",
            ORDERS + "&lease=30",
            "from 1000 to 3600000",
            ORDERS + "&limit=4001",
            "from 1 to 4000",
            ORDERS + "&wait=-1",
            "from 0 to 60000",
            ORDERS + "&group=a",
            "unknown parameter",
            "mailer/orders?prefix=a",
            "without a slash",
            "__ds?prefix=a",
            "a reader's name")
        .forEach(
            (target, cause) ->
                assertThat(claim(api, target).join().body()).as(target).contains("400", cause));
    assertThat(claim(api, "?prefix=a").join().body()).contains("404", "/v1/claims/{reader}");
    assertThat(api.post("/v1/claims/" + ORDERS, "{\"lease\":5000}").body())
        .contains("400", "no body");
    assertThat(api.post("/v1/claims/" + ORDERS + "&wait=0", "{}").status()).isEqualTo(204);
  }

  @Test
  void aStandbyForwardsSoManyClaimsThatOtherRequestsStillPass() {
    try (Api standby = Api.start()) {
      follow(standby, NodeRole.SECONDARY, "");
      assertThat(claim(standby, ORDERS).join().problem()).isEqualTo("not-master");

      follow(standby, NodeRole.STANDBY, "");
      var claims = Stream.generate(() -> claim(standby, ORDERS)).limit(193).toList();
      await()
          .atMost(Duration.ofSeconds(25))
          .until(() -> claims.stream().anyMatch(CompletableFuture::isDone));
      assertThat(standby.get("/messages?concern=linearizable").status()).isEqualTo(200);
      streams.create("orders/7", "text/plain");
      streams.append("orders/7", "a");
      await().until(() -> claims.stream().filter(CompletableFuture::isDone).count() == 2);
      follow(api, NodeRole.STANDBY, "");

      assertThat(claims)
          .extracting(claim -> claim.join().status() == 200 ? "page" : claim.join().problem())
          .containsOnly("page", "overloaded", "not-active")
          .containsOnlyOnce("page", "overloaded");
    }
  }

  @Test
  void duringATakeoverAStandbyTellsWorkersToClaimAgain() {
    api.node.changeCluster(
        FakeNode.view(NodeRole.STANDBY, null, null, null, Membership.FOUNDING, List.of()));
    assertThat(claim(api, ORDERS).join().problem()).isEqualTo("not-active");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aWorkerThatEndsWhileItWaitsTakesNoPage(boolean isForwarded) throws IOException {
    try (Api standby = Api.start();
        Socket worker = (isForwarded ? standby : api).connect()) {
      follow(standby, NodeRole.STANDBY, "");
      String request = "POST /v1/claims/" + ORDERS + " HTTP/1.1\r\nHost: localhost\r\n\r\n";
      worker.getOutputStream().write(request.getBytes(UTF_8));
      await().until(() -> !api.bean(Claims.class).totals().isEmpty());
      var atMaster = api.newestConnection();

      worker.shutdownOutput(); // all that a node sees of a process that ends
      assertThat(worker.getInputStream().readAllBytes()).isEmpty();
      await().until(atMaster.closeFuture()::isDone);
      streams.create("orders/7", "text/plain");
      streams.append("orders/7", "a");
      assertThat(claim(api, ORDERS).join().json()).containsEntry("attempt", 1);
    }
  }

  private void follow(Api other, NodeRole role, String path) {
    var active = new ClusterView.Active("master-1", "http://127.0.0.1:" + api.port() + path);
    other.node.permit = new MasterApi.NotMaster(active.url());
    other.node.changeCluster(
        FakeNode.view(role, null, active, null, Membership.FOUNDING, List.of()));
  }

  private static CompletableFuture<Answer> claim(Api at, String target) {
    return at.later(at.request("/v1/claims/" + target).POST(BodyPublishers.noBody()).build());
  }
}
