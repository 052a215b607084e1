package io.replog.core.stream;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * One JSON value within a text. It gives the bytes of its parts as they were sent, however deeply
 * they are nested, because a stream stores its messages byte for byte.
 */
public final class JsonSpan {
  private final byte[] text;
  private final int from;
  private final int to;

  private JsonSpan(byte[] text, int from, int to) {
    this.text = text;
    this.from = from;
    this.to = to;
  }

  /**
   * Returns the value that is the whole text.
   *
   * @throws IllegalArgumentException with a message for the client
   */
  public static JsonSpan of(byte[] text) {
    if (!Utf8.isValid(text)) {
      throw new IllegalArgumentException("the body is not valid JSON: it is not UTF-8");
    }
    JsonScanner scanner = new JsonScanner(text);
    scanner.skipMark();
    JsonSpan whole = next(text, scanner);
    scanner.expect(!scanner.skipSpace(), "the end");
    return whole;
  }

  public boolean isObject() {
    return text[from] == '{';
  }

  public boolean isArray() {
    return text[from] == '[';
  }

  public boolean isString() {
    return text[from] == '"';
  }

  public boolean isNull() {
    return text[from] == 'n';
  }

  /** Passes on the elements of an array. */
  public void forEachElement(Consumer<JsonSpan> elements) {
    JsonScanner scanner = new JsonScanner(text, from + 1);
    for (boolean hasNext = !scanner.skip(']'); hasNext; hasNext = scanner.skip(',')) {
      elements.accept(next(text, scanner));
    }
  }

  /** Passes on the members of an object. An escape in a name stays, and a long name is cut. */
  public void forEachMember(int maxNameBytes, BiConsumer<String, JsonSpan> members) {
    JsonScanner scanner = new JsonScanner(text, from + 1);
    for (boolean hasNext = !scanner.skip('}'); hasNext; hasNext = scanner.skip(',')) {
      JsonSpan name = next(text, scanner);
      scanner.skip(':');
      int length = Math.min(name.length() - 2, maxNameBytes);
      members.accept(new String(text, name.from + 1, length, UTF_8), next(text, scanner));
    }
  }

  /** Returns the number of the value's bytes. */
  public int length() {
    return to - from;
  }

  /**
   * Decodes a string of Base64. It makes no {@code String}, which would take several times the
   * memory.
   *
   * @throws IllegalArgumentException if the string is not Base64
   */
  public byte[] decodeBase64() {
    byte[] plain = new byte[length() - 2];
    int count = 0;
    int at = from + 1;
    while (at < to - 1) {
      if (text[at] != '\\') {
        plain[count++] = text[at++];
      } else if (text[at + 1] == 'u') {
        plain[count++] =
            (byte) Math.min(HexFormat.fromHexDigits(new String(text, at + 2, 4, UTF_8)), 0xff);
        at += 6;
      } else {
        plain[count++] = text[at + 1] == '/' ? text[at + 1] : text[at];
        at += 2;
      }
    }
    return Base64.getDecoder().decode(count == plain.length ? plain : Arrays.copyOf(plain, count));
  }

  /** Returns a copy of the value's bytes. */
  public byte[] bytes() {
    return Arrays.copyOfRange(text, from, to);
  }

  /** Returns the value as JSON text. */
  @Override
  public String toString() {
    return new String(text, from, to - from, UTF_8);
  }

  private static JsonSpan next(byte[] text, JsonScanner scanner) {
    scanner.skipSpace();
    int from = scanner.position();
    scanner.skipValue();
    return new JsonSpan(text, from, scanner.position());
  }
}
