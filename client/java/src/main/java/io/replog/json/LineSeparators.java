package io.replog.json;

import static java.nio.charset.StandardCharsets.UTF_8;

/**
 * Escapes U+0085, U+2028 and U+2029 in finished JSON. JSON allows them in strings, but line readers
 * such as Python's {@code splitlines} would split a record there.
 */
public final class LineSeparators {
  private LineSeparators() {}

  public static String escape(String json) {
    return json.replace("\u0085", "\\u0085")
        .replace("\u2028", "\\u2028")
        .replace("\u2029", "\\u2029");
  }

  /** Escapes UTF-8. Returns the same array if it has no separator. */
  public static byte[] escape(byte[] json) {
    for (int i = 0; i < json.length; i++) {
      if (json[i] < 0 && at(json, i, json.length) != 0) {
        return escape(new String(json, UTF_8)).getBytes(UTF_8);
      }
    }
    return json;
  }

  /** Returns the separator that begins at an index and ends before {@code end}; 0 for none. */
  public static int at(byte[] utf8, int index, int end) {
    if (utf8[index] == (byte) 0xc2) {
      return index + 1 < end && utf8[index + 1] == (byte) 0x85 ? 0x85 : 0;
    }
    return utf8[index] == (byte) 0xe2
            && index + 2 < end
            && utf8[index + 1] == (byte) 0x80
            && (utf8[index + 2] & 0xfe) == 0xa8
        ? 0x2028 + (utf8[index + 2] & 1)
        : 0;
  }
}
