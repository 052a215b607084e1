package io.replog.json;

import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Splits an input at line feeds, for the client's line reader and for exports. It reads blocks, but
 * never waits for input after a whole line. Not thread-safe.
 */
public final class ByteLines {
  private static final byte[] MARK = {(byte) 0xef, (byte) 0xbb, (byte) 0xbf};
  private static final int FIRST_BYTES = 8 << 10;
  private static final int BLOCK_BYTES = 64 << 10;

  private final InputStream in;
  private final int maxBytes;
  private byte[] buffer = new byte[FIRST_BYTES];
  private int start;
  private int end;
  private boolean isTerminated;

  public ByteLines(InputStream in, int maxBytes) {
    this.in = in;
    this.maxBytes = maxBytes;
  }

  /** Skips the byte-order mark of UTF-8, if it comes next. */
  public void skipMark() throws IOException {
    for (int i = 0; i < MARK.length; i++) {
      if ((start + i == end && !fill()) || buffer[start + i] != MARK[i]) {
        return;
      }
    }
    start += MARK.length;
  }

  /**
   * Returns the next line without its line feed, null at the end. The caller must check its length:
   * of a line above the limit, this returns what has arrived. A last CR does not count for that.
   */
  public byte @Nullable [] next() throws IOException {
    int length = 0;
    do {
      length = indexOfLineFeed(buffer, start + length, end) - start;
      isTerminated = start + length < end;
    } while (!isTerminated && !isTooLong(length) && fill());
    if (length == 0 && !isTerminated) {
      return null;
    }
    byte[] line = Arrays.copyOfRange(buffer, start, start + length);
    start += isTerminated ? length + 1 : length;
    return line;
  }

  /** Returns whether the last line had a line feed. */
  public boolean isTerminated() {
    return isTerminated;
  }

  private static int indexOfLineFeed(byte[] bytes, int from, int to) {
    for (int i = from; i < to; i++) {
      if (bytes[i] == '\n') {
        return i;
      }
    }
    return to;
  }

  private boolean isTooLong(int length) {
    return length > maxBytes && (length - 1 > maxBytes || buffer[end - 1] != '\r');
  }

  /** Returns false at the end of the input. */
  private boolean fill() throws IOException {
    if (end == buffer.length) {
      byte[] full = buffer;
      if (start == 0 || end < BLOCK_BYTES) {
        buffer = new byte[Math.toIntExact(Math.min(2L * end, (long) maxBytes + BLOCK_BYTES))];
      }
      System.arraycopy(full, start, buffer, 0, end - start);
      end -= start;
      start = 0;
    }
    int count = in.read(buffer, end, Math.min(BLOCK_BYTES, buffer.length - end));
    end += Math.max(0, count);
    return count > 0;
  }
}
