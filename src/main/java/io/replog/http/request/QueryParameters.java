package io.replog.http.request;

import io.micronaut.http.HttpRequest;
import io.netty.handler.codec.http.QueryStringDecoder;
import io.netty.handler.codec.http.QueryStringEncoder;
import io.replog.config.Spelling;
import io.replog.core.Cursor;
import io.replog.http.problem.ProblemException;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Parses the query parameters of a request and rejects unknown or repeated ones with 400. */
public final class QueryParameters {
  private static final long MAX_WAIT_MS = 60_000;

  /** Usual proxies and load balancers answer 504 after 50 or 60 s without a response. */
  private static final Duration LONGEST_WAIT = Duration.ofSeconds(45);

  public static final QueryParameters NONE = new QueryParameters(Map.of());

  private final Map<String, String> values;

  private QueryParameters(Map<String, String> values) {
    this.values = values;
  }

  /**
   * Returns the parameters of a request.
   *
   * @param allowed names of the supported parameters; each may occur at most once
   * @throws ProblemException 400, if a parameter is unknown or repeated
   */
  public static QueryParameters of(HttpRequest<?> request, List<String> allowed) {
    return of(request.getParameters().asMap(), allowed);
  }

  /** Like {@link #of(HttpRequest, List)}, for the target of a request line. */
  public static QueryParameters of(String target, List<String> allowed) {
    try {
      return target.indexOf('?') < 0
          ? NONE
          : of(new QueryStringDecoder(target).parameters(), allowed);
    } catch (IllegalArgumentException e) {
      throw ProblemException.invalid("the query is not valid: % needs two hexadecimal digits");
    }
  }

  /** Like {@link #of(HttpRequest, List)}, for the values of each name. */
  public static QueryParameters of(Map<String, List<String>> given, List<String> allowed) {
    Map<String, String> values = new LinkedHashMap<>();
    given.forEach(
        (spelled, all) -> {
          String name = find(spelled, allowed);
          if (name == null) {
            throw ProblemException.invalid(
                "unknown parameter \"%s\"; allowed are %s"
                    .formatted(spelled, allowed.isEmpty() ? "none" : String.join(", ", allowed)));
          }
          if (all.size() != 1 || values.put(name, all.getFirst()) != null) {
            throw ProblemException.invalid("parameter \"" + name + "\" must not be repeated");
          }
        });
    values.values().removeIf("null"::equals); // as JavaScript writes an absent value
    return new QueryParameters(values);
  }

  /** Returns the allowed name that differs from the given one at most in letter case, or null. */
  public static @Nullable String find(String spelled, Collection<String> allowed) {
    for (String name : allowed) {
      if (name.equalsIgnoreCase(spelled)) {
        return name;
      }
    }
    return null;
  }

  /** Returns the parameters as a query with its question mark; empty if there are none. */
  public String encoded() {
    QueryStringEncoder query = new QueryStringEncoder("");
    values.forEach(query::addParam);
    return query.toString();
  }

  public @Nullable String text(String name) {
    return values.get(name);
  }

  /** Returns the names of the parameters that the request has. */
  public Set<String> names() {
    return values.keySet();
  }

  public boolean has(String name) {
    return values.containsKey(name);
  }

  /** Returns a whole number from {@code min} to {@code max}, or the default if it is missing. */
  public long wholeNumber(String name, long min, long max, long defaultValue) {
    String text = text(name);
    return text == null ? defaultValue : parse("parameter \"" + name + "\"", text, min, max);
  }

  /** Returns a parameter that is {@code true} or {@code false}. */
  public boolean bool(String name) {
    return switch (String.valueOf(text(name)).strip().toLowerCase(Locale.ROOT)) {
      case "true", "1" -> true;
      case "false", "0" -> false;
      default -> throw ProblemException.invalid("parameter \"" + name + "\" must be true or false");
    };
  }

  /**
   * Returns how long the node may wait before it answers. The client may request up to 60000 ms,
   * but the node waits at most 45 s, so that it answers before a proxy between them gives up.
   *
   * @param defaultMs the value if the parameter is missing, in milliseconds
   */
  public Duration maxWait(String name, long defaultMs) {
    Duration requested = Duration.ofMillis(wholeNumber(name, 0, MAX_WAIT_MS, defaultMs));
    return requested.compareTo(LONGEST_WAIT) > 0 ? LONGEST_WAIT : requested;
  }

  /** Returns a position in the log, null if the parameter is missing. */
  public @Nullable Cursor cursor(String name) {
    String text = text(name);
    if (text == null) {
      return null;
    }
    Cursor cursor = Cursor.parse(text);
    if (cursor == null) {
      throw ProblemException.invalid(
          "parameter \"%s\" must be a cursor from an earlier response, such as 42-1f3a09bc"
              .formatted(name));
    }
    return cursor;
  }

  /**
   * Parses a whole number in any {@link Spelling}.
   *
   * @param subject name of the value for the error message
   * @throws ProblemException 400, if the text is not a number from {@code min} to {@code max}
   */
  public static long parse(String subject, String text, long min, long max) {
    Long value = Spelling.wholeNumber(text).orElse(null);
    if (value != null && value >= min && value <= max) {
      return value;
    }
    throw ProblemException.invalid(
        "%s must be a whole number from %d%s"
            .formatted(subject, min, max == Long.MAX_VALUE ? " on" : " to " + max));
  }
}
