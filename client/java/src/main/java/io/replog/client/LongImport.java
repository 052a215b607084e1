package io.replog.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLEncoder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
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

  static Request request(Append entries) {
    Duration timeout = entries.timeout();
    String path =
        "/messages?import=true&body=base64"
            + parameter("w", entries.w())
            + parameter("j", entries.journal())
            + parameter("timeoutMs", timeout == null ? null : timeout.toMillis())
            + parameter("expectedSequence", entries.expectedSequence());
    List<byte[]> lines = new ArrayList<>();
    for (String entry : entries.messages()) {
      lines.add(Base64.getEncoder().encode(entry.getBytes(UTF_8)));
      lines.add(new byte[] {'\n'});
    }
    return Request.of("POST", path).header("Content-Type", "text/plain").body(lines);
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
