package io.replog.core.stream;

import java.util.Comparator;
import java.util.function.IntFunction;

/**
 * Leftist heaps of numbered floors, for {@link Heirs}. A heap is the number of its root, which has
 * the lowest floor in bytes, and among those the lowest in appends. A node takes 9 bytes, because
 * it has no copy of its floor.
 */
final class FloorHeaps {
  static final int EMPTY = -1;

  private static final Comparator<Floor> ORDER =
      Comparator.comparingLong(Floor::bytes).thenComparingLong(Floor::n);

  private final IntFunction<Floor> floors;
  private final int[] left;
  private final int[] right;

  /** The length of the path along the right children. */
  private final byte[] depths;

  FloorHeaps(int size, IntFunction<Floor> floors) {
    this.floors = floors;
    left = new int[size];
    right = new int[size];
    depths = new byte[size];
  }

  /** Returns a heap of one floor. */
  int of(int number) {
    left[number] = EMPTY;
    right[number] = EMPTY;
    depths[number] = 1;
    return number;
  }

  /** Returns the root's floor in appends; -1 for an empty heap. */
  long hiddenAppends(int heap) {
    return heap == EMPTY ? -1 : floors.apply(heap).n();
  }

  /** Removes the root until its floor in appends is below {@code n}. */
  int below(int heap, long n) {
    int root = heap;
    while (hiddenAppends(root) >= n) {
      root = merge(left[root], right[root]);
    }
    return root;
  }

  /** Uses up both heaps, in logarithmic time. */
  int merge(int one, int other) {
    if (one == EMPTY || other == EMPTY) {
      return Math.max(one, other);
    } else if (ORDER.compare(floors.apply(other), floors.apply(one)) < 0) {
      return merge(other, one);
    }
    int merged = merge(right[one], other);
    boolean isDeeper = depth(merged) > depth(left[one]);
    right[one] = isDeeper ? left[one] : merged;
    left[one] = isDeeper ? merged : left[one];
    depths[one] = (byte) (depth(right[one]) + 1);
    return one;
  }

  private int depth(int heap) {
    return heap == EMPTY ? 0 : depths[heap];
  }
}
