package io.replog.core.stream;

import java.util.ArrayList;
import java.util.List;

/**
 * The end of a stream's data, and the way into its {@link Links}.
 *
 * @param end the offset after the last append
 * @param bytes total length of all appends
 * @param frontier the sequences of the last append and of the numbers that remain as its lowest set
 *     bits are cleared: for 13 appends, those of 13, 12 and 8
 * @param first the sequence of the oldest entry that a read from the beginning needs; 0 without
 *     appends. Like those of the frontier, it is below 1 if an import lacked that entry
 */
public record Tail(Offset end, long bytes, List<Long> frontier, long first) {

  public Tail {
    if (frontier.size() != Long.bitCount(end.n())) {
      throw new IllegalArgumentException(end.n() + " appends have no frontier " + frontier);
    }
  }

  static Tail empty(int sum) {
    return new Tail(new Offset(0, sum), 0, List.of(), 0);
  }

  /**
   * Returns the sequences that the next append links to. Append {@code n} links to {@code n-1},
   * {@code n-2}, {@code n-4} and so on, for each power of two that divides {@code n}. These are the
   * newest members of the frontier, so a write never reads the log.
   */
  List<Long> nextLinks() {
    return frontier.subList(0, linkCount(end.n() + 1));
  }

  /** Returns the number of links of append {@code n}. None leads to the number 0. */
  static int linkCount(long n) {
    return Long.numberOfTrailingZeros(n) + (Long.bitCount(n) == 1 ? 0 : 1);
  }

  /** Returns the tail after the next append, which has the given sequence. */
  Tail after(StreamEntry.Append append, long sequence) {
    List<Long> next = new ArrayList<>(frontier.size() + 1);
    next.add(sequence);
    next.addAll(frontier.subList(Long.numberOfTrailingZeros(end.n() + 1), frontier.size()));
    return new Tail(
        append.end(), append.bytes(), next, end.n() == 0 ? sequence - append.parts() : first);
  }
}
