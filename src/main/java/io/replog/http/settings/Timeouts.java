package io.replog.http.settings;

import io.replog.node.read.ReadIndex;
import java.time.Duration;

/**
 * Timeouts of the HTTP server that cannot be configured. Tests pass shorter ones.
 *
 * @param halfClosed how long the requests of a client that has closed its output go on waiting
 * @param afterTakeover how long a deposed master may be silent in a forwarded response that it has
 *     begun
 * @param confirmation how long a read waits for the {@link ReadIndex}
 */
public record Timeouts(Duration halfClosed, Duration afterTakeover, Duration confirmation) {
  public static final Timeouts DEFAULT =
      new Timeouts(Duration.ofSeconds(5), Duration.ofSeconds(3), ReadIndex.LIMIT);
}
