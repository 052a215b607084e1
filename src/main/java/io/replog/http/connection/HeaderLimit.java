package io.replog.http.connection;

import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.DefaultHttpHeadersFactory;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpHeadersFactory;
import io.netty.handler.codec.http.HttpObjectDecoder;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.TooLongHttpLineException;
import io.replog.http.problem.Problem;
import io.replog.http.problem.Problem.Kind;

/**
 * Limits the headers of a request to {@value #MAX_HEADERS}, and its trailers too. Netty itself
 * limits only their total bytes, but a header of five bytes takes more than a hundred bytes of
 * memory.
 */
public final class HeaderLimit implements HttpHeadersFactory {
  /** Longest request line, in bytes: Netty's default, which this server does not change. */
  private static final int MAX_LINE_BYTES = HttpObjectDecoder.DEFAULT_MAX_INITIAL_LINE_LENGTH;

  /** Maximum number of request headers. Browsers and proxies send fewer than 40. */
  private static final int MAX_HEADERS = 100;

  /**
   * Maximum length of all headers, in bytes: Netty's default, which this server does not change.
   */
  private static final int MAX_HEADER_BYTES = HttpObjectDecoder.DEFAULT_MAX_HEADER_SIZE;

  /** Returns the response to a head that the codec has rejected for this cause. */
  static Problem problemOf(Throwable cause) {
    return switch (cause) {
      case TooLongHttpLineException _ ->
          new Problem(
                  Kind.URI_TOO_LONG,
                  "the request line may have at most %d bytes".formatted(MAX_LINE_BYTES))
              .with("allowed", MAX_LINE_BYTES);
      case TooLongHttpHeaderException _ ->
          new Problem(
                  Kind.HEADERS_TOO_LARGE,
                  "a request may have at most %d headers with %d bytes in total"
                      .formatted(MAX_HEADERS, MAX_HEADER_BYTES))
              .with("allowed", MAX_HEADER_BYTES);
      default -> Problem.invalid("the request line or a header is not valid HTTP/1.1 (RFC 9112)");
    };
  }

  @Override
  public HttpHeaders newHeaders() {
    DefaultHttpHeadersFactory checks = DefaultHttpHeadersFactory.headersFactory();
    return new DefaultHttpHeaders(checks.getNameValidator(), checks.getValueValidator()) {
      @Override
      public HttpHeaders add(CharSequence name, Object value) {
        if (size() == MAX_HEADERS) {
          throw new TooLongHttpHeaderException("too many headers");
        }
        return super.add(name, value);
      }
    };
  }

  @Override
  public HttpHeaders newEmptyHeaders() {
    return newHeaders();
  }
}
