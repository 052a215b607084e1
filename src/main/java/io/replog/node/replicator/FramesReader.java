package io.replog.node.replicator;

import io.replog.core.Hash;
import io.replog.node.local.LocalLog;
import io.replog.storage.log.LogCursor;
import io.replog.storage.log.LogRead;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Reads the next frames that a {@link FramesSender} sends to its secondary. Frames that were just
 * appended come from one array that all replicators share; older frames are read from the log.
 *
 * <p>Use on the node's thread only.
 */
final class FramesReader {
  /**
   * @param hashBefore hash of the entry before the first frame
   */
  record Next(Hash hashBefore, LogRead.Frames frames) {}

  private static final int MIN_SHARED_BYTES = 256 << 10;

  /** The long frames that still wait in a send queue, each with the hash of its last entry. */
  @SuppressWarnings("UndefinedEquals") // an entry must live as long as its very array
  private static final Map<byte[], Hash> LONG_FRAMES = new WeakHashMap<>();

  private final LocalLog localLog;
  private final int batchBytes;
  private @Nullable LogCursor cursor;
  private Hash hashBefore;

  /** Sequence of the entry after the one with {@code hashBefore}. */
  private long nextSequence;

  /**
   * @param batchBytes maximum size of the frames that are read from the log together; a longer
   *     frame is sent alone
   */
  FramesReader(LocalLog localLog, int batchBytes) {
    this.localLog = localLog;
    this.batchBytes = batchBytes;
    this.hashBefore = localLog.lastHash();
    this.nextSequence = localLog.lastSequence() + 1;
  }

  /**
   * Continues after {@code sequence}, whatever was read before.
   *
   * @return false if the next entry has been trimmed, so that nothing can be read from there
   */
  boolean beginAfter(long sequence) {
    cursor = null;
    if (localLog.isHashTrimmed(sequence)) {
      return false;
    }
    hashBefore = localLog.hashAt(sequence);
    nextSequence = sequence + 1;
    return true;
  }

  /**
   * Returns whether the frames from {@code sequence} on have to be read from the log: they are
   * older than the last append, or that append was too large to be cached.
   */
  boolean isBehind(long sequence) {
    return localLog.lastAppendIfBeginsAt(sequence) == null;
  }

  /**
   * Reads frames that begin with {@code sequence}. This need not be the entry after the previous
   * frames: an acknowledgement can show that the secondary already has more entries.
   *
   * @return null if the entry has been trimmed
   */
  @Nullable Next next(long sequence) {
    if (sequence != nextSequence && !beginAfter(sequence - 1)) {
      return null;
    }
    LogRead.Frames newest = localLog.lastAppendIfBeginsAt(sequence);
    LogRead.Frames frames = newest == null ? read(sequence) : newest;
    if (frames == null) {
      return null;
    }
    Next next = new Next(hashBefore, frames);
    hashBefore = frames.lastHash();
    nextSequence = frames.lastSequence() + 1;
    return next;
  }

  private LogRead.@Nullable Frames read(long sequence) {
    LogCursor from = cursor;
    if (from == null || from.nextSequence() != sequence) {
      from = localLog.log().cursor(sequence);
      cursor = from;
    }
    return switch (from.next(batchBytes, localLog.lastSequence())) {
      case LogRead.Frames frames ->
          frames.bytes().remaining() >= Math.max(batchBytes + 1, MIN_SHARED_BYTES)
              ? share(frames)
              : frames;
      case LogRead.Trimmed trimmed -> null;
      case LogRead.AtEnd _, LogRead.Truncated _, LogRead.TooLong _ -> throw missing(sequence);
    };
  }

  /**
   * Returns the same frame, in the array of another reader if one has it. A frame can have 12 MB,
   * so a copy for each of 20 secondaries would exhaust the default heap.
   *
   * @param frame a single frame that fills its array
   */
  @SuppressWarnings("ByteBufferBackingArray") // the frame fills the array
  static synchronized LogRead.Frames share(LogRead.Frames frame) {
    for (Map.Entry<byte[], Hash> known : LONG_FRAMES.entrySet()) {
      if (known.getValue().equals(frame.lastHash())) {
        return new LogRead.Frames(
            ByteBuffer.wrap(known.getKey()),
            frame.firstSequence(),
            frame.lastSequence(),
            frame.lastHash());
      }
    }
    LONG_FRAMES.put(frame.bytes().array(), frame.lastHash());
    return frame;
  }

  private static IllegalStateException missing(long sequence) {
    return new IllegalStateException("entry " + sequence + " is not in the log");
  }
}
