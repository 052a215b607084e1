package io.replog.node.stream;

import io.replog.core.stream.StreamRow;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Corrects the rows that count too many forks, as deletions on a tight disk leave them. Such a
 * count would keep a deleted source for ever. On the node's thread only.
 */
final class ForkCounts {
  /** Each may write a whole row. */
  private static final int MAX_RECOUNTS_PER_TICK = 16;

  private final StreamOverlay overlay;
  private final StreamHeadroom headroom;
  private final OwnAppends own;

  /** During the first scan: the forks that each source counts, less those that were found. */
  private Map<String, Long> surplus = new LinkedHashMap<>();

  ForkCounts(StreamOverlay overlay, StreamHeadroom headroom, OwnAppends own) {
    this.overlay = overlay;
    this.headroom = headroom;
    this.own = own;
  }

  /** Takes a row of the table that this master has adopted. */
  void visit(StreamRow row) {
    count(row.name(), row.forks());
    if (row.settings().fork() != null) {
      count(row.settings().fork().source(), -1);
    }
    if (row.isUnused()) {
      overlay.recount(row.name(), 0);
    }
  }

  /** Gives the overlay the true counts, after the last {@link #visit}. */
  void start() {
    surplus.values().removeIf(count -> count < 0); // an import may lack the source
    surplus.forEach(overlay::recount);
    surplus = Map.of();
  }

  /** Called at every heartbeat after the start. */
  void tick() {
    for (String name : overlay.miscounted(headroom::isTight, MAX_RECOUNTS_PER_TICK)) {
      StreamRow row = overlay.row(name);
      if (row != null && own.mayDelete() && (row.forks() == 0 || !headroom.isTight())) {
        own.append(own.rulesAt(0).correct(row), _ -> {});
      }
    }
  }

  private void count(String name, long more) {
    if (more != 0 && surplus.merge(name, more, Long::sum) == 0) {
      surplus.remove(name);
    }
  }
}
