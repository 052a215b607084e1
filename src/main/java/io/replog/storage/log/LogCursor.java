package io.replog.storage.log;

import io.replog.core.DamagedFrameException;
import io.replog.core.FrameCodec;
import io.replog.core.FrameHeader;
import io.replog.core.Hash;
import io.replog.storage.disk.UnreadableException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Reads the log forward as raw frames, beginning at a sequence: for a client, or for a secondary
 * that is behind. Keeps no file open and no buffer between two reads. Only one thread at a time may
 * use a cursor.
 */
public final class LogCursor {
  private static final int LENGTH_BYTES = 5;

  private final LogReader reader;
  private long nextSequence;
  private @Nullable Hash lastReadHash;

  /**
   * Position of the next frame in bytes. Valid only while the log has this generation and the frame
   * is in the segment that begins with {@code segmentFirst}.
   */
  private long generation = -1;

  private long segmentFirst;
  private int position;

  LogCursor(LogReader reader, long from) {
    this.reader = reader;
    this.nextSequence = from;
  }

  /**
   * Makes the cursor check the hash of the entry before its first one. If the log does not have
   * this hash there, reads return {@link LogRead.Truncated}. Call it before the first read.
   */
  public LogCursor expectPreviousHash(Hash hash) {
    lastReadHash = hash;
    return this;
  }

  /** Returns the hash of the entry before {@link #nextSequence()}, if the cursor knows it. */
  public @Nullable Hash previousHash() {
    return lastReadHash;
  }

  /** Returns the sequence at which the next read begins. */
  public long nextSequence() {
    return nextSequence;
  }

  /**
   * Reads complete frames, beginning with the frame that contains {@link #nextSequence()}.
   *
   * @param maxBytes maximum number of bytes to read. The first frame is returned completely even if
   *     it is longer
   * @param upTo the read ends before the first frame that has an entry above this sequence
   * @return the result. Frames with a wrong CRC are never returned. After a truncation that removed
   *     entries which this cursor had returned, the result is {@link LogRead.Truncated}
   * @throws DamagedLogException if there is no valid frame where the next one belongs
   */
  public LogRead next(int maxBytes, long upTo) {
    return next(maxBytes, Integer.MAX_VALUE, upTo);
  }

  /**
   * Like {@link #next(int, long)}, but returns {@link LogRead.TooLong} if the first frame is longer
   * than both {@code maxBytes} and {@code maxFrameBytes}, or if the check of the previous hash
   * would read a frame above {@code maxFrameBytes}.
   */
  public LogRead next(int maxBytes, int maxFrameBytes, long upTo) {
    LogRead read = reader.read(view -> read(view, maxBytes, maxFrameBytes, upTo));
    if (read instanceof LogRead.Frames frames) {
      nextSequence = frames.lastSequence() + 1;
      lastReadHash = frames.lastHash();
      position += frames.bytes().remaining();
    }
    return read;
  }

  private @Nullable LogRead read(LogView view, int maxBytes, int maxFrameBytes, long upTo)
      throws IOException {
    if (nextSequence < view.first()) {
      return new LogRead.Trimmed(view.first());
    }
    if (view.generation() != generation) {
      if (lastReadHash != null && isPreviousFrameTooLong(view, maxFrameBytes)) {
        return new LogRead.TooLong(0);
      }
      if (lastReadHash != null
          && !Optional.of(lastReadHash).equals(reader.hashAt(nextSequence - 1))) {
        return new LogRead.Truncated();
      }
      generation = view.generation();
      segmentFirst = 0;
    }
    if (nextSequence > Math.min(view.last(), upTo)) {
      return new LogRead.AtEnd();
    }
    try (OpenSegment segment = reader.open(view, nextSequence)) {
      if (segment == null) {
        return null;
      }
      if (segment.first() != segmentFirst) {
        position = startIn(segment);
        segmentFirst = segment.first();
      }
      return frames(segment, Math.max(maxBytes, LENGTH_BYTES), maxFrameBytes, upTo);
    }
  }

  /**
   * To check the previous entry's hash, the cursor reads that entry's whole frame. The log has the
   * hash of its last entry in memory.
   */
  private boolean isPreviousFrameTooLong(LogView view, int maxFrameBytes) {
    long previous = nextSequence - 1;
    return maxFrameBytes < Integer.MAX_VALUE
        && previous < view.last()
        && new LogCursor(reader, previous).next(1, maxFrameBytes, Long.MAX_VALUE)
            instanceof LogRead.TooLong;
  }

  private int startIn(OpenSegment segment) throws IOException {
    return nextSequence == segment.first()
        ? SegmentHeader.BYTES
        : (int) segment.position(nextSequence);
  }

  private LogRead frames(OpenSegment segment, int maxBytes, int maxFrameBytes, long upTo)
      throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(Math.min(maxBytes, segment.end() - position));
    UnreadableException sector = segment.file().readUpToDamage(bytes, position);
    bytes.flip();
    try {
      if (!bytes.hasRemaining()) {
        throw new DamagedFrameException("the file ends before this frame");
      }
      int size = FrameCodec.frameSize(bytes);
      if (size > bytes.remaining() && size <= segment.end() - position) {
        if (size > maxFrameBytes) {
          return new LogRead.TooLong(size);
        }
        bytes = ByteBuffer.allocate(size);
        sector = segment.file().readUpToDamage(bytes, position);
        bytes.flip();
      }
      return completeFrames(bytes, upTo);
    } catch (DamagedFrameException e) {
      String what = sector == null ? String.valueOf(e.getMessage()) : sector.problem();
      throw segment.damaged(position, nextSequence, what);
    }
  }

  /**
   * Returns the complete frames at the beginning of a buffer. There is at least one, unless the
   * first frame reaches beyond {@code upTo}.
   */
  private LogRead completeFrames(ByteBuffer bytes, long upTo) throws DamagedFrameException {
    FrameHeader first = null;
    FrameHeader last = null;
    long expected = nextSequence;
    int end = 0;
    while (bytes.hasRemaining()) {
      FrameHeader header;
      try {
        header = FrameCodec.header(bytes);
        boolean follows =
            first == null
                ? header.firstSequence() <= expected && expected <= header.lastSequence()
                : header.firstSequence() == expected;
        if (!follows) {
          throw new DamagedFrameException("found entry " + header.firstSequence() + " instead");
        }
      } catch (DamagedFrameException e) {
        if (first == null) {
          throw e;
        }
        break; // incomplete in the buffer, or damaged: the next read begins with this frame
      }
      if (header.lastSequence() > upTo) {
        break;
      }
      first = first == null ? header : first;
      last = header;
      expected = header.lastSequence() + 1;
      end = bytes.position();
    }
    if (first == null || last == null) {
      return new LogRead.AtEnd();
    }
    ByteBuffer frames = bytes.slice(0, end);
    return new LogRead.Frames(frames, first.firstSequence(), last.lastSequence(), last.lastHash());
  }
}
