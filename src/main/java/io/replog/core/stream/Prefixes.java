package io.replog.core.stream;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The prefixes of a feed: sorted, and without one that another covers. Each is empty or ends with a
 * slash. They never match a name below {@code __ds/}. Immutable.
 */
public final class Prefixes {
  public static final int MAX_COUNT = 16;

  private static final int KIND_AT = "\u001estream ".length();
  private static final byte[] RESERVED = encoded("__ds/");

  private final List<String> list;
  private final byte[][] encoded;

  private Prefixes(List<String> list) {
    this.list = list;
    this.encoded = list.stream().map(Prefixes::encoded).toArray(byte[][]::new);
  }

  /**
   * Checks and sorts prefixes. None at all stands for the empty prefix.
   *
   * @throws IllegalArgumentException with a message for the client
   */
  public static Prefixes of(List<String> given) {
    if (given.size() > MAX_COUNT) {
      throw new IllegalArgumentException("a feed may have at most " + MAX_COUNT + " prefixes");
    }
    List<String> sorted = new ArrayList<>();
    for (String prefix : given.stream().map(Prefixes::check).sorted().toList()) {
      if (sorted.isEmpty() || !prefix.startsWith(sorted.getLast())) {
        sorted.add(prefix);
      }
    }
    return new Prefixes(sorted.isEmpty() ? List.of("") : List.copyOf(sorted));
  }

  public List<String> list() {
    return list;
  }

  /** Returns whether the payload of a stream entry has a matching name. It decodes nothing. */
  public boolean matchEntry(byte[] bytes, int from, int length) {
    int end = from + length;
    int name = from + KIND_AT;
    while (name < end && bytes[name++] != ' ') {
      // a letter of the kind
    }
    for (byte[] prefix : encoded) {
      if (startsWith(bytes, name, end, prefix)) {
        return !startsWith(bytes, name, end, RESERVED);
      }
    }
    return false;
  }

  private static String check(String prefix) {
    if (prefix.endsWith("/")) {
      try {
        var _ = StreamName.check(prefix.substring(0, prefix.length() - 1));
      } catch (IllegalArgumentException e) {
        throw new IllegalArgumentException("no stream can have this prefix: " + e.getMessage(), e);
      }
    } else if (!prefix.isEmpty()) {
      throw new IllegalArgumentException("a prefix of a feed must be empty, or end with /");
    }
    return prefix;
  }

  private static boolean startsWith(byte[] bytes, int from, int end, byte[] prefix) {
    return from + prefix.length <= end
        && Arrays.equals(bytes, from, from + prefix.length, prefix, 0, prefix.length);
  }

  private static byte[] encoded(String prefix) {
    return Utf8.percentEncode(prefix).getBytes(ISO_8859_1);
  }
}
