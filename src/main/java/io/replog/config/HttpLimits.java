package io.replog.config;

import com.sun.management.UnixOperatingSystemMXBean;
import io.replog.config.Setting.Doc;
import java.lang.management.ManagementFactory;
import java.time.Duration;

/**
 * Limits for clients of the HTTP server.
 *
 * @param connections most open connections
 * @param streams most open event streams
 */
public record HttpLimits(
    int connections,
    int streams,
    @Setting(name = "limits.idle", byDefault = "75s", min = "50ms", max = "1h")
        @Doc(
            "The node closes a connection on which no complete request head arrives for this"
                + " long. Choose a value above the time for which clients keep unused"
                + " connections.")
        Duration idleTimeout,
    @Setting(name = "limits.request-time", byDefault = "60s", min = "50ms", max = "1h")
        @Doc(
            "The time limit for receiving a request body. The node answers 408 after it. The"
                + " limit does not apply to the streams between nodes.")
        Duration requestTimeout,
    @Setting(name = "limits.slow-reader", byDefault = "30s", min = "50ms", max = "1h")
        @Doc(
            "The node closes the connection of a client that reads nothing of its response for"
                + " this long. A client can resume an event stream with `Last-Event-ID`.")
        Duration slowReaderTimeout,
    @Setting(name = "http.max-connection-age", byDefault = "0", min = "0", max = "24h")
        @Doc(
            "After a random half to all of this time, the node answers a client with `Connection:"
                + " close`, so that a load balancer can [spread busy"
                + " connections](../operate/proxies.md#a-balancer-of-connections) over new nodes."
                + " The node cuts no response. `0`: no limit.")
        Duration maxConnectionAge) {
  /** The default limits of a node with a small heap. */
  public static final HttpLimits DEFAULT = Settings.defaults(HttpLimits.class, 2000, 1000);

  /** The most files, connections to other nodes and libraries that a node has open. */
  private static final int OTHER_OPEN_FILES = 100;

  private static final int MIN_CONNECTIONS = 10;

  /** Connections that event streams leave to appends, probes and nodes. */
  private static final int OTHER_CONNECTIONS = 1000;

  private static final int MAX_DEFAULT_STREAMS = 100_000;

  /** Memory beside the heap that does not count for streams. */
  private static final long RESERVED_OTHER_BYTES = 256 << 20;

  // What a stream whose client has stopped reading takes beside the heap, also in the kernel.
  private static final int OTHER_BYTES_PER_STREAM = 64 << 10;
  private static final int OTHER_BYTES_PER_TLS_STREAM = 128 << 10;

  /** Creates limits under which a connection may have any age. */
  public HttpLimits(
      int connections,
      int streams,
      Duration idleTimeout,
      Duration requestTimeout,
      Duration slowReaderTimeout) {
    this(connections, streams, idleTimeout, requestTimeout, slowReaderTimeout, Duration.ZERO);
  }

  /** Returns the default of {@link #connections} for the memory and file limit of this process. */
  static int defaultConnections(boolean hasTls) {
    long heapBytes = HeapShares.OF_PROCESS.heapBytes();
    return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
        ? defaultConnections(
            heapBytes, unix.getTotalMemorySize(), unix.getMaxFileDescriptorCount(), hasTls)
        : defaultConnections(heapBytes, Long.MAX_VALUE, Long.MAX_VALUE, hasTls);
  }

  /**
   * @param totalBytes memory of the machine or of the container
   */
  static int defaultConnections(long heapBytes, long totalBytes, long openFiles, boolean hasTls) {
    long inHeap = new HeapShares(heapBytes).followers(hasTls);
    long besideHeap =
        (totalBytes - heapBytes - RESERVED_OTHER_BYTES)
            / (hasTls ? OTHER_BYTES_PER_TLS_STREAM : OTHER_BYTES_PER_STREAM);
    long streams = Math.min(Math.min(inHeap, besideHeap) / 1000 * 1000, MAX_DEFAULT_STREAMS);
    return (int)
        Math.max(
            DEFAULT.connections,
            Math.min(streams + OTHER_CONNECTIONS, openFiles - OTHER_OPEN_FILES));
  }

  /** Returns the default of {@link #streams}. */
  static int defaultStreams(int connections) {
    return Math.max(DEFAULT.streams, connections - OTHER_CONNECTIONS);
  }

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
        : new HttpLimits(
            (int) fitting,
            Math.min(streams, defaultStreams((int) fitting)),
            idleTimeout,
            requestTimeout,
            slowReaderTimeout,
            maxConnectionAge);
  }

  /** Returns the interval of the timeout checks: a quarter of the shortest limit. */
  public Duration tick() {
    Duration least = idleTimeout.compareTo(requestTimeout) < 0 ? idleTimeout : requestTimeout;
    return (least.compareTo(slowReaderTimeout) < 0 ? least : slowReaderTimeout).dividedBy(4);
  }
}
