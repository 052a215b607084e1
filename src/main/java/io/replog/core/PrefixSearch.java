package io.replog.core;

/**
 * Search for the last entry that two logs have in common. It works because equal hashes at a
 * sequence mean that the logs are equal up to there. Logs mostly differ only at their ends, and
 * each comparison costs a round trip. So a search {@link #fromEnd} halves only what its first two
 * probes leave. Immutable.
 *
 * @param low a sequence at which the logs are known to be equal. If there is none, because one of
 *     the logs was trimmed, this is one below the lowest sequence at which the hashes can be
 *     compared. A search that ends there has found that the logs have no entry in common
 * @param high the highest sequence at which they can be equal
 * @param end the first probe, if it is in the range
 * @param committed the second probe, if it is in the range
 */
public record PrefixSearch(long low, long high, long end, long committed) {

  public PrefixSearch {
    if (high < low) {
      throw new IllegalArgumentException("invalid range: " + low + " to " + high);
    }
  }

  /** Begins a binary search, for a difference that may be anywhere. */
  public PrefixSearch(long low, long high) {
    this(low, high, low, low);
  }

  /** Begins at the last entry that both logs may have, which may be below {@code low}. */
  public static PrefixSearch fromEnd(long low, long end, long committed) {
    return new PrefixSearch(low, Math.max(low, end), end, committed);
  }

  /** Returns whether the search is complete. {@link #low} is then the last common sequence. */
  public boolean done() {
    return low == high;
  }

  /** The next sequence at which to compare the hashes. Valid only while not {@link #done}. */
  public long probe() {
    if (isOpen(end)) {
      return end;
    }
    return isOpen(committed) ? committed : low + (high - low + 1) / 2;
  }

  /**
   * Returns the next step of the search.
   *
   * @param sequence where the hashes were compared: {@link #probe}, or any other sequence above
   *     {@code low} and up to {@code high}
   * @param equal whether the hashes are equal there
   */
  public PrefixSearch after(long sequence, boolean equal) {
    return equal
        ? new PrefixSearch(sequence, high, end, committed)
        : new PrefixSearch(low, sequence - 1, end, committed);
  }

  /** Returns whether a comparison at this sequence would narrow the search. */
  public boolean isOpen(long sequence) {
    return low < sequence && sequence <= high;
  }
}
