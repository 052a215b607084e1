package io.replog.http.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.replog.http.harness.Api;
import io.replog.http.harness.ScriptedStreams;
import io.replog.node.claim.Claims;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The series of a pool whose jobs are no backlog. */
@Timeout(60)
class ClaimMetricsTest {
  private static final String POOL = "/v1/pools/shipper?prefix=orders/";
  private static final String RETRY = "{\"action\":\"retry\",\"from\":\"-1\"}";

  @AutoClose private final Api api = Api.start();
  private final ScriptedStreams streams = new ScriptedStreams(api.node);

  @AutoClose
  private final PrometheusMeterRegistry registry =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);

  private final ClaimMetrics metrics = new ClaimMetrics(api.bean(Claims.class), registry);

  @Test
  void deferredParkedAndDroppedJobsCountApartFromTheBacklog() {
    streams.storesPositions = true;
    endLease("orders/7", "\"action\":\"defer\",\"delayMs\":3600000");
    endLease("orders/8", "\"action\":\"park\"");
    assertThat(scrape())
        .contains(series("deferred_streams", 1), series("parked_streams", 1))
        .contains(series("backlog_streams", 0), series("failing_streams", 0))
        .contains(series("oldest_wait_seconds", 0), series("dropped_appends_total", 0));

    streams.delete("orders/8");
    assertThat(api.get(POOL).json()).containsEntry("dropped", 2);
    assertThat(scrape())
        .contains("# TYPE replog_pool_dropped_appends_total counter")
        .contains(series("deferred_streams", 1), series("parked_streams", 0))
        .contains(series("dropped_appends_total", 2));

    api.post("/v1/leases/shipper/orders/7", RETRY);
    assertThat(api.delete(POOL).status()).isEqualTo(204);
    assertThat(scrape())
        .as("a forgotten pool")
        .contains(series("deferred_streams", 0), series("parked_streams", 0));
    api.post("/v1/claims/shipper?prefix=orders/&wait=0", "");
    assertThat(scrape()).as("after its next claim").contains(series("dropped_appends_total", 0));
  }

  @Test
  void aMasterThatKnowsNoPoolReportsAParkedJobUntilItsRetry() {
    endLease("orders/8", "\"action\":\"park\"");
    streams.reset(); // drops the pools, as a takeover does
    await().until(() -> scrape().contains(series("parked_streams", 1)));
    assertThat(scrape()).doesNotContain("replog_pool_backlog_streams{");

    api.post("/v1/leases/shipper/orders/8", RETRY);
    await().until(() -> scrape().contains(series("parked_streams", 0)));
  }

  /** Creates a stream with two appends, claims it, and ends the lease with these members. */
  private void endLease(String name, String members) {
    streams.create(name, "application/json");
    streams.append(name, "1");
    streams.append(name, "2");
    Object lease = api.post("/v1/claims/shipper?prefix=orders/&wait=0", "").json().get("lease");
    String body = "{%s,\"lease\":\"%s\"}".formatted(members, lease);
    assertThat(api.post("/v1/leases/shipper/" + name, body).status()).isEqualTo(204);
  }

  private String scrape() {
    metrics.refresh();
    return registry.scrape();
  }

  private static String series(String name, int value) {
    return "replog_pool_%s{prefix=\"orders/\",reader=\"shipper\"} %d.0\n".formatted(name, value);
  }
}
