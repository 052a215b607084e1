package io.replog.client;

import io.replog.json.ByteLines;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Reads lines of UTF-8 text up to a maximum length. A line ends with LF or CR LF. Skips a
 * byte-order mark at the start of the input.
 */
public final class LineReader {
  private final ByteLines lines;
  private final int maxBytes;
  private boolean isAtStart = true;

  public LineReader(InputStream in, int maxBytes) {
    this.lines = new ByteLines(in, maxBytes);
    this.maxBytes = maxBytes;
  }

  /** A line is longer than the limit. The reader cannot be used after this exception. */
  public static final class TooLongException extends IOException {
    TooLongException(int maxBytes) {
      super("a line is longer than " + maxBytes + " bytes");
    }
  }

  /**
   * Returns the next line without its terminator, or null at the end of the input.
   *
   * @throws TooLongException if the line is too long
   * @throws CharacterCodingException if the line is not UTF-8; the next call returns the line after
   *     it
   */
  public @Nullable String next() throws IOException {
    if (isAtStart) {
      isAtStart = false;
      lines.skipMark();
    }
    byte[] bytes = lines.next();
    if (bytes == null) {
      return null;
    }
    int length = bytes.length;
    if (lines.isTerminated() && length > 0 && bytes[length - 1] == '\r') {
      length--;
    }
    if (length > maxBytes) {
      throw new TooLongException(maxBytes);
    }
    // this is faster than a decoder, but replaces what is not UTF-8
    String line = new String(bytes, 0, length, StandardCharsets.UTF_8);
    return line.indexOf('\ufffd') < 0
        ? line
        : StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes, 0, length)).toString();
  }
}
