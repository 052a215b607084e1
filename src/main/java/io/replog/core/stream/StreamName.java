package io.replog.core.stream;

/** The rules for the name of a stream, which is the part of its URL after {@code /v1/stream/}. */
public final class StreamName {
  /** Maximum length in bytes of UTF-8. */
  public static final int MAX_BYTES = 512;

  private static final String WHAT = "a stream's name";

  private StreamName() {}

  /**
   * Decodes and checks the name in a URL's path.
   *
   * @param path the percent-encoded name, without the route's prefix and without a query
   * @throws IllegalArgumentException with a message for the client
   */
  public static String fromPath(String path) {
    return check(Utf8.percentDecode(WHAT, path));
  }

  /** Returns the name in percent-encoding, which is safe in a URL, a header and a terminal. */
  public static String toPath(String name) {
    return Utf8.percentEncode(name);
  }

  /**
   * Returns the name, if a stream may have it.
   *
   * @throws IllegalArgumentException with a message for the client
   */
  public static String check(String name) {
    String[] segments = Utf8.checkLength(WHAT, name, MAX_BYTES).split("/", -1);
    if (segments[0].equals("__ds")) {
      throw new IllegalArgumentException(
          WHAT + " must not begin with the segment __ds, which the protocol reserves");
    }
    for (String segment : segments) {
      if (segment.isEmpty() || segment.equals(".") || segment.equals("..")) {
        throw new IllegalArgumentException(
            WHAT + " must not have a segment that is empty, \".\" or \"..\"");
      }
    }
    return name;
  }
}
