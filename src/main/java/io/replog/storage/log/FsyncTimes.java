package io.replog.storage.log;

import java.util.Arrays;
import java.util.function.LongSupplier;

/**
 * Measures the fsyncs of one node. {@link GroupCommit} reports its rounds, and the node's thread
 * its saves of the state. Thread-safe.
 */
public final class FsyncTimes {
  /**
   * The times at one moment.
   *
   * @param runningMillis how long the log has been waiting for its current fsync; 0 if none runs
   * @param latestMillis the time of the last fsync that has ended
   * @param medianMillis the median of the last five
   * @param idleMillis the time since the last one ended; 0 while one runs
   */
  public record Reading(
      long runningMillis, long latestMillis, long medianMillis, long idleMillis) {}

  private static final long MILLISECOND = 1_000_000;

  private final LongSupplier nanoClock;
  private final long[] samples = new long[5];
  private int latest;
  private boolean isRunning;
  private long beganNanos;
  private long endedNanos;

  public FsyncTimes(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.endedNanos = nanoClock.getAsLong();
  }

  /** The log begins to wait for an fsync, or no longer waits. */
  synchronized void setRunning(boolean running) {
    isRunning = running;
    beganNanos = nanoClock.getAsLong();
  }

  /** The fsync for which the log has waited is complete. Another one may follow. */
  synchronized void onComplete() {
    add(nanoClock.getAsLong() - beganNanos);
    beganNanos = endedNanos;
  }

  /** Adds the time of one fsync. */
  public synchronized void add(long nanos) {
    latest = (latest + 1) % samples.length;
    samples[latest] = nanos / MILLISECOND;
    endedNanos = nanoClock.getAsLong();
  }

  public synchronized Reading read() {
    long[] sorted = samples.clone();
    Arrays.sort(sorted);
    long now = nanoClock.getAsLong();
    return new Reading(
        isRunning ? (now - beganNanos) / MILLISECOND : 0,
        samples[latest],
        sorted[sorted.length / 2],
        isRunning ? 0 : (now - endedNanos) / MILLISECOND);
  }
}
