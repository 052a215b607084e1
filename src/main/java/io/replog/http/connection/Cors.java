package io.replog.http.connection;

import io.micronaut.http.HttpResponse;
import io.micronaut.http.MutableHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import org.jspecify.annotations.Nullable;

/**
 * The headers with which a browser lets a page of an allowed origin use the API (CORS). Micronaut's
 * filter would not see appends.
 */
public final class Cors {
  private static final String EXPOSED =
      "Location, Retry-After, Idempotent-Replayed, Preference-Applied, Replog-Forwarded-By,"
          + " WWW-Authenticate";

  private Cors() {}

  /** Returns the response if a browser asks whether it may send a request, else null. */
  public static @Nullable MutableHttpResponse<?> preflight(HttpRequest request) {
    HttpHeaders asked = request.headers();
    if (!request.method().equals(HttpMethod.OPTIONS)
        || !asked.contains(HttpHeaderNames.ACCESS_CONTROL_REQUEST_METHOD)) {
      return null;
    }
    return HttpResponse.noContent()
        .header(HttpHeaderNames.ACCESS_CONTROL_ALLOW_METHODS, "GET, HEAD, POST, PUT, DELETE")
        .header(
            HttpHeaderNames.ACCESS_CONTROL_ALLOW_HEADERS,
            asked.get(HttpHeaderNames.ACCESS_CONTROL_REQUEST_HEADERS, "*"))
        .header(HttpHeaderNames.ACCESS_CONTROL_MAX_AGE, "600");
  }

  static void allow(HttpHeaders response, String origin) {
    response
        .set(HttpHeaderNames.ACCESS_CONTROL_ALLOW_ORIGIN, origin)
        .set(HttpHeaderNames.ACCESS_CONTROL_EXPOSE_HEADERS, EXPOSED)
        .add(HttpHeaderNames.VARY, "Origin");
  }
}
