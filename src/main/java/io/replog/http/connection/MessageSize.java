package io.replog.http.connection;

import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.LastHttpContent;

/** Estimates the memory of the decoded HTTP messages that {@link PipeliningHandler} holds. */
final class MessageSize {
  private static final int MESSAGE_BYTES = 500;
  private static final int FRAMEWORK_BYTES = 8 << 10;
  static final int HEADER_BYTES = 200;

  private MessageSize() {}

  /** Returns the bytes of a message's objects and texts. */
  static long of(Object message) {
    long bytes = MESSAGE_BYTES;
    if (message instanceof HttpRequest request) {
      bytes +=
          2L * request.method().name().length()
              + 2L * request.protocolVersion().text().length()
              + request.uri().length()
              + ofHeaders(request.headers());
    }
    if (message instanceof HttpContent body) {
      bytes += body.content().readableBytes();
    }
    if (message instanceof LastHttpContent last) {
      bytes += ofHeaders(last.trailingHeaders());
    }
    return bytes;
  }

  /** Returns the bytes of a request that the framework has begun, with its announced body. */
  static long inFramework(HttpRequest request) {
    return FRAMEWORK_BYTES
        + (request.decoderResult().isSuccess() ? HttpUtil.getContentLength(request, 0L) : 0);
  }

  private static long ofHeaders(HttpHeaders headers) {
    long bytes = 0;
    for (var all = headers.iteratorCharSequence(); all.hasNext(); ) {
      var header = all.next();
      bytes += HEADER_BYTES + header.getKey().length() + header.getValue().length();
    }
    return bytes;
  }
}
