package io.replog.http.connection;

import io.micronaut.http.HttpResponse;
import io.micronaut.http.MutableHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.util.AsciiString;
import org.jspecify.annotations.Nullable;

/**
 * The headers with which a browser lets a page of an allowed origin use the API (CORS), and keeps
 * other pages from streams. Micronaut's filter would not see appends.
 */
public final class Cors {
  private static final String EXPOSED =
      "Location, Retry-After, Idempotent-Replayed, Preference-Applied, Replog-Forwarded-By,"
          + " Replog-Cluster, WWW-Authenticate";
  private static final String EXPOSED_OF_STREAMS =
      EXPOSED
          + ", ETag, Stream-Next-Offset, Stream-Up-To-Date, Stream-Closed, Stream-Cursor,"
          + " Stream-TTL, Stream-Expires-At, Stream-SSE-Data-Encoding, Producer-Epoch,"
          + " Producer-Seq, Producer-Expected-Seq, Producer-Received-Seq, Replog-Skipped,"
          + " Replog-Max-Appends, Replog-Max-Bytes, Replog-Max-Age, Replog-Receipt,"
          + " Replog-Start-Offset, Replog-Stream-Id";

  // Netty copies an AsciiString as a whole, and a String character by character.
  private static final AsciiString SANDBOX = AsciiString.cached("sandbox");
  private static final AsciiString CONTENT_TYPE_OPTIONS =
      AsciiString.cached("X-Content-Type-Options");
  private static final AsciiString NO_SNIFF = AsciiString.cached("nosniff");
  private static final AsciiString RESOURCE_POLICY =
      AsciiString.cached("Cross-Origin-Resource-Policy");
  private static final AsciiString SAME_ORIGIN = AsciiString.cached("same-origin");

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

  static void allow(HttpHeaders response, String origin, boolean isOfStream) {
    response
        .set(HttpHeaderNames.ACCESS_CONTROL_ALLOW_ORIGIN, origin)
        .set(
            HttpHeaderNames.ACCESS_CONTROL_EXPOSE_HEADERS,
            isOfStream ? EXPOSED_OF_STREAMS : EXPOSED)
        .add(HttpHeaderNames.VARY, "Origin");
  }

  /**
   * Keeps a browser from running a stream's content on the dashboard's origin, and other pages from
   * embedding it. Allowed origins can still fetch it.
   */
  static void confine(HttpHeaders response) {
    response
        .set(HttpHeaderNames.CONTENT_SECURITY_POLICY, SANDBOX)
        .set(CONTENT_TYPE_OPTIONS, NO_SNIFF)
        .set(RESOURCE_POLICY, SAME_ORIGIN);
  }
}
