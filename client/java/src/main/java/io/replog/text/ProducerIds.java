package io.replog.text;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLEncoder;

/** The producer ids that stand for the keys of appends to streams. */
public final class ProducerIds {
  private ProducerIds() {}

  /** Encodes a key like JavaScript's {@code encodeURIComponent}, as all clients do. */
  public static String ofKey(String key) {
    return URLEncoder.encode(key, UTF_8)
        .replace("+", "%20")
        .replace("%21", "!")
        .replace("%27", "'")
        .replace("%28", "(")
        .replace("%29", ")")
        .replace("%7E", "~");
  }
}
