package io.replog.http.admin;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micronaut.context.annotation.Requires;
import io.micronaut.runtime.event.annotation.EventListener;
import io.micronaut.runtime.server.event.ServerStartupEvent;
import io.micronaut.serde.annotation.Serdeable;
import io.replog.http.connection.ConnectionLimit;
import io.replog.http.follow.TailStreams;
import io.replog.http.forward.Forwarder;
import io.replog.http.response.MemoryBudget;
import io.replog.http.response.Permits;
import io.replog.node.api.KeyMemory;
import io.replog.node.api.Node;
import io.replog.observability.Meters;
import jakarta.inject.Singleton;
import java.util.ArrayList;
import java.util.List;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Shows how much of each limit the clients use, as meters and in the cluster's status. It reads the
 * limits when it is asked, and costs nothing in between.
 */
@Singleton
@Requires(beans = Node.class)
final class LimitMetrics {
  /** The alert {@code ReplogLimitNear} has the same threshold. */
  private static final double NEAR = 0.8;

  /**
   * @param exceeded how often a client has suffered from the limit since the start
   */
  private record Limit(String name, DoubleSupplier usedRatio, LongSupplier exceeded) {
    Limit(String name, Permits permits) {
      this(name, permits::usedRatio, permits::refusals);
    }
  }

  /** An element of {@code nearLimits} in the cluster's status. */
  @Serdeable.Serializable
  record Near(String limit, long usedPercent) {}

  private final MeterRegistry registry;
  private final List<Limit> limits = new ArrayList<>();

  LimitMetrics(
      MeterRegistry registry,
      ConnectionLimit connections,
      TailStreams tails,
      Forwarder forwarder,
      MemoryBudget memory,
      Node node) {
    this.registry = registry;
    limits.addAll(
        List.of(
            new Limit("connections", connections::usedRatio, connections::evictions),
            new Limit("followers", tails.openStreams()),
            new Limit("forwarded-appends", forwarder.permits(true)),
            new Limit("forwarded-requests", forwarder.permits(false)),
            new Limit("memory", memory::usedRatio, memory::refusals)));
    KeyMemory keys = node.recentKeys();
    if (keys != null) {
      limits.add(new Limit("recent-keys", keys::usedRatio, keys::evictedKeys));
    }
  }

  @EventListener
  void onStartup(ServerStartupEvent event) {
    for (Limit limit : limits) {
      Gauge.builder(Meters.LIMIT_USED, limit, one -> one.usedRatio.getAsDouble())
          .description("The share of the limit that is in use")
          .tag(Meters.LIMIT, limit.name)
          .register(registry);
      FunctionCounter.builder(Meters.LIMIT_EXCEEDED, limit, one -> one.exceeded.getAsLong())
          .description("Times that the limit has rejected, delayed or evicted a client")
          .tag(Meters.LIMIT, limit.name)
          .register(registry);
    }
  }

  /** Returns the limits that are nearly reached; null if there are none. */
  @Nullable List<Near> near() {
    List<Near> near =
        limits.stream()
            .filter(limit -> limit.usedRatio.getAsDouble() > NEAR)
            .map(limit -> new Near(limit.name, Math.round(100 * limit.usedRatio.getAsDouble())))
            .toList();
    return near.isEmpty() ? null : near;
  }
}
