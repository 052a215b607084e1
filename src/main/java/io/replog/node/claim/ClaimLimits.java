package io.replog.node.claim;

/**
 * What {@link Claims} may keep in memory.
 *
 * @param queueBytes for all queues. They compete for one half. A quarter is divided among them, so
 *     that none starves, and a quarter is for the result of a scan. The {@link Backlog}s divide as
 *     many bytes again, and so do the {@link Timetable}s
 */
public record ClaimLimits(int queues, long queueBytes, int leases) {
  public static final ClaimLimits DEFAULT = new ClaimLimits(100, 16 << 20, 10_000);

  /** Returns how many groups get a place for their first stream in a queue that is full. */
  int groups() {
    return (int) (queueBytes >> 14);
  }

  /** Returns how many bytes a queue may add at once. */
  long room(long bytesOfQueue, long bytesOfAll) {
    long quarter = queueBytes / 4;
    return Math.max(quarter / queues - bytesOfQueue, Math.min(quarter, 2 * quarter - bytesOfAll));
  }
}
