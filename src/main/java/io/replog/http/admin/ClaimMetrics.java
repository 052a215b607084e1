package io.replog.http.admin;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.replog.core.stream.StreamName;
import io.replog.node.claim.Claims;
import io.replog.observability.Meters;
import jakarta.inject.Singleton;
import java.util.ArrayList;
import java.util.List;

/** Registers the meters of claims. The limit of queues also limits the readers in the labels. */
@Singleton
final class ClaimMetrics {
  private final Claims claims;
  private final MultiGauge queued;

  ClaimMetrics(Claims claims, MeterRegistry registry) {
    this.claims = claims;
    FunctionCounter.builder(Meters.CLAIMS, claims, Claims::startedLeases)
        .description("Pages that this node has leased to workers as the active master")
        .register(registry);
    FunctionCounter.builder(Meters.CLAIMS_EXPIRED, claims, Claims::expiredLeases)
        .description("Leases that have ended before their worker stored a position")
        .register(registry);
    queued =
        MultiGauge.builder(Meters.CLAIMS_QUEUED)
            .description("Streams that wait for a worker of the reader")
            .register(registry);
  }

  /** Called before each scrape. */
  void refresh() {
    List<MultiGauge.Row<?>> rows = new ArrayList<>();
    claims
        .queuedStreams()
        .forEach(
            (reader, streams) ->
                rows.add(
                    MultiGauge.Row.of(Tags.of(Meters.READER, StreamName.toPath(reader)), streams)));
    queued.register(rows, true);
  }
}
