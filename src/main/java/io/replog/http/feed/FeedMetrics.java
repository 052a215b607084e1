package io.replog.http.feed;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micronaut.context.annotation.Context;
import io.micronaut.context.annotation.Requires;
import io.replog.node.api.Node;
import io.replog.node.api.Node.Cancellable;
import io.replog.observability.Meters;
import java.util.concurrent.atomic.AtomicInteger;

/** The meters of the feed. They exist from the node's start on. Thread-safe. */
@Context
@Requires(beans = Node.class)
final class FeedMetrics {
  private final AtomicInteger open = new AtomicInteger();
  private final Counter changes;

  FeedMetrics(MeterRegistry registry) {
    Gauge.builder(Meters.FEED_REQUESTS, open, AtomicInteger::get)
        .description("Requests of the feed that read or wait now")
        .register(registry);
    changes =
        Counter.builder(Meters.FEED_CHANGES)
            .description("Appends and deletions that this node has sent in pages of the feed")
            .register(registry);
  }

  /** Counts a request until the result is closed, once. */
  Cancellable opened() {
    open.incrementAndGet();
    return open::decrementAndGet;
  }

  void sent(int count) {
    changes.increment(count);
  }
}
