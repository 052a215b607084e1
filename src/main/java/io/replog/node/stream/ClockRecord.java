package io.replog.node.stream;

import io.replog.core.stream.StreamFrame;
import io.replog.core.stream.StreamRow;

/**
 * Decides from one scan of the table whether the master writes the {@link StreamRow#clock} row. The
 * next master continues the {@link StreamClock} at the highest {@code used} of all rows, so without
 * that row each restart would renew the TTLs of an idle cluster. On the node's thread only.
 */
final class ClockRecord {
  private static final long MIN_INTERVAL_MILLIS = 10_000;

  /** An hour, less the time until the next scan. */
  private static final long MAX_INTERVAL_MILLIS = 59 * 60_000;

  private static final int RECORDS_PER_LIMIT = 100;
  private static final long NONE = Long.MAX_VALUE;

  private long recordedMillis;
  private long shortestMillis = NONE;

  void visit(StreamRow row) {
    recordedMillis = Math.max(recordedMillis, row.usedMillis());
    Long ttlSeconds = row.settings().ttlSeconds();
    long cap = row.front().cohorts().isEmpty() ? NONE : row.settings().caps().seconds() * 1000;
    long life = ttlSeconds == null ? cap : ttlSeconds * 1000;
    // the grace after a takeover begins a shorter TTL anew in any case
    if (!row.gone() && life > StreamClock.MAX_GRACE_MILLIS) {
      shortestMillis = Math.min(shortestMillis, Math.min(life, cap));
    }
  }

  boolean isNeeded() {
    return shortestMillis != NONE;
  }

  /**
   * Adds the entry that writes or deletes the row to a frame, if one is due.
   *
   * @param row as it should be now
   * @param isUrgent whether the write cannot wait for its interval
   */
  void write(StreamFrame frame, StreamRow row, boolean hasRow, boolean isUrgent) {
    long interval =
        Math.clamp(shortestMillis / RECORDS_PER_LIMIT, MIN_INTERVAL_MILLIS, MAX_INTERVAL_MILLIS);
    if (isNeeded() && (isUrgent || row.usedMillis() - recordedMillis > interval)) {
      frame.state(row);
    } else if (!isNeeded() && hasRow) {
      frame.delete(StreamRow.CLOCK);
    }
  }
}
