package io.replog.node.replicator;

import io.replog.core.TransferWindow;
import java.util.ArrayDeque;

/**
 * Limits how many bytes a {@link FramesSender} sends before they are acknowledged. Tracks the
 * frames that were sent to one secondary: those that it has not received yet, and those that it has
 * not stored yet. The two differ only while an injected delay holds received frames.
 */
final class InFlightWindow {
  private record Frames(long lastSequence, int bytes) {}

  private final long maxBytes;
  private final TransferWindow notReceived;
  private final ArrayDeque<Frames> notStored = new ArrayDeque<>();
  private long notStoredBytes;

  /**
   * @param maxBytes maximum bytes that are sent and not yet stored
   */
  InFlightWindow(int batchBytes, long maxBytes) {
    this.maxBytes = maxBytes;
    this.notReceived = new TransferWindow(batchBytes, maxBytes);
  }

  /**
   * Returns whether more frames may be sent.
   *
   * @param readsFromLog whether the next frames are older than the last append, because the
   *     secondary is catching up
   */
  boolean hasRoom(boolean readsFromLog) {
    return notStoredBytes < maxBytes
        && (readsFromLog ? notReceived.hasRoom() : !notReceived.hasTooManyParts());
  }

  /** Bytes that were sent and are not acknowledged as stored. */
  long bytes() {
    return notStoredBytes;
  }

  void sent(long lastSequence, int size, long nowNanos) {
    notReceived.sent(lastSequence, size, nowNanos);
    notStored.addLast(new Frames(lastSequence, size));
    notStoredBytes += size;
  }

  /**
   * @param received highest contiguous sequence that the secondary has received
   * @param stored highest contiguous sequence in the secondary's log
   */
  void acknowledged(long received, long stored, long nowNanos) {
    notReceived.acknowledged(received, nowNanos);
    while (!notStored.isEmpty() && notStored.getFirst().lastSequence() <= stored) {
      notStoredBytes -= notStored.removeFirst().bytes();
    }
  }

  void clear() {
    notReceived.clear();
    notStored.clear();
    notStoredBytes = 0;
  }
}
