package io.replog.node.compaction;

import static java.util.Objects.requireNonNull;

import io.replog.core.stream.NumberedRows;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamSettings;
import java.util.Arrays;
import java.util.BitSet;

/**
 * The source and the offset of each fork, for {@link DroppedAppends}. It is a part of the audit, so
 * the code that chooses the entries of a step must not use it.
 */
final class ForkTree {
  /** Gets the number of a row, and that of its source or -1. */
  @FunctionalInterface
  interface Visitor {
    void visit(int row, int source);
  }

  private final NumberedRows rows;
  private final int[] sources;

  /** The number of appends that each fork has inherited, in ascending order. */
  private final long[] offsets;

  /** All rows, each after its source. */
  private final int[] order;

  ForkTree(NumberedRows rows) {
    this.rows = rows;
    this.sources = new int[rows.size()];
    this.offsets = new long[(int) rows.forks().count()];
    this.order = new int[rows.size()];
    Arrays.fill(sources, -1);
    var forks = rows.forks().iterator();
    for (int i = 0; i < offsets.length; i++) {
      int number = forks.nextInt();
      StreamSettings.Fork fork = requireNonNull(rows.get(number).settings().fork());
      sources[number] = rows.numberOf(fork.source());
      offsets[i] = fork.offset().n();
    }
    Arrays.sort(offsets);
    cutCycles();
    putSourcesFirst();
  }

  /** Returns the number of appends that a row has from its source. */
  static long inherited(StreamRow row) {
    StreamSettings.Fork fork = row.settings().fork();
    return fork == null ? 0 : fork.offset().n();
  }

  /** Returns the highest number below {@code n} at which any fork begins, or 0. */
  long offsetBelow(long n) {
    int found = Arrays.binarySearch(offsets, n - 1);
    int at = found < 0 ? -found - 2 : found;
    return at < 0 ? 0 : offsets[at];
  }

  void forEachAfterItsSource(Visitor visitor) {
    for (int row : order) {
      visitor.visit(row, sources[row]);
    }
  }

  /** An import can lack a source, whose name a fork of its own fork then takes. */
  private void cutCycles() {
    int[] reachedFrom = new int[sources.length];
    Arrays.fill(reachedFrom, -1);
    for (int row = 0; row < sources.length; row++) {
      int at = row;
      for (; at >= 0 && reachedFrom[at] < 0; at = sources[at]) {
        reachedFrom[at] = row;
      }
      if (at >= 0 && reachedFrom[at] == row) {
        sources[earliestOfCycle(at)] = -1;
      }
    }
  }

  /** Returns the fork with the lowest offset, which has inherited no append from the others. */
  private int earliestOfCycle(int member) {
    int earliest = member;
    for (int at = sources[member]; at != member; at = sources[at]) {
      if (inherited(rows.get(at)) < inherited(rows.get(earliest))) {
        earliest = at;
      }
    }
    return earliest;
  }

  /** Uses no recursion, because a chain of forks can be longer than the stack. */
  private void putSourcesFirst() {
    BitSet placed = new BitSet(order.length);
    int end = 0;
    for (int row = 0; row < order.length; row++) {
      for (int at = row; at >= 0 && !placed.get(at); at = sources[at]) {
        end++;
      }
      int position = end;
      for (int at = row; at >= 0 && !placed.get(at); at = sources[at]) {
        order[--position] = at;
        placed.set(at);
      }
    }
  }
}
