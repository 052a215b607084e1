package io.replog.core.stream;

import static java.util.Objects.requireNonNull;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the streams of a snapshot that read a row's append: the row itself, its forks, and theirs.
 * The first question that concerns forks builds an index, in time n log n and with 20 bytes for
 * each fork. One thread at a time.
 *
 * <p>A fork's <i>author</i> is the ancestor that has written its last inherited append. So a row's
 * append is inherited by those forks with this author that begin at or after the append, and by
 * every stream that has one of these among its authors.
 */
final class Heirs {
  private static final int MAX_CACHED = 10_000;
  private static final int[] NONE = {};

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
   * reads only what another one reads too.
   */
  List<Heir> withForks(List<Heir> itself, int row, long n) {
    if (index == null) {
      index = new Index();
    }
    List<Heir> heirs = new ArrayList<>(itself);
    addAll(heirs, index.heirsOf(row, n), n);
    return heirs;
  }

  /** Adds those rows whose floor is below append {@code n}. */
  private void addAll(List<Heir> heirs, int[] numbers, long n) {
    for (int number : numbers) {
      if (cache.size() == MAX_CACHED) {
        cache.clear();
      }
      Heir heir = cache.computeIfAbsent(number, _ -> heirOf(number, rows.get(number)));
      if (heir.floor().n() < n && heirs.stream().noneMatch(old -> old.readsAllOf(heir))) {
        heirs.removeIf(heir::readsAllOf);
        heirs.add(heir);
      }
    }
  }

  private static Heir heirOf(int number, StreamRow row) {
    return new Heir(number, row.floor(), row.settings().trimmedWithLog());
  }

  /** The forks by author and offset. A fork's <i>rank</i> is its position in {@link #offsets}. */
  private final class Index {
    /** The number of appends that each fork has inherited, in ascending order. */
    private final long[] offsets;

    /** The {@link #pair} of author and rank for each fork, in ascending order. */
    private final long[] byAuthor;

    /**
     * By rank: the heirs of the fork's last inherited append, among the forks of that and higher
     * ranks. A value from 0 on is the only such row, and any other is the complement of a position
     * in {@link #groups}. A group arises only if no heir is the best in appends, bytes and
     * retention.
     */
    private final int[] heirs;

    private final List<int[]> groups = new ArrayList<>(List.of(NONE));

    Index() {
      int count = (int) rows.forks().count();
      offsets = new long[count];
      byAuthor = new long[count];
      heirs = new int[count];
      int[] forks = sortForks();
      int[] skips = IntStream.range(0, rows.size()).toArray();
      int[] ofAuthor = new int[rows.size()];
      Arrays.fill(ofAuthor, ~0);
      for (int rank = count - 1; rank >= 0; rank--) {
        int fork = forks[rank];
        StreamRow row = rows.get(fork);
        int source = rows.numberOf(requireNonNull(row.settings().fork()).source());
        // An import may lack the source, and a later fork may have taken its name. A fork is then
        // its own author, which hides nothing, because it is only asked for later appends.
        int author = source < 0 ? fork : skip(skips, source);
        skips[fork] = author;
        List<Heir> best = new ArrayList<>();
        addAll(best, unpack(ofAuthor[author]), offsets[rank]);
        addAll(best, row.gone() ? NONE : new int[] {fork}, offsets[rank]);
        addAll(best, unpack(ofAuthor[fork]), offsets[rank]);
        ofAuthor[author] = pack(best, ofAuthor[author], ofAuthor[fork]);
        heirs[rank] = ofAuthor[author];
        byAuthor[rank] = pair(author, rank);
      }
      Arrays.sort(byAuthor);
    }

    int[] heirsOf(int author, long n) {
      int at = countBelow(byAuthor, pair(author, countBelow(offsets, n)));
      boolean isInherited = at < byAuthor.length && byAuthor[at] >> 32 == author;
      return isInherited ? unpack(heirs[(int) byAuthor[at]]) : NONE;
    }

    /** Fills {@link #offsets}, and returns the forks by rank. It borrows the other two arrays. */
    private int[] sortForks() {
      var forks = rows.forks().iterator();
      Arrays.setAll(heirs, _ -> forks.nextInt());
      Arrays.setAll(byAuthor, i -> inherited(rows.get(heirs[i])));
      Arrays.setAll(offsets, i -> byAuthor[i]);
      Arrays.sort(offsets);
      Arrays.setAll(byAuthor, i -> pair(countBelow(offsets, byAuthor[i]), heirs[i]));
      Arrays.sort(byAuthor);
      return Arrays.stream(byAuthor).mapToInt(pair -> (int) pair).toArray();
    }

    /** Uses an earlier value again if it has the same rows. */
    private int pack(List<Heir> best, int... earlier) {
      int[] numbers = best.stream().mapToInt(Heir::row).sorted().toArray();
      if (numbers.length < 2) {
        return numbers.length == 0 ? ~0 : numbers[0];
      }
      for (int packed : earlier) {
        if (Arrays.equals(unpack(packed), numbers)) {
          return packed;
        }
      }
      groups.add(numbers);
      return ~(groups.size() - 1);
    }

    private int[] unpack(int packed) {
      return packed >= 0 ? new int[] {packed} : groups.get(~packed);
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

  private static int countBelow(long[] sorted, long value) {
    int low = 0;
    int high = sorted.length;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (sorted[middle] < value) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }
}
