package io.replog.core;

/**
 * Remembers when a growing sequence, such as a secondary's acknowledged sequence, passed recent
 * values. Acknowledgements are cumulative, so one pair of sequence and time covers all entries
 * below it. The pairs are in a ring buffer of fixed size.
 *
 * <p>Not thread-safe.
 */
public final class SequenceTimes {
  private static final int NEWEST = 4;

  private final long[] sequences;
  private final long[] times;
  private long count;
  private long startedAfter;

  /**
   * @param capacity number of pairs in the ring buffer
   */
  public SequenceTimes(int capacity) {
    sequences = new long[capacity];
    times = new long[capacity];
  }

  /**
   * Records that the sequence reached {@code sequence} at {@code time}. Ignores values that do not
   * increase.
   */
  public void passed(long sequence, long time) {
    if (sequence <= startedAfter) {
      return;
    }
    if (count > 0 && sequence <= sequences[slot(count - 1)]) {
      return;
    }
    sequences[slot(count)] = sequence;
    times[slot(count)] = time;
    count++;
  }

  /**
   * Returns the time at which the sequence reached {@code sequence}. Returns -1 if it has not
   * reached it, if the time is no longer in the buffer, or if it was reached before recording
   * started.
   */
  public long at(long sequence) {
    if (sequence <= startedAfter) {
      return -1;
    }
    long low = Math.max(0, count - sequences.length);
    long high = count;
    if (low > 0 && sequences[slot(low)] >= sequence) {
      return -1;
    }
    // each response to an append asks, and for one of the newest pairs
    if (high - NEWEST > low && sequences[slot(high - NEWEST)] < sequence) {
      low = high - NEWEST + 1;
    }
    while (low < high) {
      long middle = (low + high) >>> 1;
      if (sequences[slot(middle)] >= sequence) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low == count ? -1 : times[slot(low)];
  }

  /**
   * Clears the buffer, for example after the log was truncated. There is no time for entries up to
   * {@code sequence}.
   */
  public void beginAfter(long sequence) {
    count = 0;
    startedAfter = sequence;
  }

  /** The sequence after which recording started. */
  public long after() {
    return startedAfter;
  }

  private int slot(long index) {
    return (int) (index % sequences.length);
  }
}
