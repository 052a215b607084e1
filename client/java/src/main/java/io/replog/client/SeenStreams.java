package io.replog.client;

import java.util.LinkedHashSet;

/**
 * The streams that a client has last seen exist. An append whose response is lost does not create
 * such a stream again, because the deleted stream may have had the data. Thread-safe.
 */
final class SeenStreams {
  private static final int MAX_STREAMS = 10_000;

  private final LinkedHashSet<String> names = new LinkedHashSet<>();

  synchronized void add(String name) {
    names.addLast(name);
    if (names.size() > MAX_STREAMS) {
      names.removeFirst();
    }
  }

  synchronized void remove(String name) {
    names.remove(name);
  }

  synchronized boolean contains(String name) {
    return names.contains(name);
  }
}
