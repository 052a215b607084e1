package io.replog.client;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLEncoder;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.time.Duration;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/**
 * Sends the entries of an import in Base64 if they are too long as JSON. The frame of a fork can
 * have 16 MiB of control characters, and JSON takes six bytes for each. Shorter imports stay JSON,
 * because Base64 adds a third to plain text.
 */
final class LongImport {
  /** The node's limit, less room for the options. */
  private static final long MAX_JSON_BYTES = (64 << 20) - 256;

  private LongImport() {}

  static boolean isNeededFor(Append entries) {
    return entries.messages().stream().mapToLong(LongImport::jsonBytes).sum() > MAX_JSON_BYTES;
  }

  static HttpRequest.Builder request(Transport node, Append entries) {
    Duration timeout = entries.timeout();
    String path =
        "/messages?import=true&body=base64"
            + parameter("w", entries.w())
            + parameter("j", entries.journal())
            + parameter("timeoutMs", timeout == null ? null : timeout.toMillis())
            + parameter("expectedSequence", entries.expectedSequence());
    BodyPublisher[] lines =
        entries.messages().stream()
            .map(entry -> Base64.getEncoder().encodeToString(entry.getBytes(UTF_8)))
            .map(line -> BodyPublishers.ofString(line + "\n", US_ASCII))
            .toArray(BodyPublisher[]::new);
    return node.request(path, "application/json")
        .header("Content-Type", "text/plain")
        .POST(BodyPublishers.concat(lines));
  }

  private static long jsonBytes(String entry) {
    int escapes =
        entry.chars().map(c -> "\"\\\b\t\n\f\r".indexOf(c) >= 0 ? 1 : c < ' ' ? 5 : 0).sum();
    return (long) entry.getBytes(UTF_8).length + escapes + "\"\",".length();
  }

  private static String parameter(String name, @Nullable Object value) {
    return value == null ? "" : "&" + name + "=" + URLEncoder.encode(value.toString(), UTF_8);
  }
}
