package io.replog.node.local;

import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamTable;
import io.replog.node.api.StreamApi;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.function.LongSupplier;

/**
 * Delays the expiry of the streams that have just got another TTL. A node that is cut off or behind
 * still knows the old lifetime, so its live reads renew the stream too seldom, or never. The delay
 * lasts until such a node has let go of its readers. Standbys follow the changes too, because they
 * may take over meanwhile. On the node's thread only.
 */
public final class ChangedTtls implements StreamApi.Listener {
  /**
   * Beyond {@code replog.unhealthy}, a node needs a second until it confirms, three until that
   * fails, and one until it lets go. Its readers get two more to reach another node.
   */
  private static final Duration MARGIN = Duration.ofSeconds(7);

  private final long delayNanos;
  private final LongSupplier nanoClock;

  /** The oldest change first. It has at most the names of the table's rows. */
  private final LinkedHashMap<String, Long> changedAtNanos = new LinkedHashMap<>();

  public ChangedTtls(Duration unhealthy, LongSupplier nanoClock) {
    this.delayNanos = unhealthy.plus(MARGIN).toNanos();
    this.nanoClock = nanoClock;
  }

  /** Returns how long the stream's TTL must not end yet; 0 if it may. */
  public long delayMillis(String name) {
    Long since = changedAtNanos.get(name);
    return since == null ? 0 : Math.max(0, Math.ceilDiv(nanosLeft(since), 1_000_000));
  }

  @Override
  public void changed(StreamTable.Applied change) {
    StreamRow before = change.before();
    StreamRow after = change.after();
    Long ttl = after == null ? null : after.settings().ttlSeconds();
    if (after == null) {
      changedAtNanos.remove(change.name());
    } else if (before != null && ttl != null && !ttl.equals(before.settings().ttlSeconds())) {
      changedAtNanos.putLast(change.name(), nanoClock.getAsLong());
    }
    while (!changedAtNanos.isEmpty() && nanosLeft(changedAtNanos.firstEntry().getValue()) <= 0) {
      changedAtNanos.pollFirstEntry();
    }
  }

  /** The changes were committed, so they also hold for the new table. */
  @Override
  public void reset() {}

  private long nanosLeft(long sinceNanos) {
    return delayNanos - (nanoClock.getAsLong() - sinceNanos);
  }
}
