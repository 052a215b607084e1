package io.replog.core.stream;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.HexFormat;

/** Checks UTF-8, and percent-encodes it for paths and for the headers of stream entries. */
public final class Utf8 {
  private static final HexFormat HEX = HexFormat.of().withUpperCase();

  private static final long HIGH_BITS = 0x8080808080808080L;
  private static final VarHandle WORDS =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

  private Utf8() {}

  public static boolean isAscii(byte[] bytes) {
    return endOfAscii(bytes, 0) == bytes.length;
  }

  /**
   * Returns whether the bytes are well-formed: shortest forms only, and no surrogates. Each append
   * to a stream passes here, and the JDK's decoder takes five times as long for text with accents.
   */
  public static boolean isValid(byte[] bytes) {
    int at = 0;
    while (at < bytes.length) {
      int lead = bytes[at++] & 0xff;
      if (lead < 0x80) {
        at = endOfAscii(bytes, at);
        continue;
      }
      int more = lead >= 0xf0 ? 3 : lead >= 0xe0 ? 2 : 1;
      if (lead < 0xc2 || lead > 0xf4 || more > bytes.length - at) {
        return false;
      }
      int second = bytes[at] & 0xff;
      int lowest = lead == 0xe0 ? 0xa0 : lead == 0xf0 ? 0x90 : 0x80;
      int highest = lead == 0xed ? 0x9f : lead == 0xf4 ? 0x8f : 0xbf;
      if (second < lowest || second > highest) {
        return false;
      }
      for (int i = 0; i < more; i++) {
        if (!isContinuation(bytes[at++])) {
          return false;
        }
      }
    }
    return true;
  }

  /** Returns where a run of ASCII ends. Looks at eight bytes at a time. */
  private static int endOfAscii(byte[] bytes, int from) {
    int at = from;
    for (; at < bytes.length - (Long.BYTES - 1); at += Long.BYTES) {
      long high = (long) WORDS.get(bytes, at) & HIGH_BITS;
      if (high != 0) {
        return at + Long.numberOfTrailingZeros(high) / Byte.SIZE;
      }
    }
    while (at < bytes.length && bytes[at] >= 0) {
      at++;
    }
    return at;
  }

  /** Compares two texts in UTF-8 as {@link String#compareTo} does, which compares their UTF-16. */
  static int compare(byte[] a, int aFrom, int aTo, byte[] b, int bFrom, int bTo) {
    int same = Arrays.mismatch(a, aFrom, aTo, b, bFrom, bTo);
    return same < 0 || aFrom + same == aTo || bFrom + same == bTo
        ? (aTo - aFrom) - (bTo - bFrom)
        : rank(a[aFrom + same]) - rank(b[bFrom + same]);
  }

  /** In UTF-16, U+E000 to U+FFFF follow the surrogates of all higher characters. */
  private static int rank(byte b) {
    return (b & 0xfe) == 0xee ? (b & 0xff) + 0x10 : b & 0xff;
  }

  static boolean isContinuation(byte b) {
    return (b & 0xc0) == 0x80;
  }

  /** Returns the text, if it has between 1 and {@code maxBytes} bytes. */
  static String checkLength(String what, String text, int maxBytes) {
    int bytes = text.getBytes(UTF_8).length;
    if (bytes == 0 || bytes > maxBytes) {
      throw new IllegalArgumentException(
          what + " must have 1 to " + maxBytes + " bytes, not " + bytes);
    }
    return text;
  }

  static String percentEncode(String text) {
    StringBuilder out = new StringBuilder(text.length());
    for (byte b : text.getBytes(UTF_8)) {
      if (b > 0 && (Character.isLetterOrDigit(b) || "-._~/:@=".indexOf(b) >= 0)) {
        out.append((char) b);
      } else {
        out.append('%').append(HEX.toHexDigits(b));
      }
    }
    return out.toString();
  }

  /** Decodes a text in which each character is one byte, as in a request line. */
  static String percentDecode(String what, String text) {
    byte[] bytes = new byte[text.length()];
    int length = 0;
    int at = 0;
    while (at < text.length()) {
      int c = text.charAt(at++);
      if (c == '%') {
        if (at + 2 > text.length()
            || !HexFormat.isHexDigit(text.charAt(at))
            || !HexFormat.isHexDigit(text.charAt(at + 1))) {
          throw new IllegalArgumentException(what + " has a % without two hexadecimal digits");
        }
        c = HexFormat.fromHexDigits(text, at, at + 2);
        at += 2;
      }
      if (c > 0xff) {
        throw new IllegalArgumentException(what + " must be percent-encoded UTF-8");
      }
      bytes[length++] = (byte) c;
    }
    byte[] decoded = length == bytes.length ? bytes : Arrays.copyOf(bytes, length);
    if (!isValid(decoded)) {
      throw new IllegalArgumentException(what + " must be percent-encoded UTF-8");
    }
    return new String(decoded, UTF_8);
  }
}
