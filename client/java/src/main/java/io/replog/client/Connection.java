package io.replog.client;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import org.apache.hc.core5.http.ContentLengthStrategy;
import org.apache.hc.core5.http.Header;
import org.apache.hc.core5.http.HttpException;
import org.apache.hc.core5.http.HttpResponse;
import org.apache.hc.core5.http.HttpVersion;
import org.apache.hc.core5.http.config.Http1Config;
import org.apache.hc.core5.http.impl.DefaultContentLengthStrategy;
import org.apache.hc.core5.http.impl.io.ChunkedInputStream;
import org.apache.hc.core5.http.impl.io.ContentLengthInputStream;
import org.apache.hc.core5.http.impl.io.DefaultHttpResponseParser;
import org.apache.hc.core5.http.impl.io.IdentityInputStream;
import org.apache.hc.core5.http.impl.io.SessionInputBufferImpl;
import org.jspecify.annotations.Nullable;
import tlschannel.ClientTlsChannel;
import tlschannel.NeedsReadException;

/**
 * One connection of HTTP/1.1. The caller's thread writes the request, and parses the response with
 * HttpCore. One thread at a time uses it, and any thread may close it.
 */
final class Connection {
  private static final int BUFFER_BYTES = 8 << 10;
  private static final int MAX_INTERIM_RESPONSES = 16;
  private static final Http1Config LIMITS =
      Http1Config.custom().setMaxLineLength(16 << 10).setMaxHeaderCount(200).build();

  /** Below the idle timeouts of common proxies, which might otherwise end it during a write. */
  private static final Duration MAX_IDLE = Duration.ofSeconds(30);

  private final TimedSocket socket;
  private final Consumer<Connection> onIdle;
  private final Input input = new Input();
  private final SessionInputBufferImpl buffer =
      new SessionInputBufferImpl(BUFFER_BYTES, LIMITS.getMaxLineLength());
  private final DefaultHttpResponseParser parser = new DefaultHttpResponseParser(LIMITS);
  private final ByteBuffer output = ByteBuffer.allocate(BUFFER_BYTES);

  /** The socket, or TLS on it. */
  private ByteChannel wire;

  private String targetPrefix = "";
  private boolean isReused;
  private boolean isReusable;
  private boolean hasReceived;
  private boolean mayEnd;

  /** The request whose response has not begun. */
  private @Nullable Request awaited;

