package io.replog.http.forward;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.replog.client.StubNode;
import io.replog.core.Membership;
import io.replog.core.NodeRole;
import io.replog.core.NodeStatus;
import io.replog.core.ReplicationState;
import io.replog.http.dashboard.NodeProxy;
import io.replog.http.harness.Api;
import io.replog.http.harness.FakeNode;
import io.replog.http.harness.SharedApi;
import io.replog.http.response.MemoryBudget;
import io.replog.node.api.ClusterView;
import io.replog.replication.http.StalledDns;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests requests to a node through another node. The second server is a registered secondary of the
 * first.
 */
@Timeout(60)
class NodeProxyTest {
  @RegisterExtension static final SharedApi sharedHere = new SharedApi();
  @RegisterExtension static final SharedApi sharedThere = new SharedApi();

  private final Api here = sharedHere.get();
  private final Api there = sharedThere.get();

  @BeforeEach
  void start() {
    here.node.view = knowing(url(there));
  }

  private static String url(Api api) {
    return "http://127.0.0.1:" + api.port();
  }

  private static ClusterView knowing(String url) {
    return FakeNode.view(
        NodeRole.MASTER,
        List.of(
            new ClusterView.Secondary(
                "secondary-0",
                url,
                NodeStatus.HEALTHY,
                true,
                ReplicationState.STREAMING,
                1,
                0,
                5L)));
  }

  @Test
  void proxyReturnsTheOtherNodesLog() {
    there.node.append("a", "b");

    assertThat(here.get("/nodes/secondary-0/messages?from=2&limit=1&sparse=true").body())
        .contains("\"sequences\":[2]");
    assertThat(here.get("/nodes/secondary-0/messages?show=messages").body())
        .contains("\"sequences\":[1,2]");
    Api.Answer list = here.get("/nodes/secondary-0/messages?from=2&limit=5");
    assertThat(list.status()).isEqualTo(200);
    assertThat(list.json()).containsEntry("messages", List.of("b")).containsEntry("last", 2);
    assertThat(list.header("Cache-Control")).isEqualTo("no-store");
    assertThat(here.get("/nodes/secondary-0/messages?after=" + list.json().get("cursor")).json())
        .containsEntry("messages", List.of())
        .containsEntry("cursor", list.json().get("cursor"));
    assertThat(here.get("/nodes/secondary-0/messages", "Accept", "application/x-ndjson").body())
        .contains("\"message\":\"a\"")
        .hasLineCount(2);
    assertThat(here.get("/nodes/secondary-0/messages/1").json()).containsEntry("message", "a");
    assertThat(here.get("/nodes/secondary-0/cluster").json()).containsEntry("role", "MASTER");
    // the proxy returns the other node's errors unchanged
    assertThat(here.get("/nodes/secondary-0/messages/9").problem()).isEqualTo("not-found");
  }

  @Test
  void aNodeServesItsOwnId() {
    here.node.append(Collections.nCopies(101, "m").toArray(String[]::new));

    assertThat(here.get("/nodes/master-0/cluster").json()).containsEntry("node", "master-0");
    assertThat(here.get("/nodes/master-0/messages").json()).containsEntry("next", 101);
    assertThat(here.get("/nodes/master-0/messages?from=1").json()).containsEntry("next", 101);
    assertThat(here.get("/nodes/master-0/messages?from=1&limit=2").json()).containsEntry("next", 3);
    assertThat(here.get("/nodes/master-0/messages/7").json()).containsEntry("sequence", 7);
    assertThat(here.put("/nodes/master-0/faults", "{\"delayMs\":40}").status()).isEqualTo(200);
    assertThat(here.node.faults.delay()).hasMillis(40);
    assertThat(there.node.faults.delay()).isZero();
    assertThat(here.delete("/nodes/master-0/faults").status()).isEqualTo(204);
    assertThat(here.node.faults.delay()).isZero();
  }

  @Test
  void theOwnIdOffersNoFurtherRoutes() {
    assertThat(here.get("/nodes/master-0/health").status()).isEqualTo(404);
    assertThat(here.get("/nodes/master-0/cluster/events").status()).isEqualTo(404);
    assertThat(here.post("/nodes/master-0/messages", "{\"message\":\"x\"}").status())
        .isEqualTo(405);
    assertThat(here.node.appends).isEmpty();
  }

  @Test
  void aStalledNameLookupDelaysNoRequestToAnotherNode() throws Exception {
    var stalled =
        new ClusterView.Master(
            "master-1", "http://master.stalled", NodeStatus.UNHEALTHY, null, null);
    here.node.view = here.node.view.with(null, List.of(stalled));
    CompletableFuture<Api.Answer> waiting;
    try (var outage = StalledDns.begin()) {
      waiting =
          CompletableFuture.supplyAsync(
              () -> here.get("/nodes/master-1/cluster"), Thread::startVirtualThread);
      while (outage.lookups() == 0) {
        Thread.sleep(10);
      }
      assertThat(here.get("/nodes/secondary-0/cluster").status()).isEqualTo(200);
    }
    assertThat(waiting.get().body()).contains("its name does not resolve");
  }

