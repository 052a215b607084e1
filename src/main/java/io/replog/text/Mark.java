package io.replog.text;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.Charset;
import org.apache.commons.io.ByteOrderMark;
import org.apache.commons.io.input.BOMInputStream;

/**
 * The byte-order mark at the beginning of a text.
 *
 * @param charset UTF-8 if the text has no mark
 * @param length in bytes; 0 if the text has no mark
 */
public record Mark(Charset charset, int length) {
  /** A mark after decoding. It begins a later line if {@code cat} has joined two files. */
  public static final String CHARACTER = "\ufeff";

  private static final Mark NONE = new Mark(UTF_8, 0);

  public static Mark of(byte[] text) {
    if (text.length == 0 || text[0] > 0) {
      return NONE; // nearly every append begins with ASCII, and must not pay for a stream
    }
    try {
      ByteOrderMark mark =
          BOMInputStream.builder()
              .setInputStream(new ByteArrayInputStream(text))
              .setByteOrderMarks(
                  ByteOrderMark.UTF_8,
                  ByteOrderMark.UTF_16LE,
                  ByteOrderMark.UTF_16BE,
                  ByteOrderMark.UTF_32LE,
                  ByteOrderMark.UTF_32BE)
              .get()
              .getBOM();
      return mark == null ? NONE : new Mark(Charset.forName(mark.getCharsetName()), mark.length());
    } catch (IOException e) {
      throw new UncheckedIOException("reading from memory failed", e);
    }
  }

  /** Returns the length of a leading mark of UTF-8, or 0. */
  public static int lengthInUtf8(byte[] text) {
    Mark mark = of(text);
    return mark.isWide() ? 0 : mark.length;
  }

  /** Returns a line or a value without its leading mark. */
  public static String dropFrom(String text) {
    return text.startsWith(CHARACTER) ? text.substring(1) : text;
  }

  /** Returns whether this is the mark of UTF-16 or UTF-32. */
  public boolean isWide() {
    return !charset.equals(UTF_8);
  }
}
