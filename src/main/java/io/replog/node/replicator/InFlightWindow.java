package io.replog.node.replicator;

import java.util.ArrayDeque;

/**
 * Limits how many bytes a {@link FramesSender} sends before they are acknowledged. Tracks the
 * frames that were sent to one secondary: those that it has not received yet, and those that it has
 * not stored yet. The two differ only while an injected delay holds received frames.
 */
final class InFlightWindow {
  /**
   * Maximum bytes in transit to a secondary that is catching up. A secondary writes and fsyncs
   * everything that arrives together as one unit, and other processes on its disk and processor
   * wait for that long. Frames that arrived and wait for an injected delay do not count.
   */
  private static final int MAX_CATCH_UP_BYTES = 512 * 1024;

  /** Keeps many small messages below the number at which a link ends. */
  private static final int MAX_MESSAGES_IN_TRANSIT = 8192;

  private record Frames(long lastSequence, int bytes) {}

  /**
   * Frames in the order of their sequences. An acknowledgement removes all frames up to its
   * sequence.
   */
  private static final class Window {
    private final ArrayDeque<Frames> sent = new ArrayDeque<>();
    private long bytes;

    void add(Frames frames) {
      sent.addLast(frames);
      bytes += frames.bytes();
    }

    void acknowledged(long sequence) {
      while (!sent.isEmpty() && sent.getFirst().lastSequence() <= sequence) {
        bytes -= sent.removeFirst().bytes();
      }
    }

    void clear() {
      sent.clear();
      bytes = 0;
    }
  }

  private final Window notReceived = new Window();
  private final Window notStored = new Window();

  /**
   * Returns whether more frames may be sent.
   *
   * @param maxBytes maximum bytes that are sent and not yet stored
   * @param readsFromLog whether the next frames are older than the last append, because the
   *     secondary is catching up
   */
  boolean hasRoom(long maxBytes, boolean readsFromLog) {
    return notStored.bytes < maxBytes
        && notReceived.sent.size() < MAX_MESSAGES_IN_TRANSIT
        && !(readsFromLog && notReceived.bytes >= MAX_CATCH_UP_BYTES);
  }

  /** Bytes that were sent and are not acknowledged as stored. */
  long bytes() {
    return notStored.bytes;
  }

  void sent(long lastSequence, int size) {
    Frames frames = new Frames(lastSequence, size);
    notReceived.add(frames);
    notStored.add(frames);
  }

  /**
   * @param received highest contiguous sequence that the secondary has received
   * @param stored highest contiguous sequence in the secondary's log
   */
  void acknowledged(long received, long stored) {
    notReceived.acknowledged(received);
    notStored.acknowledged(stored);
  }

  void clear() {
    notReceived.clear();
    notStored.clear();
  }
}