  @Test
  void aSecondaryThatHasNeverRespondedGetsRequestsOnlyIfFaultsAreEnabled() {
    var silent =
        new ClusterView.Secondary(
            "secondary-0",
            url(there),
            NodeStatus.UNHEALTHY,
            false,
            ReplicationState.STREAMING,
            0,
            0,
            null);
    here.node.view = FakeNode.view(NodeRole.MASTER, List.of(silent));
    assertThat(here.get("/nodes/secondary-0/cluster").status()).isEqualTo(200);

    try (Api strict = Api.withoutFaults()) {
      strict.node.view = here.node.view;
      assertThat(strict.get("/nodes/secondary-0/cluster").body()).contains("has not responded at");
      strict.node.view = knowing(url(there));
      assertThat(strict.get("/nodes/secondary-0/cluster").status()).isEqualTo(200);
    }
  }

  @Test
  void onlyKnownNodesAndPathsAreProxied() {
    for (String id :
        List.of("nobody", "master-00", "127.0.0.1:" + there.port(), "%2e%2e", "a%2fb")) {
      assertThat(here.get("/nodes/" + id + "/cluster").status()).as(id).isEqualTo(404);
    }
    assertThat(here.get("/nodes/secondary-0/health").status()).isEqualTo(404);
    assertThat(here.post("/nodes/secondary-0/messages", "{\"message\":\"x\"}").status())
        .isEqualTo(405);
    assertThat(here.get("/nodes/secondary-0/messages?limit=101").problem())
        .isEqualTo("invalid-request");
    assertThat(here.get("/nodes/secondary-0/messages?wait=60000").problem())
        .isEqualTo("invalid-request");
    assertThat(here.get("/nodes/secondary-0/messages?concern=linearizable").problem())
        .isEqualTo("invalid-request");
    assertThat(there.node.appends).isEmpty();
  }

  @Test
  void poolsAndLeasesAreProxiedWithTheirNames() {
    try (StubNode master = new StubNode()) {
      here.node.view = knowing(master.url().toString());
      List<String> reads =
          List.of(
              "/v1/pools",
              "/v1/pools/a%20b?prefix=",
              "/v1/pools/r?prefix=a%26b%2B%2F&state=deferred&after=a%26c");
      for (String path : reads) {
        master.answers(200, "application/json", "{}");
        assertThat(here.get("/nodes/secondary-0" + path).status()).as(path).isEqualTo(200);
        assertThat(master.requests().getLast().line()).isEqualTo("GET " + path);
      }

      String lease = "/v1/leases/r/v1/leases/%3F%25%C3%A9";
      String skip = "{\"action\":\"skip\",\"from\":\"-1\"}";
      master.answers(412, "application/problem+json", "{}");
      assertThat(here.post("/nodes/secondary-0" + lease, skip).status()).isEqualTo(412);
      assertThat(master.requests().getLast().line()).isEqualTo("POST " + lease);
      assertThat(master.requests().getLast().body()).isEqualTo(skip);

      assertThat(here.post("/nodes/secondary-0/v1/leases/r/%2E%2E/trim", skip).problem())
          .isEqualTo("invalid-request");
      assertThat(here.post("/nodes/secondary-0" + lease, skip + " ".repeat(16 << 10)).problem())
          .isEqualTo("too-large");
      assertThat(master.requests()).hasSize(4);
    }
  }

  @Test
  void otherMastersAreProxied() {
    here.node.view =
        here.node.view.with(
            null,
            List.of(
                new ClusterView.Master("master-1", url(there), NodeStatus.UNHEALTHY, null, null)));

    assertThat(here.get("/nodes/master-1/cluster").json()).containsEntry("role", "MASTER");
    assertThat(here.get("/nodes/master-2/cluster").status()).isEqualTo(404);
  }

  @Test
  void secondaryForwardsOnceThroughTheMaster() {
    try (Api secondary = Api.start()) {
      secondary.node.view =
          FakeNode.view(
              NodeRole.SECONDARY,
              ClusterView.ReadOnlyReason.NOT_ACTIVE,
              new ClusterView.Active("master-1", url(here)),
              null,
              Membership.FOUNDING,
              List.of());
      there.node.append("by way of the master");

      assertThat(secondary.get("/nodes/secondary-0/messages").json())
          .containsEntry("messages", List.of("by way of the master"));
      assertThat(secondary.get("/nodes/secondary-7/cluster").status()).isEqualTo(404);
      assertThat(secondary.get("/nodes/secondary-0/cluster", NodeProxy.RELAYED_BY, "x").status())
          .isEqualTo(404);
    }
  }

