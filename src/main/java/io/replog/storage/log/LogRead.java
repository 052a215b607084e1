package io.replog.storage.log;

import io.replog.core.Hash;
import java.nio.ByteBuffer;

/** Result of a read by a {@link LogCursor}. */
public sealed interface LogRead {
  /**
   * Complete frames in their disk format, each with a valid CRC.
   *
   * @param bytes the frames, from position to limit. A cursor allocates a new buffer for each read.
   *     {@code LocalLog} shares one read-only buffer with the last append between all replicators
   * @param firstSequence sequence of the first entry in the frames. It is below the sequence of the
   *     cursor if that sequence is inside a batch
   * @param lastSequence sequence of the last entry in the frames
   * @param lastHash hash of the last entry
   */
  record Frames(ByteBuffer bytes, long firstSequence, long lastSequence, Hash lastHash)
      implements LogRead {}

  /**
   * The log was trimmed beyond the requested sequence and now begins with {@code firstSequence}.
   */
  record Trimmed(long firstSequence) implements LogRead {}

  /**
   * The next frame is longer than {@code maxFrameBytes} of the read. The cursor has not moved.
   *
   * @param bytes the frame's length; 0 if another frame is the obstacle
   */
  record TooLong(int bytes) implements LogRead {}

  /** The log does not have the next frame yet, or the frame ends above {@code upTo} of the read. */
  record AtEnd() implements LogRead {}

  /**
   * The log was truncated and no longer has entries that this cursor returned, or it does not have
   * the hash of {@link LogCursor#expectPreviousHash}. The cursor cannot be used any more.
   */
  record Truncated() implements LogRead {}
}
