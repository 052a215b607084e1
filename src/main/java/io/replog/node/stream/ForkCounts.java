package io.replog.node.stream;

import static java.util.Objects.requireNonNull;

import io.replog.core.stream.NumberedRows;
import io.replog.core.stream.StreamRow;
import org.jspecify.annotations.Nullable;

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

  /** The rows of the first scan; null after it. */
  private @Nullable NumberedRows rows;

  /** By row: the forks that it counts, less those that were found. */
  private long[] surplus = {};

  ForkCounts(StreamOverlay overlay, StreamHeadroom headroom, OwnAppends own) {
    this.overlay = overlay;
    this.headroom = headroom;
    this.own = own;
  }

  /** Takes the table that this master has adopted, before the first {@link #visit}. */
  void begin(NumberedRows adopted) {
    rows = adopted;
    surplus = new long[adopted.size()];
  }

  /** Takes a row of that table. */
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
    for (int row = 0; row < surplus.length; row++) {
      if (surplus[row] > 0) {
        overlay.recount(requireNonNull(rows).get(row).name(), surplus[row]);
      }
    }
    rows = null;
    surplus = new long[0];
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
    int row = more == 0 ? -1 : requireNonNull(rows).numberOf(name);
    if (row >= 0) { // an import may lack the source
      surplus[row] += more;
    }
  }
}
