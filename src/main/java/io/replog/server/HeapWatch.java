package io.replog.server;

import io.replog.http.tenant.ConnectionLimit;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes connections of the tenant that has the most, before they exhaust the heap (load shedding,
 * docs/adr/0025). A connection keeps between 6 and 60 KB, and only a part of that counts toward a
 * limit. On one thread only.
 */
final class HeapWatch {
  private static final Logger LOG = LoggerFactory.getLogger(HeapWatch.class);
  private static final long INTERVAL_MILLIS = 200;

  /** The watch keeps this many connections open, because so few cannot fill the heap. */
  static final int KEPT_CONNECTIONS = 256;

  /** After a collection the watch rests this many times as long, so that the node can work. */
  private static final int REST_FACTOR = 4;

  private final long heapBytes;
  private final LongSupplier nanoClock;
  private final LongSupplier oldBytes;
  private final Runnable collectGarbage;
  private final ConnectionLimit connections;
  private long restEndNanos;

  /** How many connections the watch last left open. Unlimited once the heap has room again. */
  private int target = Integer.MAX_VALUE;

  /**
   * @param oldBytes returns the used bytes of the old generation, including garbage
   */
  HeapWatch(
      long heapBytes,
      LongSupplier oldBytes,
      Runnable collectGarbage,
      ConnectionLimit connections,
      LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.restEndNanos = nanoClock.getAsLong();
    this.heapBytes = heapBytes;
    this.oldBytes = oldBytes;
    this.collectGarbage = collectGarbage;
    this.connections = connections;
  }

  /** Checks the heap of this process until the executor shuts down. */
  static void start(ScheduledExecutorService executor, ConnectionLimit connections) {
    // young generations support no threshold
    List<MemoryPoolMXBean> old =
        ManagementFactory.getMemoryPoolMXBeans().stream()
            .filter(pool -> pool.getType() == MemoryType.HEAP && pool.isUsageThresholdSupported())
            .toList();
    var watch =
        new HeapWatch(
            Runtime.getRuntime().maxMemory(),
            () -> old.stream().mapToLong(pool -> pool.getUsage().getUsed()).sum(),
            System::gc,
            connections,
            System::nanoTime);
    var _ =
        executor.scheduleWithFixedDelay(
            watch::check, INTERVAL_MILLIS, INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
  }

  void check() {
    long began = nanoClock.getAsLong();
    if (began - restEndNanos < 0) {
      return;
    }
    long usedBytes = oldBytes.getAsLong();
    if (usedBytes <= heapBytes / 2) {
      target = Integer.MAX_VALUE;
    }
    if (usedBytes < heapBytes * 5 / 8 || connections.ofClients() <= KEPT_CONNECTIONS) {
      return;
    }
    // only a full collection tells garbage from live objects; the JVM would start it too late
    collectGarbage.run();
    long ended = nanoClock.getAsLong();
    restEndNanos = ended + REST_FACTOR * (ended - began);
    long liveBytes = oldBytes.getAsLong();
    if (liveBytes > heapBytes / 2) {
      // Connections without a token, and replacements of closed ones, do not raise the target.
      // A client could offer such cheap connections in place of the connections that fill the heap.
      target =
          Math.max(KEPT_CONNECTIONS, Math.min(target, connections.ofAuthenticatedClients()) / 2);
      int closed = connections.shedTo(target);
      LOG.warn(
          "little free heap: closed {} connections; live objects have {} of {} MiB",
          closed,
          liveBytes >> 20,
          heapBytes >> 20);
    } else {
      target = Integer.MAX_VALUE;
    }
  }
}
