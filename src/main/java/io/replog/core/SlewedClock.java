package io.replog.core;

import java.time.Duration;

/**
 * The clock for the timestamps of a master. When the master becomes active, the clock takes the
 * time of the wall clock once, and then follows the monotonic clock. If the wall clock differs
 * later, this clock does not step. It slews as NTP does: it runs up to 10% faster or slower until
 * both agree.
 *
 * <p>So the difference of two timestamps of one epoch exceeds the real elapsed time by at most 10%,
 * even if the wall clock jumps. {@link ElapsedTime} relies on that.
 *
 * <p>Not thread-safe.
 */
public final class SlewedClock {
  /**
   * Maximum normal difference between the clocks of two machines, or of one clock before and after
   * a correction.
   */
  public static final long TOLERANCE_MILLIS = 10_000;

  private static final int SLEW = 10;
  private static final int MICROS = 1000;

  /** Called once for every jump of the wall clock. */
  @FunctionalInterface
  public interface JumpListener {
    /** Both times are in ms since 1970 UTC. */
    void jumped(long expectedMillis, long actualMillis);
  }

  private final JumpListener listener;
  private long lastNanos;
  private long wallMicros;
  private long micros;

  /**
   * @param lastTimestamp timestamp of the newest entry in the log. If it is ahead of the wall clock
   *     by no more than the tolerance, the clock starts there. So timestamps decrease only after a
   *     master whose clock was wrong.
   */
  public SlewedClock(long nanoTime, long wallMillis, long lastTimestamp, JumpListener listener) {
    this.listener = listener;
    this.lastNanos = nanoTime;
    this.wallMicros = wallMillis * MICROS;
    boolean wrong = lastTimestamp - wallMillis > TOLERANCE_MILLIS;
    if (wrong) {
      listener.jumped(lastTimestamp, wallMillis);
    }
    this.micros = Math.max(wrong ? 0 : lastTimestamp, wallMillis) * MICROS;
  }

  /**
   * The current time in ms since 1970 UTC. It never decreases.
   *
   * @param nanoTime the monotonic clock in ns
   * @param wallMillis the wall clock in ms since 1970 UTC
   */
  public long millis(long nanoTime, long wallMillis) {
    long passed = (nanoTime - lastNanos) / 1000;
    if (passed >= MICROS) {
      lastNanos += passed * 1000;
      long expected = (wallMicros + passed) / MICROS;
      wallMicros = wallMillis * MICROS;
      if (Math.abs(wallMillis - expected) > TOLERANCE_MILLIS) {
        listener.jumped(expected, wallMillis);
      }
      micros = microsAfter(passed, wallMillis);
    }
    return micros / MICROS;
  }

  /** Returns how far the wall clock is ahead of what {@link #millis} would return now. */
  public long offsetMillis(long nanoTime, long wallMillis) {
    return wallMillis - microsAfter((nanoTime - lastNanos) / 1000, wallMillis) / MICROS;
  }

  private long microsAfter(long passed, long wallMillis) {
    long difference = wallMillis * MICROS - (micros + passed);
    return micros + passed + Math.clamp(difference, -passed / SLEW, passed / SLEW);
  }

  /** Maximum number of milliseconds by which such a clock advances in a period of real time. */
  public static long maxMillisIn(Duration time) {
    return time.toMillis() + time.toMillis() / SLEW + 1;
  }
}
