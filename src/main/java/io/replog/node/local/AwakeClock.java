package io.replog.node.local;

import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;

/**
 * A clock that stands still while the process or its machine is paused, so that an fsync across a
 * pause is not taken for a stalled disk. The node's thread cannot tell the two apart, because a
 * disk may block it. So a thread of its own reads the clock often, and a gap counts only up to a
 * limit. Thread-safe.
 */
final class AwakeClock {
  private static final long BEAT_NANOS = 50_000_000;

  /** Below the time of a slow fsync. */
  private static final long MAX_GAP_NANOS = 3 * BEAT_NANOS;

  private final LongSupplier nanoClock;
  private long readAtNanos;
  private long awakeNanos;
  private volatile boolean isStopped;

  AwakeClock(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.readAtNanos = nanoClock.getAsLong();
  }

  void start() {
    Thread.ofPlatform().name("awake-clock").daemon(true).start(this::beat);
  }

  synchronized long nanoTime() {
    long now = nanoClock.getAsLong();
    awakeNanos += Math.min(now - readAtNanos, MAX_GAP_NANOS);
    readAtNanos = now;
    return awakeNanos;
  }

  void stop() {
    isStopped = true;
  }

  private void beat() {
    while (!isStopped) {
      LockSupport.parkNanos(BEAT_NANOS);
      var _ = nanoTime();
    }
  }
}
