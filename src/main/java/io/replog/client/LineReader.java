package io.replog.client;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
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
  private final InputStream in;
  private final int maxBytes;
  private final ByteArrayOutputStream line = new ByteArrayOutputStream();
  private boolean isAtStart = true;

  public LineReader(InputStream in, int maxBytes) {
    this.in = new BufferedInputStream(in);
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
      in.mark(3);
      if (in.read() != 0xef || in.read() != 0xbb || in.read() != 0xbf) {
        in.reset();
      }
    }
    line.reset();
    int b = in.read();
    if (b < 0) {
      return null;
    }
    while (b >= 0 && b != '\n') {
      line.write(b);
      // allow one byte more if it is a CR, which may belong to the terminator; otherwise fail
      // without waiting for more input
      if (line.size() > maxBytes + 1 || (line.size() > maxBytes && b != '\r')) {
        throw new TooLongException(maxBytes);
      }
      b = in.read();
    }
    byte[] bytes = line.toByteArray();
    int length = bytes.length;
    if (b == '\n' && length > 0 && bytes[length - 1] == '\r') {
      length--;
    }
    if (length > maxBytes) {
      throw new TooLongException(maxBytes);
    }
    return StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes, 0, length)).toString();
  }
}
