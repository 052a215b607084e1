package io.replog.storage.log;

/**
 * Spaces the fsyncs of a busy log on a fast disk. Back to back, each would cover only a few
 * entries, and cost the same processor time, device requests and acknowledgement as one that covers
 * many. A log never waits after an fsync of few entries, nor on a slow disk.
 *
 * <p>For one round of {@link GroupCommit} at a time.
 */
final class FsyncPace {
  /** After an fsync of fewer entries, the writers may all be waiting for the next one. */
  private static final int BUSY_ENTRIES = 8;

  /** A busy log spends at most one part in this many in fsyncs, unless they are slow. */
  private static final int PARTS = 3;

  private static final long MAX_INTERVAL_NANOS = 1_000_000;

  private long beganNanos;
  private long intervalNanos;

  /** Records an fsync that has made this many entries durable. */
  void synced(long entries, long beganNanos, long tookNanos) {
    this.beganNanos = beganNanos;
    intervalNanos = entries < BUSY_ENTRIES ? 0 : Math.min(PARTS * tookNanos, MAX_INTERVAL_NANOS);
  }

  /** Returns how long the next fsync has to wait. */
  long pauseNanos(long nowNanos) {
    return Math.clamp(beganNanos + intervalNanos - nowNanos, 0, intervalNanos);
  }
}
