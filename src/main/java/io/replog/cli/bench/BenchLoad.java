package io.replog.cli.bench;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.SslHandler;
import io.replog.client.Credentials;
import io.replog.tls.StrictSslContext;
import java.net.URI;
import java.time.Duration;
import java.util.Locale;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.Nullable;

/**
 * Parameters of a benchmark, from the options of {@code replog bench}. Also creates the HTTP
 * requests for {@link BenchRun}.
 *
 * @param clients number of connections
 * @param pipeline maximum number of concurrent appends per connection
 * @param warmUp duration of the load before the measurement
 * @param duration duration of the measurement
 * @param count number of appends after which the measurement ends early, null for no limit
 * @param rate appends per second of all clients together (open loop); null for a closed loop
 * @param w write concern, null for the cluster's setting
 * @param journal whether a copy counts only when it is fsynced, null for the cluster's setting
 * @param timeoutMs how long an append waits for its write concern, null for no limit
 * @param size bytes per message
 * @param batch messages per append
 * @param credentials access token and trusted certificates
 */
public record BenchLoad(
    URI url,
    int clients,
    int pipeline,
    Duration warmUp,
    Duration duration,
    @Nullable Long count,
    @Nullable Double rate,
    @Nullable String w,
    @Nullable Boolean journal,
    @Nullable Long timeoutMs,
    int size,
    int batch,
    Credentials credentials) {
  private static final int DIGITS = 19;
  private static final int HTTP_PORT = 80;
  private static final int HTTPS_PORT = 443;

  /** Returns the same load with another write concern, and with another rate or a closed loop. */
  BenchLoad with(String otherW, boolean otherJournal, @Nullable Double otherRate) {
    return new BenchLoad(
        url,
        clients,
        pipeline,
        warmUp,
        duration,
        count,
        otherRate,
        otherW,
        otherJournal,
        timeoutMs,
        size,
        batch,
        credentials);
  }

  String describeClients() {
    return clients
        + " clients"
        + (pipeline == 1 ? "" : " with " + pipeline + " concurrent appends each");
  }

  /** Describes the parameters in one line. */
  String describe() {
    return "%s, %s, w=%s j=%s, %d bytes%s"
        .formatted(
            describeClients(),
            rate == null
                ? "closed loop"
                : String.format(Locale.ROOT, "open loop of %.0f appends/s", rate),
            w == null ? "default" : w,
            journal == null ? "default" : journal,
            size,
            batch == 1 ? "" : ", batches of " + batch);
  }

  /**
   * Returns a complete HTTP request. All messages of a run are different, unless the message size
   * is too small for a number.
   *
   * @param number number of the append, from 1
   */
  public ByteBuf request(ByteBufAllocator allocator, long number) {
    byte[] before = (batch == 1 ? "{\"message\":" : "{\"messages\":[").getBytes(US_ASCII);
    byte[] after = ((batch == 1 ? "" : "]") + members() + "}").getBytes(US_ASCII);
    int length = before.length + batch * (size + 2) + (batch - 1) + after.length;
    byte[] head = head(length).getBytes(US_ASCII);
    ByteBuf request = allocator.buffer(head.length + length);
    request.writeBytes(head).writeBytes(before);
    for (int i = 0; i < batch; i++) {
      if (i > 0) {
        request.writeByte(',');
      }
      request.writeByte('"');
      writeMessage(request, number * batch + i);
      request.writeByte('"');
    }
    return request.writeBytes(after);
  }

  private void writeMessage(ByteBuf request, long number) {
    long rest = number;
    int digits = Math.min(DIGITS, size);
    int begin = request.writerIndex();
    request.writeZero(digits);
    for (int i = digits - 1; i >= 0; i--) {
      request.setByte(begin + i, '0' + (int) (rest % 10));
      rest /= 10;
    }
    for (int i = digits; i < size; i++) {
      request.writeByte('x');
    }
  }

  private String members() {
    StringBuilder members = new StringBuilder();
    if (w != null) {
      boolean number = w.matches("\\d+");
      members.append(",\"w\":").append(number ? w : '"' + w + '"');
    }
    if (journal != null) {
      members.append(",\"j\":").append(journal.booleanValue());
    }
    if (timeoutMs != null) {
      members.append(",\"timeoutMs\":").append(timeoutMs.longValue());
    }
    return members.toString();
  }

  private String head(int length) {
    return "POST /messages HTTP/1.1\r\nHost: %s:%d\r\nContent-Type: application/json\r\nContent-Length: %d\r\n%s\r\n"
        .formatted(url.getHost(), port(), length, authorization());
  }

  /** Returns the request for an event stream. */
  String followRequest(long from) {
    return "GET /messages?from=%d&concern=local HTTP/1.1\r\nHost: %s:%d\r\nAccept: text/event-stream\r\n%s\r\n"
        .formatted(from, url.getHost(), port(), authorization());
  }

  private String authorization() {
    return credentials.token() == null
        ? ""
        : "Authorization: Bearer " + credentials.token() + "\r\n";
  }

  int port() {
    return url.getPort() >= 0 ? url.getPort() : isEncrypted() ? HTTPS_PORT : HTTP_PORT;
  }

  boolean isEncrypted() {
    return "https".equals(url.getScheme());
  }

  /** Returns a TLS handler that verifies the host name of the URL. */
  SslHandler newTlsHandler() {
    SSLEngine engine =
        StrictSslContext.of(credentials.tls()).createSSLEngine(url.getHost(), port());
    engine.setUseClientMode(true);
    SSLParameters parameters = engine.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    engine.setSSLParameters(parameters);
    return new SslHandler(engine);
  }
}
