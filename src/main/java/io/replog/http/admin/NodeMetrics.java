package io.replog.http.admin;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.FunctionTimer;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.micronaut.context.annotation.Requires;
import io.micronaut.runtime.event.annotation.EventListener;
import io.micronaut.runtime.server.event.ServerStartupEvent;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufAllocatorMetricProvider;
import io.replog.archive.Archive;
import io.replog.core.Condition;
import io.replog.core.NodeRole;
import io.replog.core.NodeStatus;
import io.replog.node.api.ClusterView;
import io.replog.node.api.ClusterView.Quorum;
import io.replog.node.api.ClusterView.ReadOnlyReason;
import io.replog.node.api.ClusterView.Secondary;
import io.replog.node.api.Node;
import io.replog.node.api.NodeStats;
import io.replog.node.api.StorageApi.LeftBehind;
import io.replog.observability.Meters;
import io.replog.storage.log.SealedSegments.Statistics;
import jakarta.inject.Singleton;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Registers the node's gauges and counters. They read the node's state at each scrape, and cost
 * nothing in between.
 */
@Singleton
@Requires(beans = Node.class)
final class NodeMetrics {
  private final Node node;
  private final MeterRegistry registry;

  /** The gauges with one value for each secondary, except its status. */
  private final Map<MultiGauge, ToDoubleFunction<Secondary>> secondaryGauges = new HashMap<>();

  private final MultiGauge statusGauge;
  private final AtomicBoolean updateScheduled = new AtomicBoolean();
  private List<String> known = List.of();

