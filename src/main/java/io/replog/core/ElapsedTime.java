package io.replog.core;

import java.util.function.LongFunction;

/**
 * Measures the time between entries of a log. Deduplication and retention use it to compute the age
 * of an entry.
 *
 * <p>Within an epoch, the elapsed time is the difference of the timestamps, because one master took
 * them from one {@link SlewedClock}. Between the last entry of an epoch and the first entry of the
 * next one, only the time in {@link Gaps} counts: the wall clocks of two masters may differ by any
 * amount. So an entry may be older than its computed age, but never younger.
 *
 * <p>Not thread-safe.
 */
public final class ElapsedTime {
  /** What masters have measured between epochs; see {@link EpochClock}. */
  @FunctionalInterface
  public interface Gaps {
    /** Returns the time that is known to lie between an entry and any of a later epoch. */
    long millisAfter(long epoch, long timestamp, long laterEpoch);
  }

  private final Gaps gaps;
  private long epoch;
  private long timestamp;
  private long millis;

  public ElapsedTime(Gaps gaps) {
    this.gaps = gaps;
  }

  /**
   * Adds an entry and returns the milliseconds from the first entry that was added to this one.
   * They are negative for a walk backwards.
   */
  public long upTo(long entryEpoch, long entryTimestamp) {
    if (entryEpoch == epoch) {
      millis += entryTimestamp - timestamp;
    } else if (entryEpoch > epoch) {
      millis += gaps.millisAfter(epoch, timestamp, entryEpoch);
    } else {
      millis -= gaps.millisAfter(entryEpoch, entryTimestamp, epoch);
    }
    epoch = entryEpoch;
    timestamp = entryTimestamp;
    return millis;
  }

  /**
   * Finds the last entry that is older than {@code millis}, measured back from the newest entry.
   * Searches epoch by epoch, the newest first.
   *
   * @param first sequence of the first entry
   * @param newest sequence of the newest entry
   * @param headerAt reads the header of the frame that contains a sequence
   * @return the sequence of that entry, {@code first - 1} if all entries are younger
   */
  public static long lastOlderThan(
      long millis, long first, long newest, LongFunction<FrameHeader> headerAt, Gaps gaps) {
    long remaining = millis;
    long last = newest;
    while (last >= first && remaining >= 0) {
      FrameHeader end = headerAt.apply(last);
      long firstYounger =
          firstSince(end.timestamp() - remaining, end.epoch(), first, last, headerAt);
      if (firstYounger == first || headerAt.apply(firstYounger - 1).epoch() == end.epoch()) {
        return firstYounger - 1;
      }
      remaining -= end.timestamp() - headerAt.apply(firstYounger).timestamp();
      last = firstYounger - 1;
      FrameHeader before = headerAt.apply(last);
      remaining -= gaps.millisAfter(before.epoch(), before.timestamp(), end.epoch());
    }
    return Math.max(last, first - 1);
  }

  /** Returns the milliseconds between two entries. Searches the beginning of each epoch. */
  public static long between(
      long first, long newest, LongFunction<FrameHeader> headerAt, Gaps gaps) {
    ElapsedTime backwards = new ElapsedTime(gaps);
    long sum = 0;
    for (long last = newest; last >= first; ) {
      FrameHeader end = headerAt.apply(last);
      long begin = firstSince(0, end.epoch(), first, last, headerAt);
      backwards.upTo(end.epoch(), end.timestamp());
      sum = -backwards.upTo(end.epoch(), headerAt.apply(begin).timestamp());
      last = begin - 1;
    }
    return sum;
  }

  /**
   * Binary search for the first entry of {@code epoch} whose timestamp is not below {@code
   * timestamp}. The entry at {@code last} always qualifies.
   */
  private static long firstSince(
      long timestamp, long epoch, long first, long last, LongFunction<FrameHeader> headerAt) {
    long low = first;
    long high = last;
    while (low < high) {
      long middle = (low + high) >>> 1;
      FrameHeader header = headerAt.apply(middle);
      if (header.epoch() == epoch && header.timestamp() >= timestamp) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }
}
