package io.replog.core.stream;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.HexFormat;

/**
 * A position between two appends of a stream, such as {@code 0000000000000006-27e6437b}. The texts
 * of one stream's offsets sort like their positions.
 *
 * @param n number of appends before the position
 * @param sum checksum of these appends, by which a read notices that the stream has other data now
 */
public record Offset(long n, int sum) {
  /** The beginning of every stream. A read does not check its sum. */
  public static final Offset BEGINNING = new Offset(0, 0);

  private static final int DIGITS = 16;
  private static final int SUM_DIGITS = 8;
  private static final long LIMIT = 10_000_000_000_000_000L;
  private static final byte[] ZERO = "0000000000000000-00000000".getBytes(ISO_8859_1);

  /** The beginning on the protocol's reference server, which some clients build themselves. */
  private static final String FOREIGN_BEGINNING = "0000000000000000_0000000000000000";

  public Offset {
    if (n < 0 || n >= LIMIT) {
      throw new IllegalArgumentException("an offset cannot count " + n + " appends");
    }
  }

  /**
   * Parses the text of an offset, or {@code -1} for the beginning. The caller handles {@code now}.
   *
   * @throws IllegalArgumentException with a message for the client
   */
  public static Offset parse(String text) {
    if (text.equals("-1") || text.equals(FOREIGN_BEGINNING)) {
      return BEGINNING;
    }
    if (!isWellFormed(text)) {
      throw new IllegalArgumentException(
          "an offset is -1 or a value of Stream-Next-Offset, such as 0000000000000006-27e6437b");
    }
    return new Offset(
        Long.parseLong(text, 0, DIGITS, 10), HexFormat.fromHexDigits(text.substring(DIGITS + 1)));
  }

  private static boolean isWellFormed(String text) {
    boolean isValid = text.length() == DIGITS + 1 + SUM_DIGITS;
    for (int i = 0; isValid && i < text.length(); i++) {
      char c = text.charAt(i);
      isValid =
          i == DIGITS ? c == '-' : (c >= '0' && c <= '9') || (i > DIGITS && c >= 'a' && c <= 'f');
    }
    return isValid;
  }

  /** The text has no underscore, because the Yjs server adds 1 to a number behind one. */
  @Override
  public String toString() {
    byte[] text = ZERO.clone();
    int at = DIGITS;
    for (long rest = n; rest > 0; rest /= 10) {
      text[--at] = (byte) ('0' + rest % 10);
    }
    at = text.length;
    for (int rest = sum; rest != 0; rest >>>= 4) {
      text[--at] = (byte) HexFormat.of().toLowHexDigit(rest);
    }
    return new String(text, ISO_8859_1);
  }
}