  /** HttpCore takes the end of its input for the end of a line or of a head, so this one throws. */
  private final class Input extends InputStream {
    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
      int count = receive(ByteBuffer.wrap(bytes, offset, length));
      if (count < 0 && !mayEnd) {
        throw new EOFException(hasReceived ? "the response is incomplete" : "no response");
      }
      hasReceived = true;
      return count;
    }
  }

  /**
   * @param onIdle gets the connection when it can take another request
   * @param onClose may run several times, on any thread
   */
  Connection(Consumer<Connection> onIdle, Consumer<Connection> onClose) throws IOException {
    this.onIdle = onIdle;
    this.socket = new TimedSocket(() -> onClose.accept(this));
    this.wire = socket;
  }

  TimedSocket socket() {
    return socket;
  }

  /** Returns what comes before the path of each request: the origin at a proxy, or nothing. */
  String targetPrefix() {
    return targetPrefix;
  }

  void setTargetPrefix(String origin) {
    targetPrefix = origin;
  }

  /** Asks a proxy for a tunnel, and returns the status of its response. */
  int tunnelTo(String authority) throws IOException {
    write("CONNECT " + authority + " HTTP/1.1\r\nHost: " + authority + "\r\n\r\n", List.of());
    int status = readHead().getCode();
    if (status / 100 == 2 && buffer.hasBufferedData()) { // it would pass for a response in TLS
      throw new ProtocolException("the proxy has sent data before the TLS handshake");
    }
    return status;
  }

  void startTls(SSLEngine engine) throws IOException {
    var tls = ClientTlsChannel.newBuilder(socket, engine).withReleaseBuffers(false).build();
    tls.handshake();
    wire = tls;
  }

  /** Returns whether the server has sent more than the responses that the client has read. */
  boolean hasUnaskedBytes() {
    return buffer.hasBufferedData();
  }

  /** Takes the connection for a request. Returns false if it has ended, or has unasked bytes. */
  boolean resume() {
    isReused = true;
    try {
      if (!socket.limit(null, "") || buffer.hasBufferedData()) {
        return false;
      }
      socket.setBlocking(false);
      boolean isQuiet = isQuiet();
      socket.setBlocking(true);
      return isQuiet;
    } catch (IOException ended) {
      return false;
    }
  }

  private int receive(ByteBuffer target) throws IOException {
    try {
      return wire.read(target);
    } catch (IllegalStateException e) {
      throw new SSLException("a TLS record is too long", e);
    }
  }

  private boolean isQuiet() throws IOException {
    try {
      return receive(output.clear().limit(1)) == 0;
    } catch (IOException e) {
      return wire != socket && e instanceof NeedsReadException; // loads no class without TLS
    }
  }

  /**
   * Sends a request, and waits for the head of its response.
   *
   * @param limit for both; null for none
   */
  Response exchange(String head, Request request, @Nullable Duration limit) throws IOException {
    hasReceived = false;
    var _ = socket.limit(limit, "no response before the timeout");
    setAwaited(request);
    write(head, request.body());
    HttpResponse response = readHead();
    setAwaited(null);
    int status = response.getCode();
    long length = lengthOf(response);
    boolean isChunked = length == ContentLengthStrategy.CHUNKED;
    boolean isEmpty = status == 204 || status == 304 || request.method().equals("HEAD");
    mayEnd = !isEmpty && length == ContentLengthStrategy.UNDEFINED;
    isReusable = !mayEnd && !socket.hasFailedWrite() && staysOpen(response, length);
    if (isEmpty || length >= 0) {
      long bytes = isEmpty ? 0 : length;
      return new Response(
          request, response, new ContentLengthInputStream(buffer, input, bytes), bytes, this);
    }
    InputStream body =
        isChunked
            ? new ChunkedInputStream(buffer, input, LIMITS)
            : new IdentityInputStream(buffer, input);
    return new Response(request, response, body, Response.UNKNOWN_LENGTH, this);
  }

  /** Lets the exchange of a request fail, unless its response has begun. Any thread may call it. */
  synchronized void abortWaitFor(Request request, IOException why) {
    if (request.equals(awaited)) {
      socket.abort(why);
    }
  }

  private synchronized void setAwaited(@Nullable Request request) {
    awaited = request;
  }

  /**
   * Returns whether a failed exchange may have met a server that was closing an idle connection.
   */
  boolean mayHaveBeenStale() {
    return isReused && !hasReceived;
  }

  void limitSilence(Duration limit) {
    socket.limitSilence(limit, "no complete response before the timeout");
  }

  /** Ends an exchange whose response is complete. */
  void release() {
    if (isReusable && socket.limit(MAX_IDLE, "")) {
      onIdle.accept(this);
    } else {
      close();
    }
  }

  void close() {
    socket.close();
  }

  /** Sends a short request in one packet. */
  private void write(String head, List<byte[]> body) throws IOException {
    output.clear();
    write(head.getBytes(ISO_8859_1));
    for (byte[] part : body) {
      write(part);
    }
    flush(output.flip());
  }

  private void write(byte[] bytes) throws IOException {
    if (bytes.length > output.remaining()) {
      flush(output.flip());
      output.clear();
    }
    if (bytes.length > output.remaining()) {
      flush(ByteBuffer.wrap(bytes));
    } else {
      output.put(bytes);
    }
  }

  private void flush(ByteBuffer bytes) throws IOException {
    while (bytes.hasRemaining() && !socket.hasFailedWrite()) {
      if (wire.write(bytes) == 0) {
        throw new EOFException("the server has ended TLS");
      }
    }
  }

  private HttpResponse readHead() throws IOException {
    try {
      for (int i = 0; i <= MAX_INTERIM_RESPONSES; i++) {
        HttpResponse response = parser.parse(buffer, input);
        if (response.getCode() >= 200) {
          return response;
        }
      }
    } catch (HttpException | IllegalArgumentException e) { // the latter for a status above 999
      throw invalid(e);
    }
    throw new ProtocolException("the server sends only interim responses");
  }

  private static long lengthOf(HttpResponse response) throws ProtocolException {
    try {
      return DefaultContentLengthStrategy.INSTANCE.determineLength(response);
    } catch (HttpException e) {
      throw invalid(e);
    }
  }

  private static ProtocolException invalid(Exception cause) {
    var failure = new ProtocolException("the response is not HTTP: " + cause.getMessage());
    failure.initCause(cause);
    return failure;
  }

  private static boolean staysOpen(HttpResponse response, long length) {
    for (Header header : response.getHeaders("Connection")) {
      if (header.getValue().toLowerCase(Locale.ROOT).contains("close")) {
        return false;
      }
    }
    // a body that a 204 announces would pass for the next response
    boolean hasStrayBody =
        response.getCode() == 204 && length != 0 && length != ContentLengthStrategy.UNDEFINED;
    return HttpVersion.HTTP_1_1.equals(response.getVersion()) && !hasStrayBody;
  }
}
