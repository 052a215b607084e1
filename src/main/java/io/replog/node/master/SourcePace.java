package io.replog.node.master;

/**
 * Tells a slow source of the log from a far one, for a standby or a candidate. A source is slow if
 * it has sent less than a batch for each of the last eight heartbeats, and is not speeding up as
 * TCP does at the beginning of a long link.
 */
final class SourcePace {
  private static final int HEARTBEATS_PER_PERIOD = 4;

  private final long leastBytes;
  private long heartbeats;
  private long bytes;
  private long earlierBytes;

  SourcePace(int batchBytes) {
    this.leastBytes = 2L * HEARTBEATS_PER_PERIOD * batchBytes;
  }

  void onReceived(int count) {
    bytes += count;
  }

  /** Counts a heartbeat, and returns whether it ends a period in which the source was slow. */
  boolean isSlowAtHeartbeat() {
    if (++heartbeats % HEARTBEATS_PER_PERIOD != 0) {
      return false;
    }
    boolean isSlow =
        heartbeats > HEARTBEATS_PER_PERIOD
            && earlierBytes + bytes < leastBytes
            && bytes <= earlierBytes + earlierBytes / 2;
    earlierBytes = bytes;
    bytes = 0;
    return isSlow;
  }

  /** The source has changed, or has had nothing more to send. */
  void restart() {
    heartbeats = 0;
    bytes = 0;
  }
}
