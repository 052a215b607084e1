package io.replog.storage.log;

import java.util.ArrayDeque;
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
      long runningMillis,
      long latestMillis,
      long medianMillis,
      long idleMillis,
      LongFsyncs longFsyncs) {}

  /**
   * The fsyncs of {@link #LONG_MILLIS} or more within the last {@link #WINDOW_MILLIS}.
   *
   * @param count includes the running one, once another has ended
   * @param filledMillis how much of the window they have filled
   * @param usualMillis the median of those that have ended; of two middle ones, the shorter
   * @param agoMillis the time since the last one; 0 while one runs
   */
  public record LongFsyncs(int count, long filledMillis, long usualMillis, long agoMillis) {
    public static final LongFsyncs NONE = new LongFsyncs(0, 0, 0, 0);
  }

  private record Span(long fromNanos, long toNanos) {
    long millis() {
      return (toNanos - fromNanos) / MILLISECOND;
    }
  }

  public static final long LONG_MILLIS = 200;
  public static final long WINDOW_MILLIS = 10_000;

  private static final long MILLISECOND = 1_000_000;

  private final LongSupplier nanoClock;
  private final long[] samples = new long[5];

  /** They do not overlap, so the window limits their number. */
  private final ArrayDeque<Span> longSpans = new ArrayDeque<>();

  private long longestMillis;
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
    long now = nanoClock.getAsLong();
    if (isRunning) {
      noteIfLong(beganNanos, now); // the mark's fsync after that of the log is no sample
    }
    isRunning = running;
    beganNanos = now;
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
    noteIfLong(endedNanos - nanos, endedNanos);
  }

  /** Returns the longest time of an fsync that has ended since the last call. */
  public synchronized long takeLongestMillis() {
    long longest = longestMillis;
    longestMillis = 0;
    return longest;
  }

  public synchronized Reading read() {
    long[] sorted = samples.clone();
    Arrays.sort(sorted);
    long now = nanoClock.getAsLong();
    return new Reading(
        isRunning ? (now - beganNanos) / MILLISECOND : 0,
        samples[latest],
        sorted[sorted.length / 2],
        isRunning ? 0 : (now - endedNanos) / MILLISECOND,
        longFsyncs(now));
  }

  private void noteIfLong(long fromNanos, long toNanos) {
    longestMillis = Math.max(longestMillis, (toNanos - fromNanos) / MILLISECOND);
    if (toNanos - fromNanos >= LONG_MILLIS * MILLISECOND) {
      Span span = afterLastSpan(fromNanos, toNanos);
      if (span.millis() >= LONG_MILLIS) {
        longSpans.add(span);
      }
    }
  }

  /** One stall holds up the fsyncs of two threads, and must count once. */
  private Span afterLastSpan(long fromNanos, long toNanos) {
    Span last = longSpans.peekLast();
    return new Span(
        last != null && last.toNanos() - fromNanos > 0 ? last.toNanos() : fromNanos, toNanos);
  }

  private LongFsyncs longFsyncs(long now) {
    long start = now - WINDOW_MILLIS * MILLISECOND;
    while (!longSpans.isEmpty() && longSpans.getFirst().toNanos() - start <= 0) {
      longSpans.removeFirst();
    }
    if (longSpans.isEmpty()) {
      return LongFsyncs.NONE;
    }
    long[] times = longSpans.stream().mapToLong(Span::millis).sorted().toArray();
    long before = Math.max(0, start - longSpans.getFirst().fromNanos()) / MILLISECOND;
    long running = isRunning ? afterLastSpan(beganNanos, now).millis() : 0;
    boolean runsLong = running >= LONG_MILLIS;
    return new LongFsyncs(
        times.length + (runsLong ? 1 : 0),
        Arrays.stream(times).sum() - before + (runsLong ? running : 0),
        times[(times.length - 1) / 2],
        runsLong ? 0 : (now - longSpans.getLast().toNanos()) / MILLISECOND);
  }
}