  @Test
  void faultsAreProxiedOnlyIfEnabled() {
    assertThat(here.put("/nodes/secondary-0/faults", "{\"delayMs\":40}").status()).isEqualTo(200);
    assertThat(there.node.faults.delay()).hasMillis(40);
    assertThat(here.get("/nodes/secondary-0/faults").json()).containsEntry("delayMs", 40);
    assertThat(here.put("/nodes/secondary-0/faults", "{\"x\":1}").problem())
        .isEqualTo("invalid-request");
    assertThat(here.put("/nodes/secondary-0/faults", "{}" + " ".repeat(16 << 10)).problem())
        .isEqualTo("too-large");
    assertThat(here.delete("/nodes/secondary-0/faults").status()).isEqualTo(204);
    assertThat(there.node.faults.delay()).isZero();

    try (Api without = Api.withoutFaults()) {
      without.node.view = knowing(url(there));
      assertThat(without.get("/nodes/secondary-0/faults").status()).isEqualTo(404);
      assertThat(without.put("/nodes/secondary-0/faults", "{\"delayMs\":40}").status())
          .isEqualTo(404);
      assertThat(there.node.faults.delay()).isZero();
    }
  }

  @Tag("slow")
  @Test
  void unreachableAndSilentNodesAreReported() throws IOException {
    try (ServerSocket silent = new ServerSocket(0, 5, InetAddress.getLoopbackAddress());
        Api impatient = Api.impatient()) {
      silent.setSoTimeout(60_000);
      impatient.node.view = knowing("http://127.0.0.1:" + silent.getLocalPort());
      Api.Answer late = impatient.get("/nodes/secondary-0/cluster");
      assertThat(late.status()).isEqualTo(502);
      assertThat(late.problem()).isEqualTo("node-unreachable");
      assertThat(late.json()).containsEntry("node", "secondary-0");
      assertThat(late.body()).contains("sent no complete response in time");
      try (Socket asked = silent.accept()) { // the proxy has closed its connection
        assertThat(asked.getInputStream().readAllBytes())
            .startsWith("GET /cluster".getBytes(UTF_8));
      }
    }
    here.node.view = knowing(url(there));
    there.stopServer();
    Api.Answer gone = here.get("/nodes/secondary-0/cluster");
    assertThat(gone.problem()).isEqualTo("node-unreachable");
    assertThat(gone.json().get("detail").toString()).contains("cannot be reached");
  }

  @Test
  void aNodeThatClosesTheConnectionIsNotCalledLate() throws Exception {
    try (ServerSocket stopping = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
      here.node.view = knowing("http://127.0.0.1:" + stopping.getLocalPort());
      CompletableFuture<Api.Answer> answer =
          CompletableFuture.supplyAsync(
              () -> here.get("/nodes/secondary-0/cluster"), Thread::startVirtualThread);
      try (Socket asked = stopping.accept()) {
        assertThat(asked.getInputStream().read()).isEqualTo('G');
      }
      assertThat(answer.get().body()).contains("cannot be reached");
    }
  }

  @Test
  void tooLargeResponseIsRejected() {
    String large = "x".repeat(1 << 20);
    there.node.append(large, large, large, large, large);

    assertThat(here.get("/nodes/secondary-0/messages?limit=5").problem())
        .isEqualTo("node-unreachable");
    assertThat(here.get("/nodes/secondary-0/messages?limit=1").status()).isEqualTo(200);
  }

  @Test
  void responseOfAnUnexpectedTypeIsRejected() {
    try (StubNode other = new StubNode()) {
      here.node.view = knowing(other.url().toString());
      other.answers(200, "text/html", "<script>alert(1)</script>");
      Api.Answer page = here.get("/nodes/secondary-0/cluster");
      assertThat(page.status()).isEqualTo(502);
      assertThat(page.problem()).isEqualTo("node-unreachable");
      other.answers(200, "application/json;,text/html", "<script>alert(1)</script>");
      assertThat(here.get("/nodes/secondary-0/cluster").status()).isEqualTo(502);
      other.answers(200, "application/json; charset=utf-8", "{\"node\":\"x\"}");
      assertThat(here.get("/nodes/secondary-0/cluster").json()).containsEntry("node", "x");
    }
  }

  @Test
  void largeResponsesCountTowardTheMemoryLimit() {
    there.node.append("x".repeat(300_000));
    MemoryBudget memory = here.bean(MemoryBudget.class);
    var others = memory.newShare();
    others.setUsed(Runtime.getRuntime().maxMemory());
    assertThat(here.get("/nodes/secondary-0/messages").problem()).isEqualTo("overloaded");
    assertThat(here.get("/nodes/secondary-0/cluster").status()).isEqualTo(200);

    others.close();
    assertThat(here.get("/nodes/secondary-0/messages").status()).isEqualTo(200);
    await().until(() -> memory.usedBytes() == 0);
  }
}
