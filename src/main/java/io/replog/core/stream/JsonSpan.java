package io.replog.core.stream;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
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

  /** Passes on the members of an object. An escape in a name stays as it is. */
  public void forEachMember(BiConsumer<String, JsonSpan> members) {
    JsonScanner scanner = new JsonScanner(text, from + 1);
    for (boolean hasNext = !scanner.skip('}'); hasNext; hasNext = scanner.skip(',')) {
      JsonSpan name = next(text, scanner);
      scanner.skip(':');
      members.accept(
          new String(text, name.from + 1, name.to - name.from - 2, UTF_8), next(text, scanner));
    }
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
