package io.replog.http.connection;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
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

  /** An upper estimate: the framework keeps about six copies of each element of a list. */
  private static final int COPIES = 7;

  private static final int ELEMENT_BYTES = 200;

  /** The heads of browsers, Prometheus and the commands take less memory in the framework. */
  private static final int ORDINARY_BYTES = 10 << 10;

  /** The filtered head itself is a small part of that, even with the longest token. */
  private static final int ORDINARY_HEAD_BYTES = 4 << 10;

  private static final List<String> LISTS = List.of("accept", "content-type", "prefer");
  private static final String OWN_PREFIX = "replog-";

  /** The headers that the framework, a controller or {@link RequestCheck#malformed} needs. */
  private static final Set<String> USED =
      Set.of(
          "accept",
          "authorization",
          "cache-control",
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
          "sec-fetch-site",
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
    for (String name : List.copyOf(request.headers().names())) {
      String lower = name.toLowerCase(Locale.ROOT);
      if (!USED.contains(lower) && !lower.startsWith(OWN_PREFIX)) {
        request.headers().remove(name);
      }
    }
    return countElements(request.uri(), lists(request)) > MAX_ELEMENTS ? TOO_MANY : null;
  }

  /**
   * Estimates how many bytes more than for an ordinary head the framework keeps for a filtered
   * request. Returns 0 for an ordinary head.
   */
  static long excessBytes(HttpRequest request) {
    String lists = lists(request);
    long head = MessageSize.of(request);
    long bytes =
        head
            + COPIES * (long) (request.uri().length() + lists.length())
            + ELEMENT_BYTES * countElements(request.uri(), lists);
    return Math.max(0, Math.max(bytes - ORDINARY_BYTES, head - ORDINARY_HEAD_BYTES));
  }

  /** Makes the framework discard the body of a read, which it would keep until the response. */
  static Object withoutBodyOfRead(Object message) {
    if (message instanceof HttpRequest head
        && (HttpMethod.GET.equals(head.method()) || HttpMethod.HEAD.equals(head.method()))) {
      head.headers().remove(HttpHeaderNames.CONTENT_LENGTH);
      head.headers().remove(HttpHeaderNames.TRANSFER_ENCODING);
    }
    return message;
  }

  /** Returns all lists of the headers, each behind a comma. */
  private static String lists(HttpRequest request) {
    StringBuilder all = new StringBuilder();
    for (String name : LISTS) {
      request.headers().getAll(name).forEach(list -> all.append(',').append(list));
    }
    return all.toString();
  }

  private static long countElements(String target, String lists) {
    return 1
        + target.chars().filter(c -> c == '&' || c == ';').count()
        + lists.chars().filter(c -> c == ',' || c == ';').count();
  }
}
