package io.replog.client;

import java.net.URI;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The order in which a client's next call tries the nodes. All its streams, producers and workers
 * share it, so that only one call has to find a node silent. Thread-safe.
 */
final class NodeOrder {
  /** A lower rank comes first. A node that no call has tried has rank 0. */
  private final Map<URI, Long> ranks = new HashMap<>();

  private long moves;

  synchronized List<URI> sort(List<URI> nodes) {
    return nodes.stream()
        .sorted(Comparator.comparingLong(node -> ranks.getOrDefault(node, 0L)))
        .toList();
  }

  synchronized void putFirst(URI node) {
    moves++;
    ranks.put(node, -moves);
  }

  synchronized void putLast(URI node) {
    moves++;
    ranks.put(node, moves);
  }
}
