package io.replog.http.admin;

import static java.util.Objects.requireNonNull;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.replog.core.stream.StreamName;
import io.replog.node.claim.Claims;
import io.replog.node.claim.PoolView.Name;
import io.replog.node.claim.PoolView.Totals;
import io.replog.observability.Meters;
import jakarta.inject.Singleton;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Registers the meters of claims and pools. The limit of pools also limits the labels. */
@Singleton
final class ClaimMetrics {
  private final Claims claims;
  private final MeterRegistry registry;
  private final MultiGauge queued;
  private final MultiGauge parked;
  private final List<PoolGauge> gauges = new ArrayList<>();
  private final Map<Name, DropCounter> dropCounters = new HashMap<>();

  ClaimMetrics(Claims claims, MeterRegistry registry) {
    this.claims = claims;
    this.registry = registry;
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
    gauge(Meters.POOL_STREAMS, "Streams with a backlog for the reader", Totals::streams);
    gauge(Meters.POOL_APPENDS, "Appends of the reader's backlog", Totals::appends);
    gauge(Meters.POOL_FAILING, "Streams whose last attempt has failed", Totals::failing);
    gauge(Meters.POOL_DEFERRED, "Streams whose job waits for its time", Totals::deferred);
    parked =
        MultiGauge.builder(Meters.POOL_PARKED)
            .description("Streams whose job waits for a retry or a skip")
            .register(registry);
    gauge(
        Meters.POOL_OLDEST_WAIT,
        "Time since the master learned of the pool's oldest unfinished work",
        pool -> pool.oldestWaitMillis() / 1000.0);
  }

  /** Called before each scrape. */
  synchronized void refresh() {
    List<Totals> pools = new ArrayList<>(claims.totals());
    List<Name> forgotten = claims.forgotten();
    refreshDropCounters(pools);
    refreshParked(pools, forgotten);
    // a forgotten pool reports 0, because ReplogPoolVanished fires if a backlog's gauge disappears
    forgotten.forEach(pool -> pools.add(Totals.empty(pool)));
    List<MultiGauge.Row<?>> rows = new ArrayList<>();
    pools.stream()
        .collect(Collectors.toMap(Totals::reader, Totals::queued, Long::sum))
        .forEach((reader, streams) -> rows.add(MultiGauge.Row.of(tags(reader), streams)));
    queued.register(rows, true);
    for (PoolGauge gauge : gauges) {
      gauge.meter().register(pools.stream().<MultiGauge.Row<?>>map(gauge::row).toList(), true);
    }
  }

  private void refreshParked(List<Totals> pools, List<Name> forgotten) {
    Map<Name, Long> jobs = new HashMap<>(claims.parkedWithoutPool());
    forgotten.forEach(pool -> jobs.putIfAbsent(pool, 0L));
    pools.forEach(pool -> jobs.put(nameOf(pool), pool.parked()));
    List<MultiGauge.Row<?>> rows = new ArrayList<>();
    jobs.forEach((pool, count) -> rows.add(MultiGauge.Row.of(tags(pool), count)));
    parked.register(rows, true);
  }

  private void gauge(String name, String description, Function<Totals, Number> value) {
    gauges.add(
        new PoolGauge(MultiGauge.builder(name).description(description).register(registry), value));
  }

  private void refreshDropCounters(List<Totals> pools) {
    Set<Name> outdated = new HashSet<>(dropCounters.keySet());
    for (Totals pool : pools) {
      Name name = nameOf(pool);
      outdated.remove(name);
      dropCounters.computeIfAbsent(name, _ -> dropCounter(pool)).count().set(pool.dropped());
    }
    outdated.forEach(name -> registry.remove(requireNonNull(dropCounters.remove(name)).meter()));
  }

  private DropCounter dropCounter(Totals pool) {
    AtomicLong count = new AtomicLong(pool.dropped());
    return new DropCounter(
        FunctionCounter.builder(Meters.POOL_DROPPED, count, AtomicLong::get)
            .description("Unfinished appends that an expiry, a deletion, a cap or a cut has taken")
            .tags(tags(nameOf(pool)))
            .register(registry),
        count);
  }

  private static Tags tags(String reader) {
    return Tags.of(Meters.READER, StreamName.toPath(reader));
  }

  private static Name nameOf(Totals pool) {
    return new Name(pool.reader(), pool.prefix());
  }

  private static Tags tags(Name pool) {
    return tags(pool.reader()).and(Meters.PREFIX, StreamName.toPath(pool.prefix()));
  }

  private record PoolGauge(MultiGauge meter, Function<Totals, Number> value) {
    MultiGauge.Row<?> row(Totals pool) {
      return MultiGauge.Row.of(tags(nameOf(pool)), value.apply(pool));
    }
  }

  private record DropCounter(FunctionCounter meter, AtomicLong count) {}
}
