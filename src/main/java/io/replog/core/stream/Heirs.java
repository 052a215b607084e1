package io.replog.core.stream;

import static java.util.Objects.requireNonNull;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Finds the streams of a snapshot that read a row's appends: the row itself, its forks, and theirs.
 * It walks a chain of forks once, and remembers the result for each source on the way. One thread
 * at a time.
 */
final class Heirs {
  /**
   * A stream that reads the appends of itself or an ancestor, from its floor up to a number.
   *
   * @param row packed, because a decoded row is far larger
   */
  record Heir(Object row, Floor floor, long upTo, boolean isTrimmedWithLog) {
    /** Returns whether it reads all appends up to its number. */
    boolean isWhole() {
      return floor.isNone() && !isTrimmedWithLog;
    }

    private boolean readsAllOf(Heir other) {
      return upTo >= other.upTo
          && floor.max(other.floor).equals(other.floor)
          && (!isTrimmedWithLog || other.isTrimmedWithLog);
    }
  }

  private final StreamTable.Snapshot table;
  private final Map<String, List<Heir>> known = new HashMap<>();

  /** A source leaves this map when it enters {@link #known}. */
  private @Nullable Map<String, List<Object>> forksBySource;

  Heirs(StreamTable.Snapshot table) {
    this.table = table;
  }

  /** Returns the heirs of a row, without those that read only what another one reads too. */
  List<Heir> of(Object packed, StreamRow row) {
    if (!dependsOnForks(row)) {
      return itself(packed, row);
    }
    // no recursion, because a chain can be longer than the stack
    List<Object> sources = new ArrayList<>(List.of(packed));
    boolean hasCycle = false;
    for (int i = 0; i < sources.size(); i++) {
      for (Object fork : forksOf(RowCodec.unpack(sources.get(i)).name())) {
        StreamRow next = RowCodec.unpack(fork);
        if (next.name().equals(row.name())) {
          hasCycle = true; // an import has lacked a source, and a later fork has taken its name
        } else if (dependsOnForks(next)) {
          sources.add(fork);
        }
      }
    }
    // the walk has cut a cycle at this row, so its results would be incomplete for other rows
    Map<String, List<Heir>> found = hasCycle ? new HashMap<>() : known;
    List<Heir> heirs = List.of();
    for (Object source : sources.reversed()) {
      StreamRow decoded = RowCodec.unpack(source);
      List<Object> forks = forksOf(decoded.name());
      heirs = fromForks(source, decoded, forks, found);
      if (!forks.isEmpty()) {
        found.put(decoded.name(), heirs);
        if (!hasCycle) {
          index().remove(decoded.name());
        }
      }
    }
    return heirs;
  }

  /** Returns the number of appends that a row has from its source. */
  static long inherited(StreamRow row) {
    StreamSettings.Fork fork = row.settings().fork();
    return fork == null ? 0 : fork.offset().n();
  }

  /** The forks of any other row read no more than that row, and for no longer. */
  private static boolean dependsOnForks(StreamRow row) {
    return row.gone() || (row.forks() > 0 && !row.floor().isNone());
  }

  private static List<Heir> itself(Object packed, StreamRow row) {
    return row.gone()
        ? List.of()
        : List.of(new Heir(packed, row.floor(), row.end().n(), row.settings().trimmedWithLog()));
  }

  private List<Heir> fromForks(
      Object packed, StreamRow row, List<Object> forks, Map<String, List<Heir>> found) {
    List<Heir> heirs = new ArrayList<>(known.getOrDefault(row.name(), itself(packed, row)));
    for (Object fork : forks) {
      StreamRow next = RowCodec.unpack(fork);
      List<Heir> ofFork =
          found.getOrDefault(next.name(), known.getOrDefault(next.name(), itself(fork, next)));
      for (Heir heir : ofFork) {
        long upTo = Math.min(heir.upTo(), Math.min(inherited(next), row.end().n()));
        add(heirs, new Heir(heir.row(), heir.floor(), upTo, heir.isTrimmedWithLog()));
      }
    }
    return List.copyOf(heirs);
  }

  private static void add(List<Heir> heirs, Heir heir) {
    if (heir.upTo() > heir.floor().n() && heirs.stream().noneMatch(old -> old.readsAllOf(heir))) {
      heirs.removeIf(heir::readsAllOf);
      heirs.add(heir);
    }
  }

  private List<Object> forksOf(String source) {
    return index().getOrDefault(source, List.of());
  }

  private Map<String, List<Object>> index() {
    if (forksBySource == null) {
      Map<String, List<Object>> forks = new HashMap<>();
      table
          .packedRows("", "")
          .filter(RowCodec::isFork)
          .forEach(
              row -> {
                String source = requireNonNull(RowCodec.unpack(row).settings().fork()).source();
                forks.computeIfAbsent(source, _ -> new ArrayList<>(1)).add(row);
              });
      forksBySource = forks;
    }
    return forksBySource;
  }
}
