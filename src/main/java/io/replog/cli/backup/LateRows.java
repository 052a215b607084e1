package io.replog.cli.backup;

import io.replog.core.Entry;
import io.replog.core.stream.StreamEntry;
import java.util.HashSet;
import java.util.Set;

/**
 * Finds the streams that have entries in the export of a trimmed log before their {@code state}. A
 * node's table ignores these entries, so reads would show only a part of their commits, and the
 * feed would pass their appends for good.
 */
final class LateRows {
  private final Set<String> described = new HashSet<>();
  private final Set<String> awaited = new HashSet<>();

  /** Takes the next entry of a stream frame. */
  void add(Entry entry) {
    switch (StreamEntry.decode(entry.sequence(), entry.payload())) {
      case null -> {} // the table ignores this entry too
      case StreamEntry.Create create -> describe(create.name());
      case StreamEntry.State state -> describe(state.name());
      case StreamEntry.Delete(String name) -> {
        described.remove(name);
        awaited.remove(name);
      }
      case StreamEntry other -> {
        if (!described.contains(other.name())) {
          awaited.add(other.name());
        }
      }
    }
  }

  /** Returns whether a stream has had entries, but neither its row nor its deletion. */
  boolean awaitsAny() {
    return !awaited.isEmpty();
  }

  private void describe(String name) {
    described.add(name);
    awaited.remove(name);
  }
}
