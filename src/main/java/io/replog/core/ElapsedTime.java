package io.replog.core;

import java.util.function.LongFunction;

/**
 * Measures the time between entries of a log. Deduplication and retention use it to compute the age
 * of an entry.
 *
 * <p>Within an epoch, the elapsed time is the difference of the timestamps, because one master took
 * them from one {@link SlewedClock}. Between the last entry of an epoch and the first entry of the
 * next one, no time counts: the wall clocks of two masters may differ by any amount. So an entry
 * may be older than its computed age, but never younger, and every node computes the same age from
 * the same log.
 *
 * <p>Not thread-safe.
 */
public final class ElapsedTime {
  private long epoch;
  private long timestamp;
  private long millis;

  /**
   * Adds the newest entry and returns the milliseconds from the first entry that was added to this
   * one.
   */
  public long upTo(long entryEpoch, long entryTimestamp) {
    if (entryEpoch == epoch) {
      millis += entryTimestamp - timestamp;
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
      long millis, long first, long newest, LongFunction<FrameHeader> headerAt) {
    long remaining = millis;
    long last = newest;
    while (last >= first) {
      FrameHeader end = headerAt.apply(last);
      long firstYounger =
          firstSince(end.timestamp() - remaining, end.epoch(), first, last, headerAt);
      if (firstYounger == first || headerAt.apply(firstYounger - 1).epoch() == end.epoch()) {
        return firstYounger - 1;
      }
      remaining -= end.timestamp() - headerAt.apply(firstYounger).timestamp();
      last = firstYounger - 1;
    }
    return first - 1;
  }

  /** Returns the milliseconds between two entries. Searches the beginning of each epoch. */
  public static long between(long first, long newest, LongFunction<FrameHeader> headerAt) {
    long sum = 0;
    for (long last = newest; last >= first; ) {
      FrameHeader end = headerAt.apply(last);
      long begin = firstSince(0, end.epoch(), first, last, headerAt);
      sum += end.timestamp() - headerAt.apply(begin).timestamp();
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
