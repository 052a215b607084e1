package io.replog.client;

import java.net.URI;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The order in which a client's next call tries the nodes. All its streams, producers and workers
 * share it, so that only one call has to find a node silent. Thread-safe.
 */
final class NodeOrder {
  /** A lower rank comes first. A node that no call has tried has rank 0. */
  private final Map<URI, Long> ranks = new HashMap<>();

  private long moves;

  /** The node with the lowest rank, if that is known. */
  private volatile @Nullable URI first;

  List<URI> sort(List<URI> nodes) {
    if (nodes.size() == 1) {
      return nodes;
    }
    List<URI> sorted = new ArrayList<>(nodes);
    synchronized (this) {
      sorted.sort(Comparator.comparingLong(node -> ranks.getOrDefault(node, 0L)));
    }
    return sorted;
  }

  void putFirst(URI node) {
    if (!node.equals(first)) {
      synchronized (this) {
        moves++;
        ranks.put(node, -moves);
        first = node;
      }
    }
  }

  synchronized void putLast(URI node) {
    moves++;
    ranks.put(node, moves);
    first = null;
  }
}
