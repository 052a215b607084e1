package io.replog.storage.log;

import io.replog.core.DamagedFrameException;
import io.replog.core.FrameCodec;
import io.replog.core.FrameHeader;
import io.replog.storage.disk.DiskFile;
import io.replog.storage.disk.UnreadableException;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the frames of a segment file and checks their framing and CRC: to recover or verify
 * a log, or to find an entry. Only one thread may use a scanner, which does not close the file.
 */
public final class SegmentScanner {
  /** Result of {@link #next()}. */
  public enum Step {
    /** A valid frame: see {@link #header()}. */
    FRAME,
    /** The end of the frames: a zero byte, since files are preallocated, or the end of the file. */
    END,
    /** An invalid or unreadable frame: see {@link #problem()}. */
    BAD
  }

  /** Read size for a scan of a complete segment, in bytes. */
  public static final int LARGE = 256 << 10;

  private static final int MAX_LENGTH_FIELD_BYTES = 5;

  private final DiskFile file;
  private final long end;
  private ByteBuffer buffer;
  private long position;
  private @Nullable FrameHeader found;
  private String problem = "no frame found";

  /** The sector at which the buffer ends. It matters only once a frame needs its bytes. */
  private @Nullable UnreadableException ahead;

  private @Nullable UnreadableException unreadable;

  /**
   * Starts at a position where a frame begins.
   *
   * @param end end of the scan in bytes, at most the length of the file
   * @param readBytes number of bytes to read at once
   */
  public SegmentScanner(DiskFile file, long from, long end, int readBytes) {
    this.file = file;
    this.position = from;
    this.end = end;
    this.buffer = ByteBuffer.allocate((int) Math.min(readBytes, Math.max(64, end - from))).limit(0);
  }

  /** Moves to the next frame. After {@code END} or {@code BAD}, the position no longer changes. */
  public Step next() throws IOException {
    leaveFrame();
    if (position >= end) {
      return Step.END;
    }
    try {
      fill(MAX_LENGTH_FIELD_BYTES);
      int size = FrameCodec.frameSize(buffer);
      if (size == 0) {
        return Step.END;
      }
      if (size < 0 || size > end - position || !fill(size)) {
        unreadable = size > end - position ? null : ahead;
        return bad(
            unreadable == null
                ? "the frame is incomplete at the end of the file"
                : unreadable.problem());
      }
      found = FrameCodec.header(buffer);
      return Step.FRAME;
    } catch (DamagedFrameException e) {
      return bad(String.valueOf(e.getMessage()));
    }
  }

  /**
   * Moves past the current frame, so that a search need not read a long frame. Returns the length
   * of the next frame in bytes, without a check; 0 or less if there is none.
   */
  int skip() throws IOException {
    leaveFrame();
    fill(MAX_LENGTH_FIELD_BYTES);
    try {
      return FrameCodec.frameSize(buffer);
    } catch (DamagedFrameException e) {
      return 0;
    }
  }

  private void leaveFrame() {
    if (found != null) {
      position += found.size();
      found = null;
    }
  }

  private Step bad(String what) {
    problem = what;
    return Step.BAD;
  }

  /**
   * Reads until the buffer has this many bytes from the current position. Returns false if the file
   * or its readable part ends before.
   */
  private boolean fill(int bytes) throws IOException {
    if (buffer.remaining() >= bytes || ahead != null) {
      return buffer.remaining() >= bytes;
    }
    if (bytes > buffer.capacity()) {
      buffer = ByteBuffer.allocate(bytes).put(buffer);
    } else {
      buffer.compact();
    }
    long at = position + buffer.position();
    if (buffer.remaining() > end - at) {
      buffer.limit(buffer.position() + (int) Math.max(0, end - at));
    }
    ahead = file.readUpToDamage(buffer, at);
    buffer.flip();
    return buffer.remaining() >= bytes;
  }

  /** Returns the header of the current frame. */
  public FrameHeader header() {
    if (found == null) {
      throw new IllegalStateException("no frame at " + position);
    }
    return found;
  }

  /**
   * Returns the bytes of the current frame. They are valid until the next call of {@link #next()}.
   */
  public ByteBuffer bytes() {
    return buffer.slice(buffer.position() - header().size(), header().size());
  }

  /** Returns the position of the current frame, or the position where no valid frame was found. */
  public long position() {
    return position;
  }

  /** Describes the error at {@link #position()} after {@code BAD}. */
  public String problem() {
    return problem;
  }

  /** Returns the bad sector if one has caused {@code BAD}, else null. */
  public @Nullable UnreadableException unreadable() {
    return unreadable;
  }
}
