package io.replog.core.stream;

import static java.util.Objects.requireNonNull;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the streams of a snapshot that read a row's append: the row itself, its forks, and theirs.
 * The first question that concerns forks builds an index, in time n log n. It has 20 bytes for each
 * change of the best heir, usually once for each fork. One thread at a time.
 *
 * <p>A fork's <i>author</i> is the ancestor that has written its last inherited append. So a row's
 * append is inherited by those forks with this author that begin at or after the append, and by
 * every stream that has one of these among its authors.
 */
final class Heirs {
  private static final int MAX_CACHED = 10_000;

  /**
   * A stream that reads the appends of itself or an ancestor above its floor.
   *
   * @param row its number, because a decoded row is far larger
   */
  record Heir(int row, Floor floor, boolean isTrimmedWithLog) {
    /** Returns whether it reads all appends that it has. */
    boolean isWhole() {
      return floor.isNone() && !isTrimmedWithLog;
    }

    private boolean readsAllOf(Heir other) {
      return floor.max(other.floor).equals(other.floor)
          && (!isTrimmedWithLog || other.isTrimmedWithLog);
    }
  }

  private final NumberedRows rows;
  private final Map<Integer, Heir> cache = new HashMap<>();
  private @Nullable Index index;

  Heirs(NumberedRows rows) {
    this.rows = rows;
  }

  /** Returns the number of appends that a row has from its source. */
  static long inherited(StreamRow row) {
    StreamSettings.Fork fork = row.settings().fork();
    return fork == null ? 0 : fork.offset().n();
  }

  /** The forks of any other row read no more than that row, and for no longer. */
  static boolean dependsOnForks(StreamRow row) {
    return row.gone() || (row.forks() > 0 && !row.floor().isNone());
  }

  /** Returns a row as the reader of its own appends, or nothing if it is gone. */
  static List<Heir> itself(int number, StreamRow row) {
    return row.gone() ? List.of() : List.of(heirOf(number, row));
  }

  /**
   * Adds the forks that have inherited a row's own append {@code n}. It leaves out each stream that
   * reads this append only if another one does too.
   */
  List<Heir> withForks(List<Heir> itself, int row, long n) {
    if (index == null) {
      index = new Sweep().run();
    }
    List<Heir> heirs = new ArrayList<>(itself);
    addAll(heirs, index.heirsOf(row, n), n);
    return heirs;
  }

  /** Adds those rows whose floor is below append {@code n}. */
  private void addAll(List<Heir> heirs, int[] numbers, long n) {
    for (int number : numbers) {
      Heir heir = cached(number);
      if (heir.floor().n() < n && heirs.stream().noneMatch(old -> old.readsAllOf(heir))) {
        heirs.removeIf(heir::readsAllOf);
        heirs.add(heir);
      }
    }
  }

  private Heir cached(int number) {
    if (cache.size() == MAX_CACHED) {
      cache.clear();
    }
    return cache.computeIfAbsent(number, _ -> heirOf(number, rows.get(number)));
  }

  private static Heir heirOf(int number, StreamRow row) {
    return new Heir(number, row.floor(), row.settings().trimmedWithLog());
  }

  /**
   * The best heir of each append. Among the heirs whose floor in appends is below that append, the
   * best has the lowest floor in bytes. Each author has two <i>lists</i> of such heirs: one of
   * those that are trimmed with the log, and one of the others. An item of a list holds for the
   * appends from its {@link #upTo} down to that of the next item.
   */
  private static final class Index {
    /** The {@link #pair} of list and item; in ascending order once the index is complete. */
    private long[] byList;

    /** By item; it descends within each list. */
    private long[] upTo;

    /** By item: a row, or -1. */
    private int[] heirs;

    private int size;

    Index(int capacity) {
      byList = new long[capacity];
      upTo = new long[capacity];
      heirs = new int[capacity];
    }

    void add(int list, long n, int heir) {
      if (size > 0 && byList[size - 1] >> 32 == list && upTo[size - 1] == n) {
        size--;
      } else if (size == heirs.length) {
        int capacity = size + size / 8 + 1;
        byList = Arrays.copyOf(byList, capacity);
        upTo = Arrays.copyOf(upTo, capacity);
        heirs = Arrays.copyOf(heirs, capacity);
      }
      byList[size] = pair(list, size);
      upTo[size] = n;
      heirs[size++] = heir;
    }

