package io.replog.http.admin;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.micronaut.context.annotation.Requires;
import io.micronaut.runtime.event.annotation.EventListener;
import io.micronaut.runtime.server.event.ServerStartupEvent;
import io.replog.core.NodeRole;
import io.replog.core.stream.ReadCache;
import io.replog.core.stream.StreamBody;
import io.replog.core.stream.StreamName;
import io.replog.core.stream.StreamTable;
import io.replog.http.stream.StreamPages;
import io.replog.node.api.Node;
import io.replog.node.api.StreamApi;
import io.replog.node.api.StreamApi.Disk;
import io.replog.node.api.StreamApi.Hold;
import io.replog.observability.Meters;
import jakarta.inject.Singleton;
import java.util.List;
import java.util.Objects;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/**
 * Registers the meters of the named streams. Only the one stream that holds the retention back
 * appears as a label, so a million streams make no more series than one.
 */
@Singleton
@Requires(beans = Node.class)
final class StreamMetrics implements StreamApi.Listener {
  private final Node node;
  private final MeterRegistry registry;
  private final Counter appends;
  private final Counter bytes;
  private final MultiGauge holdGauge;
  private volatile @Nullable Hold shown;

  StreamMetrics(Node node, StreamPages pages, MeterRegistry registry) {
    this.node = node;
    this.registry = registry;
    gauge(Meters.STREAMS, "Streams in this node's table", api -> api.stats().streams());
    gauge(Meters.STREAMS_MEMORY, "Size of the table of streams", api -> api.stats().memoryBytes());
    gauge(
        Meters.STREAMS_MEMORY_LIMIT,
        "Size of the table from which new streams get 507",
        api -> api.stats().memoryLimitBytes());
    gauge(
        Meters.STREAMS_APPLIED,
        "Last sequence that the table of streams reflects. It lags while the node reads its log"
            + " after a start",
        StreamApi::appliedSequence);
    register(pages.cache());
    diskGauge(Meters.STREAMS_DISK_FREE, "Free space on this node's disk", Disk::freeBytes);
    diskGauge(
        Meters.STREAMS_DISK_RESERVE,
        "Free space that is kept for deletions of streams",
        Disk::reserveBytes);
    diskGauge(
        Meters.STREAMS_DISK_WARNING,
        "Free space below which the disk counts as low",
        Disk::warningBytes);
    appends =
        Counter.builder(Meters.STREAM_APPENDS)
            .description("Appends to streams that this node has committed as the active master")
            .register(registry);
    bytes =
        Counter.builder(Meters.STREAM_BYTES)
            .description(
                "Bytes of the appends to streams that this node has committed as the active master")
            .register(registry);
    holdGauge =
        MultiGauge.builder(Meters.STREAM_HOLD)
            .description("Oldest sequence that the stream needs, while that holds retention back")
            .register(registry);
  }

  @EventListener
  void onStartup(ServerStartupEvent event) {
    var _ = node.streams().onChange(this);
    // on another thread, because the node's thread must not wait for the registry's locks
    node.onClusterChange(
        () -> {
          if (!Objects.equals(node.streams().stats().hold(), shown)) {
            Thread.ofVirtual().name("meters").start(this::showHold);
          }
        });
    showHold();
  }

  @Override
  public void changed(StreamTable.Applied change) {
    StreamBody body = change.appended();
    if (body != null && node.role() == NodeRole.MASTER) {
      appends.increment();
      bytes.increment(body.length());
    }
  }

  @Override
  public void reset() {
    // the counters only grow
  }

  private void register(ReadCache cache) {
    gauge(Meters.STREAMS_CACHE, "Size of the cache of stream data", _ -> cache.stats().bytes());
    gauge(
        Meters.STREAMS_CACHE_LIMIT,
        "Limit of the cache of stream data",
        _ -> cache.stats().limitBytes());
    FunctionCounter.builder(Meters.STREAMS_CACHE_HITS, cache, of -> of.stats().hits())
        .description("Pages of streams that came from the cache")
        .register(registry);
    FunctionCounter.builder(Meters.STREAMS_CACHE_MISSES, cache, of -> of.stats().misses())
        .description("Pages of streams that came from the disk or the archive")
        .register(registry);
  }

  private synchronized void showHold() {
    Hold hold = node.streams().stats().hold();
    shown = hold;
    holdGauge.register(
        hold == null
            ? List.of()
            : List.of(
                MultiGauge.Row.of(
                    Tags.of(Meters.STREAM, StreamName.toPath(hold.stream())),
                    this,
                    _ ->
                        Objects.requireNonNullElse(node.streams().stats().hold(), hold)
                            .sequence())));
  }

  private void diskGauge(String name, String description, ToDoubleFunction<Disk> value) {
    gauge(
        name,
        description + "; 0 without streams",
        api ->
            api.stats().disks().stream()
                .filter(disk -> disk.node().equals(node.id()))
                .mapToDouble(value)
                .sum());
  }

  private void gauge(String name, String description, ToDoubleFunction<StreamApi> value) {
    Gauge.builder(name, node, n -> value.applyAsDouble(n.streams()))
        .description(description)
        .strongReference(true)
        .register(registry);
  }
}
