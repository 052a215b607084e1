package io.replog.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLDecoder;
import java.net.http.HttpRequest;
import java.util.HashMap;
import java.util.Map;

/**
 * The headers of each request to the OpenTelemetry collector, by name. They carry credentials, so
 * neither an error nor {@link #toString} quotes them. The parser of OpenTelemetry would.
 */
public record TracingHeaders(Map<String, String> byName) {
  public static final TracingHeaders NONE = new TracingHeaders(Map.of());

  private static final String FOR_TRACES = "OTEL_EXPORTER_OTLP_TRACES_HEADERS";
  private static final String FOR_ALL_SIGNALS = "OTEL_EXPORTER_OTLP_HEADERS";

  /**
   * Reads the variables of OpenTelemetry's specification: {@code NAME=VALUE,NAME=VALUE}.
   *
   * @throws InvalidSettingException if HTTP cannot carry a header
   */
  static TracingHeaders of(Map<String, String> environment) {
    String variable =
        environment.getOrDefault(FOR_TRACES, "").isBlank() ? FOR_ALL_SIGNALS : FOR_TRACES;
    String[] items = environment.getOrDefault(variable, "").split(",", -1);
    Map<String, String> headers = new HashMap<>();
    for (int i = 0; i < items.length; i++) {
      if (!items[i].isBlank()) {
        Map.Entry<String, String> header = parse(items[i], "item " + (i + 1) + " of " + variable);
        headers.put(header.getKey(), header.getValue());
      }
    }
    return new TracingHeaders(Map.copyOf(headers));
  }

  private static Map.Entry<String, String> parse(String item, String source) {
    String[] parts = item.split("=", 2);
    if (parts.length < 2) {
      throw invalid(source, "has no '='");
    }
    String name = parts[0].strip();
    try {
      var _ = HttpRequest.newBuilder().header(name, "");
    } catch (IllegalArgumentException quotesTheName) {
      throw invalid(source, "has a name that is invalid in HTTP, or reserved like Host");
    }
    try {
      // a plus sign stays, because tokens in Base64 contain it
      String value = URLDecoder.decode(parts[1].strip().replace("+", "%2B"), UTF_8);
      var _ = HttpRequest.newBuilder().header(name, value);
      return Map.entry(name, value);
    } catch (IllegalArgumentException quotesTheValue) {
      throw invalid(source, "has a value with a stray '%', or a character that HTTP forbids");
    }
  }

  private static InvalidSettingException invalid(String source, String fault) {
    return new InvalidSettingException(
        "%s %s; the variable must be NAME=VALUE,NAME=VALUE with percent-encoded values"
            .formatted(source, fault));
  }

  @Override
  public String toString() {
    return byName.size() + " headers";
  }
}
