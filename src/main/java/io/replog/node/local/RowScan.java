package io.replog.node.local;

import io.replog.core.stream.StreamRow;
import java.time.Duration;
import java.util.Iterator;
import java.util.function.Consumer;

/** Visits the rows of a snapshot on the node's thread, a few milliseconds' worth in each turn. */
record RowScan(
    Iterator<StreamRow> rows, NodeLoop loop, Consumer<StreamRow> visitor, Runnable onDone) {
  private static final int ROWS_AND_PRODUCERS_PER_TURN = 4096;

  void run() {
    int left = ROWS_AND_PRODUCERS_PER_TURN;
    while (left > 0 && rows.hasNext()) {
      StreamRow row = rows.next();
      visitor.accept(row);
      left -= 1 + row.producers().size();
    }
    if (rows.hasNext()) {
      loop.schedule(Duration.ZERO, this::run);
    } else {
      onDone.run();
    }
  }
}
