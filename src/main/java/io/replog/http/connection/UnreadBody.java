package io.replog.http.connection;

import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.LastHttpContent;

/**
 * The rest of the body that a connection receives, for {@link PipeliningHandler}. On the event loop
 * only.
 *
 * <p>A client may give up its upload after a refusal. HAProxy then sends the next request on the
 * same connection, where the node would discard it as the rest of the body. So a refusal waits for
 * a short rest, and otherwise ends the connection. The node then still takes the body before it
 * closes, because many clients read nothing before they have sent all of it.
 */
final class UnreadBody {
  /** An overloaded node would pay more for a new connection than for so many bytes. */
  private static final long SHORT_BYTES = 64 << 10;

  private long missingBytes;
  private boolean isAwaited;

  void count(HttpObject part) {
    if (part instanceof LastHttpContent) {
      missingBytes = 0;
      isAwaited = false;
    } else if (part instanceof HttpContent content) {
      missingBytes -= content.content().readableBytes();
    } else if (part instanceof HttpRequest head && head.decoderResult().isSuccess()) {
      missingBytes =
          HttpUtil.isTransferEncodingChunked(head)
              ? Long.MAX_VALUE
              : HttpUtil.getContentLength(head, 0L);
    }
  }

  /** Returns whether a response should wait for the rest, and so keep the connection. */
  boolean isShort() {
    return missingBytes > 0 && missingBytes <= SHORT_BYTES;
  }

  /** Returns whether the response to the request whose body arrives must end the connection. */
  boolean endsConnection(HttpResponse head) {
    boolean ends = head.status().code() >= 400 && missingBytes > SHORT_BYTES;
    isAwaited = ends && HttpUtil.isKeepAlive(head);
    return ends;
  }

  /** Returns whether the connection stays open for the body of a refused request. */
  boolean isAwaited() {
    return isAwaited;
  }
}
