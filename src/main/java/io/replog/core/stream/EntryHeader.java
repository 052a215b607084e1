package io.replog.core.stream;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The syntax of a stream entry, for {@link EntryCodec}: a line with the kind, the name and the
 * fields, and then the body. Every method throws {@link IllegalArgumentException} if the text is
 * malformed.
 *
 * @param fields each {@code key} or {@code key=value}, still percent-encoded
 */
record EntryHeader(String kind, String name, List<String> fields, ByteBuffer body) {
  private static final String PREFIX = "\u001estream";

  static EntryHeader parse(byte[] payload) {
    EntryHeader line = parseFields("", "", payload, 0);
    List<String> words = line.fields();
    if (words.size() < 3 || !words.removeFirst().equals(PREFIX)) {
      throw new IllegalArgumentException("no stream entry");
    }
    return new EntryHeader(words.removeFirst(), decode(words.removeFirst()), words, line.body());
  }

  /** Parses the fields from a position on, and the body. */
  static EntryHeader parseFields(String kind, String name, byte[] payload, int from) {
    List<String> words = new ArrayList<>();
    int begin = from;
    int end = from;
    for (; end < payload.length && payload[end] != '\n'; end++) {
      if (payload[end] == ' ') {
        words.add(new String(payload, begin, end - begin, ISO_8859_1));
        begin = end + 1;
      }
    }
    words.add(new String(payload, begin, end - begin, ISO_8859_1));
    return new EntryHeader(
        kind,
        name,
        words,
        ByteBuffer.wrap(payload).position(Math.min(end + 1, payload.length)).slice());
  }

  /** Begins the header of a new entry. */
  static EntryHeader of(String kind, String name, ByteBuffer body) {
    return new EntryHeader(kind, name, new ArrayList<>(), body);
  }

  static String decode(String value) {
    return Utf8.percentDecode("a value", value);
  }

  static long parseNumber(String value) {
    long number = Long.parseLong(value);
    if (number < 0) {
      throw new IllegalArgumentException("a negative number");
    }
    return number;
  }

  /** Adds a field, unless the value is null. */
  void put(String key, @Nullable Object encoded) {
    if (encoded != null) {
      fields.add(key + "=" + encoded);
    }
  }

  void putUnlessZero(String key, long number) {
    put(key, number == 0 ? null : number);
  }

  void putText(String key, @Nullable String text) {
    put(key, text == null ? null : Utf8.percentEncode(text));
  }

  void putFlag(String key, boolean set) {
    if (set) {
      fields.add(key);
    }
  }

  byte[] toPayload() {
    StringBuilder line = new StringBuilder(128).append(PREFIX);
    line.append(' ').append(kind).append(' ').append(Utf8.percentEncode(name));
    fields.forEach(field -> line.append(' ').append(field));
    byte[] head = line.append(body.hasRemaining() ? "\n" : "").toString().getBytes(ISO_8859_1);
    return ByteBuffer.allocate(head.length + body.remaining())
        .put(head)
        .put(body.duplicate())
        .array();
  }

  /** Returns the encoded values of all fields with this key. */
  List<String> all(String key) {
    return fields.stream()
        .filter(field -> hasKey(field, key))
        .map(field -> field.substring(key.length() + 1))
        .toList();
  }

  @Nullable String optional(String key) {
    for (int i = 0; i < fields.size(); i++) {
      String field = fields.get(i);
      if (hasKey(field, key)) {
        return field.substring(key.length() + 1);
      }
    }
    return null;
  }

  String required(String key) {
    String value = optional(key);
    if (value == null) {
      throw new IllegalArgumentException("no field " + key);
    }
    return value;
  }

  @Nullable String text(String key) {
    String value = optional(key);
    return value == null ? null : decode(value);
  }

  /** Returns the number in a field, or 0 without the field. */
  long number(String key) {
    String value = optional(key);
    return value == null ? 0 : parseNumber(value);
  }

  boolean hasFlag(String key) {
    return fields.contains(key);
  }

  private static boolean hasKey(String field, String key) {
    return field.length() > key.length()
        && field.charAt(key.length()) == '='
        && field.startsWith(key);
  }
}
