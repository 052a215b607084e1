package io.replog.http.admin;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micronaut.context.annotation.Requires;
import io.micronaut.runtime.event.annotation.EventListener;
import io.micronaut.runtime.server.event.ServerStartupEvent;
import io.replog.node.api.Node;
import io.replog.node.api.StorageApi.Oldest;
import io.replog.node.api.StorageApi.Reason;
import io.replog.node.api.StorageApi.Usage;
import io.replog.observability.Meters;
import jakarta.inject.Singleton;
import java.util.function.ToDoubleFunction;

/** Registers the meters that explain this node's disk. */
@Singleton
@Requires(beans = Node.class)
final class StorageMetrics {
  private final Node node;
  private final MeterRegistry registry;

  StorageMetrics(Node node, MeterRegistry registry) {
    this.node = node;
    this.registry = registry;
  }

  @EventListener
  void onStartup(ServerStartupEvent event) {
    gauge(Meters.LOG_BYTES, "Size of the log's segments on this node", Usage::logBytes)
        .register(registry);
    gauge(Meters.KEPT_BYTES, "Size of the kept files of compaction on this node", Usage::keptBytes)
        .register(registry);
    gauge(Meters.DISK_FREE, "Free space on this node's disk", StorageMetrics::freeBytes)
        .register(registry);
    gauge(
            Meters.DISK_EVICTION,
            "Free space below which Kubernetes may evict this master: 15 % of the file system of"
                + " its emptyDir, and 0 without one. If the pod's limit for ephemeral-storage is"
                + " nearer, this and replog_disk_free_bytes refer to that limit",
            Usage::evictionBytes)
        .register(registry);
    for (Reason reason : Reason.values()) {
      gauge(
              Meters.LOG_HELD,
              "1 for what holds the active master's oldest entry; replog status has the remedy",
              usage -> {
                Oldest oldest = usage.oldest();
                return (oldest != null && oldest.reason() == reason) ? 1 : 0;
              })
          .tag(Meters.REASON, reason.name())
          .register(registry);
    }
  }

  private Gauge.Builder<Node> gauge(String name, String help, ToDoubleFunction<Usage> value) {
    return Gauge.builder(name, node, n -> value.applyAsDouble(n.storage())).description(help);
  }

  private static double freeBytes(Usage usage) {
    Long free = usage.freeBytes();
    return free == null ? Double.NaN : free.doubleValue();
  }
}