    Index complete() {
      Arrays.sort(byList, 0, size);
      return this;
    }

    int[] heirsOf(int author, long n) {
      return IntStream.of(bestOf(2 * author, n), bestOf(2 * author + 1, n))
          .filter(row -> row >= 0)
          .toArray();
    }

    private int bestOf(int list, long n) {
      int end =
          countWhile(
              size,
              i -> byList[i] >> 32 == list ? upTo[(int) byList[i]] >= n : byList[i] >> 32 < list);
      return end > 0 && byList[end - 1] >> 32 == list ? heirs[(int) byList[end - 1]] : -1;
    }
  }

  /**
   * Visits the forks from the highest offset down, and keeps a heap of heirs for each list. An heir
   * whose floor hides an append also hides all earlier ones, so it leaves the heaps only once. A
   * fork's <i>rank</i> is its position in the order of the offsets.
   */
  private final class Sweep {
    private final int[] forks = forksByOffset();
    private final FloorHeaps heaps =
        new FloorHeaps(forks.length, rank -> cached(forks[rank]).floor());
    private final int[] heapOfList = new int[2 * rows.size()];
    private final Index items = new Index(forks.length);

    Index run() {
      Arrays.fill(heapOfList, FloorHeaps.EMPTY);
      int[] skips = IntStream.range(0, rows.size()).toArray();
      for (int rank = forks.length - 1; rank >= 0; rank--) {
        int fork = forks[rank];
        StreamRow row = rows.get(fork);
        int source = rows.numberOf(requireNonNull(row.settings().fork()).source());
        // An import may lack the source, and a later fork may have taken its name. A fork is then
        // its own author, which hides nothing, because it is only asked for later appends.
        int author = source < 0 ? fork : skip(skips, source);
        skips[fork] = author;
        for (int kind = 0; kind < 2 && author != fork && inherited(row) > 0; kind++) {
          int heirs = descend(2 * fork + kind, inherited(row));
          heapOfList[2 * fork + kind] = FloorHeaps.EMPTY;
          if (!row.gone() && row.settings().trimmedWithLog() == (kind == 1)) {
            heirs = heaps.merge(heirs, heaps.of(rank));
          }
          int list = 2 * author + kind;
          heirs = heaps.merge(descend(list, inherited(row)), heirs);
          set(list, inherited(row), heaps.below(heirs, inherited(row)));
        }
      }
      for (int list = 0; list < heapOfList.length; list++) {
        var _ = descend(list, 1);
      }
      return items.complete();
    }

    /** Continues a list down to append {@code n}, and returns its heap. */
    private int descend(int list, long n) {
      for (long hidden; (hidden = heaps.hiddenAppends(heapOfList[list])) >= n; ) {
        set(list, hidden, heaps.below(heapOfList[list], hidden));
      }
      return heapOfList[list];
    }

    private void set(int list, long upTo, int heap) {
      if (heap != heapOfList[list]) {
        heapOfList[list] = heap;
        items.add(list, upTo, heap == FloorHeaps.EMPTY ? -1 : forks[heap]);
      }
    }

    private int[] forksByOffset() {
      int[] numbers = rows.forks().toArray();
      long[] keys = Arrays.stream(numbers).mapToLong(fork -> inherited(rows.get(fork))).toArray();
      long[] offsets = keys.clone();
      Arrays.sort(offsets);
      Arrays.setAll(
          keys, i -> pair(countWhile(offsets.length, j -> offsets[j] < keys[i]), numbers[i]));
      Arrays.sort(keys);
      return Arrays.stream(keys).mapToInt(pair -> (int) pair).toArray();
    }
  }

  /**
   * Passes over the forks of higher ranks, which have inherited the append themselves. This is the
   * search of a union-find structure, with path halving.
   */
  private static int skip(int[] skips, int from) {
    int at = from;
    while (skips[at] != at) {
      skips[at] = skips[skips[at]];
      at = skips[at];
    }
    return at;
  }

  /** Returns a number that sorts by the first value, and then by the second. */
  private static long pair(int first, int second) {
    return (long) first << 32 | second;
  }

  /** Returns the first index that fails a test, which no later index passes. */
  private static int countWhile(int size, IntPredicate test) {
    int low = 0;
    int high = size;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (test.test(middle)) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }
}
