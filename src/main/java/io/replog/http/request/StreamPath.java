package io.replog.http.request;

import io.replog.core.stream.StreamName;
import io.replog.core.stream.StreamRequest.StoreReader;
import io.replog.http.problem.ProblemException;

/** The path in the URL of a named stream. */
public final class StreamPath {
  public static final String PREFIX = "/v1/stream/";
  public static final String READERS = "/v1/readers/";
  public static final String STARTS = "/v1/starts/";
  public static final String LIFETIMES = "/v1/lifetimes/";
  public static final String WRITES = "/v1/writes";
  public static final String POLL = "/v1/poll";
  public static final String CLAIMS = "/v1/claims/";
  public static final String LEASES = "/v1/leases/";
  public static final String POOLS = "/v1/pools";

  /**
   * Matches {@code READER/NAME} in a route. It is one variable, because Micronaut matches no route
   * in which a decoded {@code %2F} would move the border between two.
   */
  public static final String READER_AND_NAME = "{readerAndName:.*/.*}";

  /** The stored position of a reader in the stream {@code name}. */
  public record Position(String reader, String name) {
    public String path() {
      return READERS + StreamName.toPath(reader) + "/" + StreamName.toPath(name);
    }
  }

  private StreamPath() {}

  /**
   * Parses {@code /v1/readers/READER/NAME}, like {@link #name}.
   *
   * @throws ProblemException 400, if a part is missing or not valid
   */
  public static Position position(String rawPath) {
    return position(READERS, "a position", rawPath);
  }

  /** Parses {@code /v1/leases/READER/NAME}, like {@link #position(String)}. */
  public static Position lease(String rawPath) {
    return position(LEASES, "a lease", rawPath);
  }

  private static Position position(String route, String what, String rawPath) {
    int end = rawPath.indexOf('/', route.length());
    if (!rawPath.startsWith(route) || end < 0) {
      throw ProblemException.invalid("the path of " + what + " is " + route + "READER/NAME");
    }
    String reader = reader(rawPath.substring(route.length(), end));
    return new Position(reader, name(PREFIX + rawPath.substring(end + 1)));
  }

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

  /**
   * Returns the reader in {@code /v1/claims/READER} or {@code /v1/pools/READER}.
   *
   * @throws ProblemException 400, if it is missing or not valid
   */
  public static String claimant(String route, String rawPath) {
    return reader(rawPath.startsWith(route) ? rawPath.substring(route.length()) : "");
  }

  /** Returns a route's template as {@code openapi.yml} writes it. */
  public static String documented(String template) {
    return template.replace(READER_AND_NAME, "{reader}/{name}").replace(":.*}", "}");
  }

  /** Returns the percent-encoded path of a stream. */
  public static String of(String name) {
    return PREFIX + StreamName.toPath(name);
  }

  /**
   * Parses a reader's percent-encoded name. With a slash in it, a forwarded path would name another
   * stream.
   *
   * @throws ProblemException 400
   */
  public static String reader(String segment) {
    try {
      String reader = StreamName.fromPath(segment);
      if (!reader.contains("/")) {
        return StoreReader.checkName(reader);
      }
    } catch (IllegalArgumentException _) {
      // its message is about the names of streams
    }
    throw ProblemException.invalid(
        "a reader's name must be 1 to %d bytes of percent-encoded UTF-8 without a slash, and not ., .. or __ds"
            .formatted(StoreReader.MAX_NAME_BYTES));
  }
}
