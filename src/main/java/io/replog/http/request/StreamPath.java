package io.replog.http.request;

import io.replog.core.stream.StreamName;
import io.replog.http.problem.ProblemException;

/** The path in the URL of a named stream. */
public final class StreamPath {
  public static final String PREFIX = "/v1/stream/";

  private StreamPath() {}

  /**
   * Returns the name of the stream.
   *
   * @param rawPath percent-encoded, without a query
   * @throws ProblemException 400, if no stream may have this path
   */
  public static String name(String rawPath) {
    if (!rawPath.startsWith(PREFIX)) {
      throw ProblemException.invalid("the path of a stream begins with " + PREFIX);
    }
    try {
      return StreamName.fromPath(rawPath.substring(PREFIX.length()));
    } catch (IllegalArgumentException e) {
      throw ProblemException.invalid(String.valueOf(e.getMessage()));
    }
  }

  /** Returns the percent-encoded path of a stream. */
  public static String of(String name) {
    return PREFIX + StreamName.toPath(name);
  }
}
