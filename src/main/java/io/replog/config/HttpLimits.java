package io.replog.config;

import java.time.Duration;

/**
 * Limits for clients of the HTTP server.
 *
 * @param connections most open connections
 * @param streams most open event streams
 * @param idleTimeout longest time without a request, until the head of the next request has arrived
 * @param requestTimeout longest time from a request's head to the end of its body
 * @param slowReaderTimeout longest time in which the client receives no byte of a pending response
 */
public record HttpLimits(
    int connections,
    int streams,
    Duration idleTimeout,
    Duration requestTimeout,
    Duration slowReaderTimeout) {
  /** The default limits. */
  public static final HttpLimits DEFAULT =
      new HttpLimits(
          2000, 1000, Duration.ofSeconds(75), Duration.ofSeconds(60), Duration.ofSeconds(30));

  /** The most files, connections to other nodes and libraries that a node has open. */
  private static final int OTHER_OPEN_FILES = 100;

  private static final int MIN_CONNECTIONS = 10;

  /**
   * Returns these limits with fewer connections if the process may not open enough files for all.
   * Otherwise clients could keep the node from opening a file of its log.
   *
   * @param openFiles most files that the process may have open, as {@code ulimit -n} shows it
   */
  public HttpLimits within(long openFiles) {
    long fitting = Math.max(MIN_CONNECTIONS, openFiles - OTHER_OPEN_FILES);
    return fitting >= connections
        ? this
        : new HttpLimits((int) fitting, streams, idleTimeout, requestTimeout, slowReaderTimeout);
  }

  /** Returns the interval of the timeout checks: a quarter of the shortest limit. */
  public Duration tick() {
    Duration least = idleTimeout.compareTo(requestTimeout) < 0 ? idleTimeout : requestTimeout;
    return (least.compareTo(slowReaderTimeout) < 0 ? least : slowReaderTimeout).dividedBy(4);
  }
}
