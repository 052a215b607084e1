package io.replog.node.claim;

import io.replog.core.stream.StreamRow;

/** Collects from a snapshot of the table for one pool, on another thread than the node's. */
interface Scan {
  /** Gets each row that has appends after the position of the pool's reader. */
  void visit(StreamRow row, Cutoff.Work work);

  /** Returns the task that ends the scan on the node's thread. */
  Runnable result();
}