  NodeMetrics(Node node, MeterRegistry registry) {
    this.node = node;
    this.registry = registry;
    gauge(
        Meters.LAST_SEQUENCE,
        "Last sequence in this node's log",
        n -> n.watermarks().lastSequence());
    gauge(
        Meters.DURABLE_SEQUENCE,
        "Last sequence that this node has on disk (after fsync)",
        n -> n.stats().durableSequence());
    gauge(
        Meters.COMMITTED_SEQUENCE,
        "Last sequence that is committed, as far as this node knows",
        n -> n.watermarks().committedSequence());
    gauge(Meters.EPOCH, "Highest epoch that this node knows", n -> n.cluster().epoch());
    gauge(
        Meters.CLOCK_OFFSET,
        "How far the active master's wall clock is ahead of the timestamps of new entries",
        n -> n.clockOffsetMillis() / 1000.0);
    gauge(
        Meters.WRITABLE,
        "1 on the active master while it accepts appends",
        n -> toNumber(n.cluster().readWrite()));
    gauge(
        Meters.DISK_WRITABLE,
        "1 while this node's disk takes entries: it is neither full nor failed",
        n -> toNumber(takesEntries(n.cluster().readOnlyReason())));
    gauge(
        Meters.NETWORK_BUFFERS,
        "Memory outside the heap for network buffers; the metrics of the JVM do not count it. Its"
            + " limit is the size of the heap",
        _ ->
            ((ByteBufAllocatorMetricProvider) ByteBufAllocator.DEFAULT)
                .metric()
                .usedDirectMemory());
    gauge(
        Meters.DISCOVERY_DOWN,
        "1 while this master cannot read its secondaries from the Kubernetes API, or cannot watch"
            + " their addresses",
        n -> {
          ClusterView.Discovery seen = n.cluster().discovery();
          return toNumber(seen != null && seen.status() == ClusterView.Reachable.DOWN);
        });
    gauge(
        Meters.READY,
        "1 while this node is ready for requests. On Kubernetes, a master's readiness probe can"
            + " differ",
        n -> toNumber(n.isReady()));
    gauge(
        Meters.COPIES,
        "Copies in the configuration: the master and all seats",
        n -> ofQuorum(n, Quorum::copies));
    gauge(
        Meters.COPIES_MAJORITY, "Copies that form a majority", n -> ofQuorum(n, Quorum::majority));
    gauge(
        Meters.COPIES_AVAILABLE,
        "Copies that can count for an append now, which a copy on a stalled disk cannot",
        n -> ofQuorum(n, Quorum::available));
    gauge(
        Meters.STANDBY_LAG,
        "Committed entries that the slowest other standby lacks; 0 if none reports its lag",
        n ->
            n.cluster().masters().stream()
                .mapToLong(master -> Objects.requireNonNullElse(master.lag(), 0L))
                .max()
                .orElse(0));
    for (Condition.Kind kind : Condition.Kind.values()) {
      Gauge.builder(Meters.CONDITION, node, n -> toNumber(hasOwn(n.cluster(), kind)))
          .description("1 while this node has the condition")
          .tag(Meters.CONDITION_TAG, kind.name())
          .register(registry);
    }
    for (NodeRole role : NodeRole.values()) {
      Gauge.builder(Meters.ROLE, node, n -> toNumber(n.role() == role))
          .description("1 for the current role of this node")
          .tag(Meters.ROLE_TAG, role.name())
          .register(registry);
    }
    gauge(
        Meters.APPENDS_WAITING,
        "Appends that wait for their write concern",
        n -> n.stats().appendsWaiting());
    counter(
        Meters.TAKEOVERS,
        "Times that this process began an epoch as the active master, also to correct its clock",
        NodeStats::takeovers);
    counter(Meters.ROLLED_BACK, "Entries truncated from the log", NodeStats::rolledBack);
    counter(
        Meters.BAD_SIGNATURES,
        "Signed statements that are forged, or come from a node with another ring of keys",
        NodeStats::badSignatures);
    FunctionTimer.builder(
            Meters.LOG_SYNC,
            node,
            n -> n.stats().syncs(),
            n -> n.stats().syncNanos(),
            TimeUnit.NANOSECONDS)
        .description("Fsyncs of the log")
        .register(registry);
    scrubCounter(
        Meters.SCRUB_BYTES,
        "Bytes of closed log files that the scrubber has read",
        Statistics::bytes);
    scrubCounter(Meters.DAMAGE_FOUND, "Log files found damaged", Statistics::damaged);
    scrubCounter(
        Meters.DAMAGE_REPAIRED,
        "Log files repaired. A repair during the start counts once",
        Statistics::repaired);
    gauge(
        Meters.SCRUB_LAST_ROUND,
        "End of the last complete scrub, in seconds since 1970; 0 before the first",
        n -> n.log().sealedSegments().statistics().lastRoundMillis() / 1e3);
    gauge(
        Meters.ARCHIVE_SEQUENCE,
        "Last archived sequence, on the active master",
        n -> ofArchive(n, archive -> archive.status().archivedSequence()));
    gauge(
        Meters.ARCHIVE_LAG,
        "Seconds that the oldest committed entry outside the archive has waited, on the active"
            + " master",
        n -> ofArchive(n, archive -> archive.status().lagMs()) / 1e3);
    gauge(
        Meters.ARCHIVE_MISSING,
        "Entries in gaps of the archive that nobody has filled or accepted, on the active master",
        n ->
            ofArchive(
                n,
                archive ->
                    archive.status().gaps().stream()
                        .mapToLong(gap -> gap.last() - gap.first() + 1)
                        .sum()));
    gauge(
        Meters.ARCHIVE_ERROR,
        "1 while the archive has an error or a gap, or this master or standby lacks its URL",
        n -> toNumber(hasArchiveError(n)));
    FunctionCounter.builder(Meters.ARCHIVE_FAILURES, node, n -> ofArchive(n, Archive::failures))
        .description("Failed attempts to write the archive, on the active master")
        .register(registry);
    statusGauge =
        MultiGauge.builder(Meters.SECONDARY_STATUS)
            .description("1 for the current status of the secondary")
            .register(registry);
    secondaryGauge(
        Meters.SECONDARY_VOTING,
        "1 while the secondary has a vote",
        secondary -> toNumber(secondary.voting()));
    secondaryGauge(
        Meters.SECONDARY_LAST_SEQUENCE,
        "Last sequence that the secondary has acknowledged",
        Secondary::lastSequence);
    secondaryGauge(Meters.SECONDARY_LAG, "Entries that the secondary is behind", Secondary::lag);
    secondaryGauge(
        Meters.SECONDARY_LAST_CONTACT,
        "Seconds since the secondary's last response",
        secondary -> {
          Long ms = secondary.lastContactMs();
          return ms == null ? Double.NaN : ms / 1e3;
        });
    secondaryGauge(
        Meters.SECONDARY_IN_FLIGHT,
        "Bytes sent to the secondary that it has not stored yet",
        secondary -> node.stats().inFlightBytes().getOrDefault(secondary.node(), 0L));
    secondaryGauge(
        Meters.SECONDARY_LEFT_BEHIND,
        "1 while retention or compaction goes on without the secondary",
        secondary -> leftBehind(secondary).count());
    secondaryGauge(
        Meters.SECONDARY_TO_COPY,
        "Bytes that a secondary that is left behind has to copy at most",
        secondary -> leftBehind(secondary).mapToLong(LeftBehind::bytesToCopy).sum());
  }

