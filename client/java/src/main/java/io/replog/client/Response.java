package io.replog.client;

import java.io.IOException;
import java.io.InputStream;
import java.net.ProtocolException;
import java.time.Duration;
import java.util.Objects;
import org.apache.hc.core5.http.Header;
import org.apache.hc.core5.http.HttpResponse;
import org.jspecify.annotations.Nullable;

/**
 * The head of an HTTP response, and the stream of its body. The connection is free for the next
 * request once the body has ended. Closing the response before that closes it. For one thread.
 */
final class Response extends InputStream {
  /** The length of a body that is chunked, or ends with its connection. */
  static final long UNKNOWN_LENGTH = -1;

  private final Request request;
  private final HttpResponse head;
  private final InputStream body;
  private final long length;
  private @Nullable Connection connection;
  private long received;

  Response(
      Request request, HttpResponse head, InputStream body, long length, Connection connection) {
    this.request = request;
    this.head = head;
    this.body = body;
    this.length = length;
    this.connection = connection;
    if (length == 0) {
      end();
    }
  }

  Request request() {
    return request;
  }

  int status() {
    return head.getCode();
  }

  /** Returns an empty text if the response lacks the header. */
  String header(String name) {
    Header header = head.getFirstHeader(name);
    return header == null ? "" : header.getValue();
  }

  long length() {
    return length;
  }

  /** Returns false if only the end of its connection ends the body, so that a cut does not show. */
  boolean isFramed() {
    return length != UNKNOWN_LENGTH || head.containsHeader("Transfer-Encoding");
  }

  /** Lets a read fail if no byte arrives for this time. The whole body may take any time. */
  Response limitingSilence(Duration limit) {
    if (connection != null) {
      connection.limitSilence(limit);
    }
    return this;
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
  }

  @Override
  public int read(byte[] bytes, int offset, int most) throws IOException {
    Objects.checkFromIndexSize(offset, most, bytes.length);
    if (most == 0 || connection == null) {
      return most == 0 ? 0 : -1;
    }
    int count = body.read(bytes, offset, most);
    if (count < 0 || (received += count) == length) {
      if (connection.hasUnaskedBytes()) {
        close();
        throw new ProtocolException("the response is longer than its length");
      }
      end();
    }
    return count;
  }

  @Override
  public void close() {
    if (connection != null) {
      connection.close();
      connection = null;
    }
  }

  private void end() {
    Objects.requireNonNull(connection).release();
    connection = null;
  }
}
