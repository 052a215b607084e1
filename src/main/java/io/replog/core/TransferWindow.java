package io.replog.core;

import java.util.ArrayDeque;

/**
 * Decides how many bytes of a copy may be under way: of the log to a secondary, a standby or a
 * candidate, or of a kept file. The window holds what the link carries in about two of its shortest
 * round trips. Less would leave a long link idle, and more would put seconds of data before the
 * heartbeats of a slow one.
 *
 * <p>Not thread-safe.
 */
public final class TransferWindow {
  /** A node reads no more for one peer in one turn of its thread. */
  public static final int MAX_BATCHES_PER_TURN = 4;

  /**
   * A copy waits while so many batches have yet to leave the process. That bounds the memory for a
   * peer that has stopped reading.
   */
  public static final int MAX_QUEUED_BATCHES = 8;

  /** Keeps many small messages below the number at which a link ends. */
  private static final int MAX_PARTS = 8192;

  /** An acknowledgement may always be this late, because it can wait for an fsync or a thread. */
  private static final long JITTER_NANOS = 10_000_000;

  private static final long MAX_QUEUE_NANOS = 250_000_000;

  private record Part(long end, int bytes, long bytesAhead, long sentNanos) {}

  private final long minBytes;
  private final long maxBytes;
  private final ArrayDeque<Part> parts = new ArrayDeque<>();
  private long sizeBytes;
  private long bytes;
  private long shortestNanos = Long.MAX_VALUE;

  /** The window begins at two batches, and never has less. */
  public TransferWindow(int batchBytes, long maxBytes) {
    this.minBytes = 2L * batchBytes;
    this.maxBytes = Math.max(minBytes, maxBytes);
    this.sizeBytes = minBytes;
  }

  public boolean hasRoom() {
    return bytes < sizeBytes && !hasTooManyParts();
  }

  public boolean hasTooManyParts() {
    return parts.size() >= MAX_PARTS;
  }

  public boolean isEmpty() {
    return parts.isEmpty();
  }

  /** Returns whether the oldest part that is under way has this end. */
  public boolean awaits(long end) {
    return !parts.isEmpty() && parts.getFirst().end() == end;
  }

  /** Returns for how long the oldest part has been under way, or 0 without one. */
  public long waitedNanos(long nowNanos) {
    return parts.isEmpty() ? 0 : nowNanos - parts.getFirst().sentNanos();
  }

  /**
   * Records a part.
   *
   * @param end its position, above those of the parts that are under way
   */
  public void sent(long end, int size, long nowNanos) {
    parts.addLast(new Part(end, size, bytes, nowNanos));
    bytes += size;
  }

  /** All parts up to this end have arrived. */
  public void acknowledged(long end, long nowNanos) {
    while (!parts.isEmpty() && parts.getFirst().end() <= end) {
      Part part = parts.removeFirst();
      bytes -= part.bytes();
      resize(part, Math.max(1, nowNanos - part.sentNanos()));
    }
  }

  /** Begins afresh, because the parts are lost or no longer wanted. */
  public void clear() {
    parts.clear();
    bytes = 0;
    sizeBytes = minBytes;
    shortestNanos = Long.MAX_VALUE;
  }

  private void resize(Part part, long tookNanos) {
    shortestNanos = Math.min(shortestNanos, tookNanos);
    long allowedNanos = shortestNanos + Math.min(shortestNanos, MAX_QUEUE_NANOS) + JITTER_NANOS;
    long fitting =
        (long) ((part.bytesAhead() + part.bytes()) * ((double) allowedNanos / tookNanos));
    if (tookNanos <= allowedNanos) {
      sizeBytes = Math.clamp(fitting, sizeBytes, Math.min(maxBytes, sizeBytes + part.bytes()));
    } else if (sizeBytes == minBytes && part.bytesAhead() < minBytes) {
      shortestNanos = tookNanos; // not the window has caused this delay, so the route has changed
    } else {
      sizeBytes = Math.clamp(fitting, Math.max(minBytes, sizeBytes - part.bytes() / 2), sizeBytes);
    }
  }
}