  /** Registers the gauges of the secondaries, now and when the configuration changes. */
  @EventListener
  void onStartup(ServerStartupEvent event) {
    update();
    // on another thread, because the node's thread must not wait for the registry's locks
    node.onClusterChange(
        () -> {
          if (updateScheduled.compareAndSet(false, true)) {
            Thread.ofVirtual().name("meters").start(this::update);
          }
        });
  }

  private void scrubCounter(String name, String description, ToDoubleFunction<Statistics> value) {
    FunctionCounter.builder(
            name, node, n -> value.applyAsDouble(n.log().sealedSegments().statistics()))
        .description(description)
        .register(registry);
  }

  /**
   * Registers the gauges of new secondaries and removes those of secondaries that have left. Other
   * gauges stay: a concurrent scrape could see a replaced gauge twice, and would then fail.
   */
  private synchronized void update() {
    updateScheduled.set(false);
    List<String> names = node.cluster().nodes().stream().map(Secondary::node).toList();
    if (names.equals(known)) {
      return;
    }
    known = names;
    secondaryGauges.forEach(
        (gauge, value) ->
            gauge.register(
                names.stream()
                    .map(name -> row(Tags.of(Meters.SECONDARY, name), name, value))
                    .toList()));
    List<MultiGauge.Row<?>> statuses = new ArrayList<>();
    for (NodeStatus status : NodeStatus.values()) {
      for (String name : names) {
        Tags tags = Tags.of(Meters.SECONDARY, name, Meters.STATUS, status.name());
        statuses.add(row(tags, name, secondary -> toNumber(secondary.status() == status)));
      }
    }
    statusGauge.register(statuses);
  }

  private MultiGauge.Row<?> row(Tags tags, String name, ToDoubleFunction<Secondary> value) {
    return MultiGauge.Row.of(
        tags,
        node,
        n ->
            n.cluster().nodes().stream()
                .filter(secondary -> secondary.node().equals(name))
                .mapToDouble(value)
                .findFirst()
                .orElse(Double.NaN));
  }

  private Stream<LeftBehind> leftBehind(Secondary secondary) {
    return node.storage().leftBehind().stream().filter(one -> one.node().equals(secondary.node()));
  }

  private void secondaryGauge(String name, String description, ToDoubleFunction<Secondary> value) {
    secondaryGauges.put(
        MultiGauge.builder(name).description(description).register(registry), value);
  }

  private void gauge(String name, String description, ToDoubleFunction<Node> value) {
    Gauge.builder(name, node, value).description(description).register(registry);
  }

  private void counter(String name, String description, ToDoubleFunction<NodeStats> value) {
    FunctionCounter.builder(name, node, n -> value.applyAsDouble(n.stats()))
        .description(description)
        .register(registry);
  }

  private static boolean takesEntries(@Nullable ReadOnlyReason reason) {
    return reason == null
        || reason == ReadOnlyReason.NO_QUORUM
        || reason == ReadOnlyReason.NOT_ACTIVE;
  }

  private static boolean hasOwn(ClusterView view, Condition.Kind kind) {
    return view.conditions().stream()
        .anyMatch(one -> one.condition() == kind && one.node().equals(view.node()));
  }

  private static boolean hasArchiveError(Node node) {
    Archive.Status status = Archive.Status.of(node.archive(), node.archiveNote());
    return node.role() != NodeRole.SECONDARY && status != null && status.lastError() != null;
  }

  private static double ofArchive(Node node, Function<Archive, @Nullable Long> number) {
    Archive archive = node.archive();
    Long value = archive == null ? null : number.apply(archive);
    return value == null ? 0 : value.doubleValue();
  }

  private static double toNumber(boolean value) {
    return value ? 1 : 0;
  }

  private static double ofQuorum(Node node, ToDoubleFunction<Quorum> number) {
    Quorum quorum = node.cluster().quorum();
    return quorum == null ? Double.NaN : number.applyAsDouble(quorum);
  }
}
