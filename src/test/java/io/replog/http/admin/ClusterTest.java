package io.replog.http.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.Records;
import io.replog.core.Condition;
import io.replog.core.Configuration;
import io.replog.core.Membership;
import io.replog.core.NodeRole;
import io.replog.core.NodeStatus;
import io.replog.core.ReplicationState;
import io.replog.core.Seat;
import io.replog.http.harness.Api;
import io.replog.http.harness.Api.Answer;
import io.replog.http.harness.FakeNode;
import io.replog.node.api.ClusterView;
import io.replog.node.api.ClusterView.Reachable;
import io.replog.node.api.ClusterView.ReadOnlyReason;
import io.replog.node.api.CompactionApi.GiveUpResult;
import io.replog.node.api.KeptForecast;
import io.replog.node.api.LossForecast;
import io.replog.node.api.MasterApi.VerifyReport;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ClusterTest {
  private static final UUID STORE = UUID.fromString("00000000-0000-4000-8000-000000000002");
  static final List<ClusterView.Secondary> SECONDARIES =
      List.of(
          new ClusterView.Secondary(
              "secondary-0",
              "http://s0:8081",
              NodeStatus.HEALTHY,
              true,
              ReplicationState.STREAMING,
              42,
              0,
              12L),
          new ClusterView.Secondary(
              "http://s1:8082",
              "http://s1:8082",
              NodeStatus.UNHEALTHY,
              false,
              ReplicationState.RETRYING,
              0,
              42,
              null));

  @AutoClose private static Api api;
  private static FakeNode node;

  @BeforeAll
  static void start() {
    api = Api.start();
    node = api.node;
  }

  @BeforeEach
  void reset() {
    node.view = FakeNode.view(NodeRole.MASTER, SECONDARIES);
    node.report = null;
  }

  @Test
  void aSilentMasterIsOmittedOnlyIfItsPodIsKnownToBeGone() {
    Map<String, String> pods = Map.of("master-0", "a", "crashed", "b");

    assertThat(listedMasters(Reachable.UP, pods)).containsExactly("crashed", "starting");
    assertThat(node.view.masters()).hasSize(3);
    assertThat(listedMasters(Reachable.DOWN, pods)).contains("deleted");
    assertThat(listedMasters(Reachable.UP, Map.of())).contains("deleted");
  }

  private List<String> listedMasters(Reachable kubernetes, Map<String, String> pods) {
    node.view =
        node.view.with(
            new ClusterView.Discovery("kubernetes", kubernetes, 0L, null, null, pods),
            List.of(
                new ClusterView.Master("crashed", "http://b", NodeStatus.UNHEALTHY, 60_000L, null),
                new ClusterView.Master("deleted", "http://c", NodeStatus.UNHEALTHY, 60_000L, null),
                new ClusterView.Master("starting", "http://d", NodeStatus.HEALTHY, 10L, null)));
    return Api.list(api.get("/cluster").json().get("masters")).stream()
        .map(master -> String.valueOf(((Map<?, ?>) master).get("node")))
        .toList();
  }

  @Test
  void masterShowsTheWholeStatus() {
    Configuration committed =
        new Configuration(
            3, 2, List.of(new Seat("secondary-0", STORE, "u"), new Seat("secondary-1", null, "u")));
    node.view =
        FakeNode.view(
            NodeRole.MASTER,
            null,
            new ClusterView.Active("master-0", "http://m:8080"),
            new ClusterView.Quorum(3, 2, 2),
            new Membership(committed, null),
            SECONDARIES);

    assertThat(api.get("/cluster").body())
        .isEqualTo(
            "{\"clusterId\":\""
                + FakeNode.CLUSTER
                + "\",\"node\":\"master-0\",\"version\":\"(not packaged)\","
                + "\"role\":\"MASTER\",\"mode\":\"READ_WRITE\",\"epoch\":3,"
                + "\"firstSequence\":7,\"lastSequence\":42,\"committedSequence\":41,"
                + "\"active\":{\"node\":\"master-0\",\"url\":\"http://m:8080\"},"
                + "\"quorum\":{\"copies\":3,\"majority\":2,\"available\":2},"
                + "\"configuration\":{\"version\":2,\"seats\":[{\"node\":\"secondary-0\",\"store\":\""
                + STORE
                + "\"},{\"node\":\"secondary-1\",\"store\":null}],\"proposed\":null},"
                + "\"deduplication\":{\"windowEntries\":1000,\"windowBytes\":4096,\"windowMs\":60000},"
                + "\"appendDefaults\":{\"w\":\"all\",\"j\":true},"
                + "\"nodes\":[{\"node\":\"secondary-0\",\"role\":\"SECONDARY\",\"url\":\"http://s0:8081\","
                + "\"status\":\"HEALTHY\",\"voting\":true,\"state\":\"STREAMING\",\"lastSequence\":42,\"lag\":0,"
                + "\"lastContactMs\":12},{\"node\":\"http://s1:8082\",\"role\":\"SECONDARY\","
                + "\"url\":\"http://s1:8082\",\"status\":\"UNHEALTHY\",\"voting\":false,\"state\":\"RETRYING\","
                + "\"lastSequence\":0,\"lag\":42}],"
                + "\"links\":[{\"node\":\"secondary-0\",\"version\":\"0.13.0\"},"
                + "{\"node\":\"secondary-1\",\"version\":\"?\"}],\"conditions\":[],"
                + "\"problems\":[{\"kind\":\"NODE_SILENT\",\"severity\":\"WARNING\",\"nodes\":[\"http://s1:8082\"],\"summary\":\"http://s1:8082"
                + " does not answer\",\"cause\":\"master-0 hears nothing from"
                + " http://s1:8082\",\"remedy\":\"start each node that is down. If it runs, end its"
                + " injected faults, or repair its network\",\"view\":\"replication\","
                + "\"runbook\":\"docs/operate/troubleshooting.md#a-node-is-down\"}],"
                + "\"storage\":{\"logBytes\":0,\"keptBytes\":0}}");
  }

  @Test
  void aSickSecondaryKeepsItsStatusAndHasACondition() {
    node.view =
        node.view.withConditions(
            List.of(new Condition("secondary-0", Condition.Kind.DISK_STALLED, 0, "5 s")));

    assertThat(api.get("/cluster").body())
        .contains("\"status\":\"HEALTHY\"")
        .contains(
            "\"conditions\":[{\"node\":\"secondary-0\",\"condition\":\"DISK_STALLED\","
                + "\"sinceMs\":0,\"detail\":\"5 s\"}]");
  }

  @Test
  void readOnlyMasterShowsTheReason() {
    node.view =
        FakeNode.view(
            NodeRole.MASTER,
            ReadOnlyReason.NO_QUORUM,
            node.view.active(),
            new ClusterView.Quorum(3, 2, 1),
            Membership.FOUNDING,
            List.of());

    assertThat(api.get("/cluster").json())
        .containsEntry("mode", "READ_ONLY")
        .containsEntry("modeReason", "NO_QUORUM")
        .containsEntry("nodes", List.of());
  }

  @Test
  void secondaryLeavesOutUnknownMembers() {
    node.view = FakeNode.view(NodeRole.SECONDARY, List.of());

    assertThat(api.get("/cluster").json())
        .containsEntry("role", "SECONDARY")
        .containsEntry("mode", "READ_ONLY")
        .containsEntry("modeReason", "NOT_ACTIVE")
        .doesNotContainKeys("clusterId", "quorum", "nodes");
  }

  @Test
  void proposedConfigurationIsShown() {
    Configuration next = new Configuration(1, 1, List.of(new Seat("secondary-0", STORE, "u")));
    node.view =
        FakeNode.view(
            NodeRole.MASTER,
            null,
            node.view.active(),
            new ClusterView.Quorum(1, 1, 1),
            new Membership(Configuration.FOUNDING, next),
            List.of());

    assertThat(api.get("/cluster").json().get("configuration"))
        .isEqualTo(
            Map.of(
                "version", 0,
                "seats", List.of(),
                "proposed",
                    Map.of(
                        "version",
                        1,
                        "seats",
                        List.of(Map.of("node", "secondary-0", "store", STORE.toString())))));
  }

  @Test
  void masterComparesTheLogsOfAllNodes() {
    node.report =
        new VerifyReport(
            42,
            false,
            List.of(
                new VerifyReport.NodeReport("secondary-0", true, "ab", null),
                new VerifyReport.NodeReport("secondary-1", null, null, null)));

    assertThat(api.get("/cluster/verify").body())
        .isEqualTo(
            "{\"sequence\":42,\"equal\":false,\"nodes\":["
                + "{\"node\":\"secondary-0\",\"equal\":true,\"hash\":\"ab\",\"firstDifference\":null},"
                + "{\"node\":\"secondary-1\",\"equal\":null,\"hash\":null,\"firstDifference\":null}]}");
  }

  @Test
  void secondaryRedirectsVerifyToTheMaster() {
    Answer answer = api.get("/cluster/verify");

    assertThat(answer.status()).isEqualTo(421);
    assertThat(answer.json()).containsEntry("active", "http://127.0.0.1:8080");
  }

  @Test
  void masterForecastsLosses() {
    node.view = viewWithForecast();

    assertThat(api.get("/cluster/at-risk?without=secondary-1,master-0,master-0").body())
        .isEqualTo(
            "{\"without\":[\"master-0\",\"secondary-1\"],\"lost\":[{\"from\":812,\"to\":815}],"
                + "\"answered\":2,\"readOnly\":true}");
    assertThat(api.get("/cluster").json().get("atRisk"))
        .asInstanceOf(InstanceOfAssertFactories.list(Map.class))
        .extracting(forecast -> forecast.get("without"))
        .containsExactly(List.of("master-0"), List.of("secondary-0"), List.of("secondary-1"));
    assertThat(api.get("/cluster").json().get("masters"))
        .isEqualTo(
            List.of(Map.of("node", "master-1", "url", "http://m1:8080", "status", "UNHEALTHY")));
  }

  @Test
  void forecastNamesTheKeptEntriesThatNoRemainingNodeHas() {
    var held = Map.of("master-0", 900L, "secondary-0", 700L, "secondary-1", 900L);
    ClusterView view = viewWithForecast();
    LossForecast forecast =
        Records.with(view.lossForecast(), "kept", new KeptForecast(Map.of(), held, 1, 900));
    node.view = Records.with(view, "lossForecast", forecast);

    assertThat(api.get("/cluster/at-risk?without=master-0,secondary-1").body())
        .contains("[{\"from\":701,\"to\":811},{\"from\":812,\"to\":815}],\"answered\":113");
  }

  @Test
  void theRefusalToGiveUpAFileNamesTheSilentSeat() {
    node.giveUpResult = new GiveUpResult.SilentSeat("secondary-0 does not answer");

    assertThat(api.delete("/kept/" + "a".repeat(64)).json())
        .containsEntry("status", 503)
        .containsEntry("detail", "the master gives up no file while secondary-0 does not answer");
  }

  @Test
  void forecastNeedsKnownNodesAndTheMaster() {
    node.view = viewWithForecast();

    assertThat(api.get("/cluster/at-risk?without=x,master-0").json())
        .containsEntry("status", 400)
        .containsEntry(
            "detail",
            "parameter \"without\" names unknown nodes: x; the nodes are master-0, master-1,"
                + " secondary-0, secondary-1");
    for (String path : List.of("/cluster/at-risk", "/cluster/at-risk?without=")) {
      assertThat(api.get(path).problem()).isEqualTo("invalid-request");
    }
    node.view = FakeNode.view(NodeRole.STANDBY, SECONDARIES);
    // the standby would forward any other request to the active master
    assertThat(api.get("/cluster/at-risk?without=master-0", "Replog-Forwarded-By", "m").json())
        .containsEntry("status", 421)
        .containsEntry("active", "http://127.0.0.1:8080");
  }

  private static ClusterView viewWithForecast() {
    ClusterView v = FakeNode.view(NodeRole.MASTER, SECONDARIES);
    LossForecast forecast =
        new LossForecast(
            "master-0",
            List.of(),
            true,
            Membership.FOUNDING,
            true,
            1,
            815,
            815,
            List.of(
                new LossForecast.Copy("secondary-0", null, 811, 2),
                new LossForecast.Copy("secondary-1", null, 815, 0)),
            null,
            null);
    return new ClusterView(
        v.clusterId(),
        v.node(),
        v.role(),
        null,
        null,
        1,
        1,
        815,
        811,
        v.active(),
        v.quorum(),
        v.membership(),
        v.nodes(),
        v.deduplication(),
        List.of(
            new ClusterView.Master("master-1", "http://m1:8080", NodeStatus.UNHEALTHY, null, null)),
        null,
        forecast,
        List.of());
  }
}
