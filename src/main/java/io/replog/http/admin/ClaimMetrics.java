package io.replog.http.admin;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.replog.core.stream.StreamName;
import io.replog.node.claim.Claims;
import io.replog.node.claim.PoolView.Totals;
import io.replog.observability.Meters;
import jakarta.inject.Singleton;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Registers the meters of claims and pools. The limit of pools also limits the labels. */
@Singleton
final class ClaimMetrics {
  private final Claims claims;
  private final MultiGauge queued;
  private final List<PoolGauge> gauges = new ArrayList<>();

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
    gauge(
        registry,
        Meters.POOL_STREAMS,
        "Streams with appends after the reader's position",
        Totals::streams);
    gauge(registry, Meters.POOL_APPENDS, "Appends after the reader's positions", Totals::appends);
    gauge(registry, Meters.POOL_FAILING, "Streams whose last attempt has failed", Totals::failing);
    gauge(
        registry,
        Meters.POOL_OLDEST_WAIT,
        "Time since the master learned of the pool's oldest unfinished work",
        pool -> pool.oldestWaitMillis() / 1000.0);
  }

  /** Called before each scrape. */
  void refresh() {
    List<Totals> pools = new ArrayList<>(claims.totals());
    // a forgotten pool reports 0, because ReplogPoolVanished fires if a backlog's gauge disappears
    claims.forgotten().forEach(pool -> pools.add(Totals.empty(pool)));
    List<MultiGauge.Row<?>> rows = new ArrayList<>();
    pools.stream()
        .collect(Collectors.toMap(Totals::reader, Totals::queued, Long::sum))
        .forEach((reader, streams) -> rows.add(MultiGauge.Row.of(tags(reader), streams)));
    queued.register(rows, true);
    for (PoolGauge gauge : gauges) {
      gauge.meter().register(pools.stream().<MultiGauge.Row<?>>map(gauge::row).toList(), true);
    }
  }

  private void gauge(
      MeterRegistry registry, String name, String description, Function<Totals, Number> value) {
    gauges.add(
        new PoolGauge(MultiGauge.builder(name).description(description).register(registry), value));
  }

  private static Tags tags(String reader) {
    return Tags.of(Meters.READER, StreamName.toPath(reader));
  }

  private record PoolGauge(MultiGauge meter, Function<Totals, Number> value) {
    MultiGauge.Row<?> row(Totals pool) {
      return MultiGauge.Row.of(
          tags(pool.reader()).and(Meters.PREFIX, StreamName.toPath(pool.prefix())),
          value.apply(pool));
    }
  }
}
