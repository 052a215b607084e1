package io.replog.http.connection;

import io.netty.handler.codec.http.HttpRequest;
import io.replog.http.problem.Problem;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Limits the part of a request's head that the framework (Micronaut) parses. The framework creates
 * objects for each element of a list, before it authenticates the client, and keeps these objects
 * until the response is complete: an {@code Accept} header of 8 KB took 350 KB. {@link
 * PipeliningHandler} filters each request for the framework.
 */
final class HeaderFilter {
  /** Browsers and Prometheus send fewer than 30. */
  private static final int MAX_ELEMENTS = 64;

  private static final List<String> LISTS = List.of("accept", "content-type", "prefer");
  private static final String OWN_PREFIX = "replog-";

  /** The headers that the framework, a controller or {@link RequestCheck#malformed} needs. */
  private static final Set<String> USED =
      Set.of(
          "accept",
          "authorization",
          "connection",
          "content-encoding",
          "content-length",
          "content-type",
          "expect",
          "host",
          "idempotency-key",
          "if-none-match",
          "last-event-id",
          "prefer",
          "sec-websocket-key1",
          "traceparent",
          "transfer-encoding");

  private static final Problem TOO_MANY =
      Problem.invalid(
          "the query, Accept, Content-Type and Prefer may together have at most "
              + MAX_ELEMENTS
              + " values and parameters");

  private HeaderFilter() {}

  /**
   * Removes the headers that this server does not use. Returns why the request is rejected, or
   * null.
   */
  static @Nullable Problem apply(HttpRequest request) {
    long elements = countElements(request.uri(), "&;");
    for (String name : List.copyOf(request.headers().names())) {
      String lower = name.toLowerCase(Locale.ROOT);
      if (LISTS.contains(lower)) {
        elements += countElements(String.join(",", request.headers().getAll(name)), ",;");
      } else if (!USED.contains(lower) && !lower.startsWith(OWN_PREFIX)) {
        request.headers().remove(name);
      }
    }
    return elements > MAX_ELEMENTS ? TOO_MANY : null;
  }

  private static long countElements(String list, String separators) {
    return 1 + list.chars().filter(c -> separators.indexOf(c) >= 0).count();
  }
}
