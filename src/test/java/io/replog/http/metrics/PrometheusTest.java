package io.replog.http.metrics;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.MeterRegistry;
import io.netty.util.internal.ThreadExecutorMap;
import io.replog.Records;
import io.replog.core.AppendOutcome.Refused;
import io.replog.core.AppendOutcome.Unknown;
import io.replog.core.Condition;
import io.replog.core.NodeRole;
import io.replog.core.NodeStatus;
import io.replog.core.Refusal;
import io.replog.core.ReplicationState;
import io.replog.http.harness.Api;
import io.replog.http.harness.FakeNode;
import io.replog.http.harness.RecordedStreams;
import io.replog.node.api.ClusterView;
import io.replog.node.api.CompactionApi;
import io.replog.node.api.NodeStats;
import io.replog.node.api.StorageApi;
import io.replog.node.api.StreamApi;
import io.replog.observability.Meters;
import java.io.IOException;
import java.lang.reflect.Modifier;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class PrometheusTest {
  private static final Pattern NAME = Pattern.compile("(?m)^(replog_\\w+?)(?:[{ ])");

  @AutoClose private final Api api = Api.start();

  private static ClusterView.Secondary secondary(String name, NodeStatus status, long lag) {
    return new ClusterView.Secondary(
        name, "http://" + name, status, true, ReplicationState.STREAMING, 9, lag, 1500L);
  }

  private String scrape() {
    Api.Answer answer = api.get("/prometheus");
    assertThat(answer.status()).isEqualTo(200);
    assertThat(answer.type()).startsWith("text/plain");
    return answer.body();
  }

  /** Otherwise many requests would delay the node's heartbeats. */
  @Test
  void metricsAreFormattedOutsideOfTheEventLoops() {
    api.bean(MeterRegistry.class)
        .gauge("on.event.loop", api, _ -> ThreadExecutorMap.currentExecutor() == null ? 0 : 1);
    assertThat(scrape().lines()).contains("on_event_loop 0.0");
  }

  @Test
  void appendsAreCountedByOutcomeAndLatency() {
    api.post("/messages", "{\"message\":\"žluť\"}");
    api.post("/messages", "{\"messages\":[\"a\",\"bc\"]}");
    api.node.outcome = request -> new Refused(new Refusal.NoQuorum(2, 1));
    api.post("/messages", "{\"message\":\"x\"}");
    api.node.outcome = request -> new Unknown(3, 1);
    api.post("/messages", "{\"message\":\"x\"}");

    assertThat(scrape().lines())
        .contains(
            "replog_append_seconds_count{outcome=\"satisfied\"} 2",
            "replog_append_seconds_bucket{outcome=\"satisfied\",le=\"10.0\"} 2",
            "replog_append_seconds_count{outcome=\"refused\"} 1",
            "replog_append_seconds_count{outcome=\"unknown\"} 1",
            "replog_append_refusals_total{reason=\"no-quorum\"} 1.0",
            "replog_append_refusals_total{reason=\"overloaded\"} 0.0",
            "replog_append_messages_total 3.0",
            "replog_append_bytes_total 9.0");
  }

  @Test
  void appendsOfDisconnectedClientsAreCounted() throws IOException {
    api.node.answers = false;
    try (Socket socket = api.connect()) {
      socket
          .getOutputStream()
          .write(
              "POST /messages HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: 15\r\n\r\n{\"message\":\"a\"}"
                  .getBytes(UTF_8));
      Awaitility.await().until(() -> api.node.waiting() == 1);
    }

    Awaitility.await()
        .untilAsserted(
            () ->
                assertThat(scrape().lines())
                    .contains(
                        "replog_append_seconds_count{outcome=\"abandoned\"} 1",
                        "replog_append_messages_total 1.0"));
  }

  @Test
  void nodeMetricsAreExported() {
    api.post("/messages", "{\"message\":\"x\"}");
    api.node.numbers = new NodeStats(1, 5, Map.of(), 2, 7, 10, 2_500_000_000L, 3);

    assertThat(scrape().lines())
        .contains(
            "replog_last_sequence 1.0",
            "replog_durable_sequence 1.0",
            "replog_epoch 3.0",
            "replog_role{role=\"MASTER\"} 1.0",
            "replog_role{role=\"SECONDARY\"} 0.0",
            "replog_writable 1.0",
            "replog_ready 1.0",
            "replog_appends_waiting 5.0",
            "replog_takeovers_total 2.0",
            "replog_rolled_back_entries_total 7.0",
            "replog_bad_signatures_total 3.0",
            "replog_log_sync_seconds_count 10",
            "replog_log_sync_seconds_sum 2.5");
  }

  @Test
  void theSlowestStandbyGivesTheLag() {
    assertThat(scrape().lines()).contains("replog_standby_lag 0.0");
    var standbys =
        List.of(
            new ClusterView.Master("m1", "http://m1", NodeStatus.HEALTHY, 0L, 3L),
            new ClusterView.Master("m2", "http://m2", NodeStatus.HEALTHY, 0L, 41L),
            new ClusterView.Master("m3", "http://m3", NodeStatus.HEALTHY, 0L, null));
    api.node.changeCluster(Records.with(api.node.cluster(), "masters", standbys));

    assertThat(scrape().lines()).contains("replog_standby_lag 41.0");
    assertThat(api.get("/cluster").body()).contains("\"lag\":41").doesNotContain("\"lag\":null");
  }

  @Test
  void registeredSecondariesHaveMetrics() {
    scrape();
    api.node.numbers = new NodeStats(1, 0, Map.of("s0", 42L), 0, 0, 0, 0, 0);
    api.node.storage =
        new StorageApi.Usage(0, 0, 0, null, 0, null, List.of(new StorageApi.LeftBehind("s1", 77)));
    assertThat(api.get("/cluster").body())
        .contains("\"leftBehind\":[{\"node\":\"s1\",\"bytesToCopy\":77}]");
    api.node.changeCluster(
        FakeNode.view(
            NodeRole.MASTER,
            List.of(
                secondary("s0", NodeStatus.HEALTHY, 0), secondary("s1", NodeStatus.SUSPECTED, 3))));
    Awaitility.await()
        .untilAsserted(
            () ->
                assertThat(scrape().lines())
                    .contains(
                        "replog_secondary_lag{secondary=\"s1\"} 3.0",
                        "replog_secondary_last_sequence{secondary=\"s0\"} 9.0",
                        "replog_secondary_last_contact_seconds{secondary=\"s0\"} 1.5",
                        "replog_secondary_in_flight_bytes{secondary=\"s0\"} 42.0",
                        "replog_secondary_left_behind{secondary=\"s0\"} 0.0",
                        "replog_secondary_left_behind{secondary=\"s1\"} 1.0",
                        "replog_secondary_to_copy_bytes{secondary=\"s1\"} 77.0",
                        "replog_secondary_voting{secondary=\"s1\"} 1.0",
                        "replog_secondary_status{secondary=\"s1\",status=\"SUSPECTED\"} 1.0",
                        "replog_secondary_status{secondary=\"s1\",status=\"HEALTHY\"} 0.0"));

    api.node.changeCluster(
        FakeNode.view(NodeRole.MASTER, List.of(secondary("s0", NodeStatus.HEALTHY, 0))));
    Awaitility.await()
        .untilAsserted(() -> assertThat(scrape()).contains("\"s0\"").doesNotContain("\"s1\""));
  }

  @Test
  void processAndJvmMetricsAreExported() {
    assertThat(scrape()).contains("jvm_memory_used_bytes", "process_uptime_seconds");
  }

  @Test
  void metricsDoNotChangeTheHealthProbes() {
    scrape();
    assertThat(api.get("/health").json().get("status")).isEqualTo("UP");
    assertThat(((Map<?, ?>) api.get("/health").json().get("details")).keySet().toString())
        .doesNotContain("metrics", "prometheus");
  }

  @Test
  void aMasterOnAnEmptyDirTellsWhenKubernetesEvictsIt() {
    assertThat(api.get("/cluster").body()).doesNotContain("evict");
    api.node.storage = new StorageApi.Usage(150, 7, 0, 900L, 300, null, List.of());
    assertThat(scrape()).containsPattern("replog_disk_eviction_bytes\\S* 300.0");
    assertThat(api.get("/cluster").body()).contains("\"evictionBytes\":300");
  }

  @Test
  void bothPathsAndTheClusterExplainTheDisk() {
    assertThat(scrape()).containsPattern("replog_disk_free_bytes\\S* NaN");
    var oldest = new StorageApi.Oldest(4, StorageApi.Reason.STREAM, "a \"b\"", "delete it", true);
    api.node.storage = new StorageApi.Usage(150, 7, 0, 900L, 0, oldest, List.of());
    for (String path : List.of("/prometheus", "/metrics")) {
      assertThat(api.get(path).type()).startsWith("text/plain");
      assertThat(api.get(path).body())
          .containsPattern("replog_log_bytes\\S* 150.0")
          .containsPattern("replog_kept_bytes\\S* 7.0")
          .containsPattern("replog_disk_free_bytes\\S* 900.0")
          .containsPattern("replog_log_held\\S*\"STREAM\"\\S* 1.0")
          .containsPattern("replog_log_held\\S*\"ARCHIVE\"\\S* 0.0");
    }
    assertThat(api.get("/cluster").body())
        .contains(
            """
            "storage":{"logBytes":150,"keptBytes":7,"freeBytes":900,"oldest":{"sequence":4,\
            "reason":"STREAM","heldBy":"a \\"b\\"","remedy":"delete it","stuck":true}}\
            """);
  }

  @Test
  void aNodeExportsOnlyItsOwnConditions() {
    api.node.view =
        FakeNode.view(NodeRole.MASTER, List.of())
            .withConditions(
                List.of(
                    new Condition("master-0", Condition.Kind.DISK_STALLED, 0, ""),
                    new Condition("secondary-0", Condition.Kind.DISK_SLOW, 0, "")));
    assertThat(scrape())
        .containsPattern("replog_condition\\S*\"DISK_STALLED\"\\S* 1.0")
        .containsPattern("replog_condition\\S*\"DISK_SLOW\"\\S* 0.0");
  }

  @Test
  void everyMeterIsDocumented() throws Exception {
    ((RecordedStreams) api.node.streams()).hold = new StreamApi.Hold("chat/42", 1);
    api.node.compaction =
        new CompactionApi.Status(
            9,
            List.of(),
            List.of(),
            new CompactionApi.Progress(
                CompactionApi.State.ON,
                5,
                7,
                1,
                "s-0 lacks 12 bytes",
                CompactionApi.ErasureProgress.NONE,
                CompactionApi.Refusals.NONE),
            new CompactionApi.Backfill(4096, true, "an erasure"),
            null);
    assertThat(api.get("/cluster").body())
        .contains(
            "\"compaction\":{\"state\":\"on\",\"boundary\":9,\"liveBytes\":5,\"deadBytes\":7,\"heldBy\":\"s-0");
    assertThat(api.get("/cluster").body())
        .contains("\"backfill\":{\"bytes\":4096,\"hasSource\":true,\"awaitedBy\":\"an erasure\"}");
    assertThat(scrape()).containsPattern("replog_compaction_backfill_bytes\\S* 4096");
    api.post("/v1/claims/mailer?prefix=chat/&wait=0", "");
    api.node.changeCluster(
        FakeNode.view(NodeRole.MASTER, List.of(secondary("s0", NodeStatus.HEALTHY, 0))));
    Set<String> shown = new TreeSet<>();
    Awaitility.await()
        .untilAsserted(
            () -> {
              assertThat(scrape()).contains("held_by=\"s-0 lacks * bytes\"");
              shown.clear();
              NAME.matcher(scrape())
                  .results()
                  .map(name -> name.group(1).replaceFirst("_(bucket|count|sum|max)$", ""))
                  .forEach(shown::add);
              assertThat(shown).contains("replog_secondary_lag", "replog_stream_holds_retention");
            });
    String operations = Files.readString(Path.of("docs/operate/monitoring.md"), UTF_8);
    assertThat(shown).allSatisfy(name -> assertThat(operations).contains("`" + name + "`"));
    String scraped = scrape();
    assertThat(shown)
        .allSatisfy(
            name -> assertThat(scraped).containsPattern("# HELP " + name + "(_count)? +\\S"));
    long declared =
        Arrays.stream(Meters.class.getFields())
            .filter(field -> Modifier.isStatic(field.getModifiers()))
            .filter(field -> valueOf(field).startsWith("replog."))
            .count();
    assertThat(shown).hasSize((int) declared);
  }

  private static String valueOf(java.lang.reflect.Field field) {
    try {
      return field.get(null).toString();
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(e);
    }
  }
}
