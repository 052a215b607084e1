package io.replog.http.append;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.micronaut.http.HttpHeaders;
import io.replog.http.problem.Json;
import io.replog.http.problem.ProblemException;
import io.replog.http.request.AppendHeaders;
import io.replog.http.request.ContentType;
import io.replog.http.request.RequestBody;
import io.replog.http.request.StrictJsonReader;
import io.replog.text.Mark;
import java.net.URLDecoder;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.ObjectReadContext;

/**
 * Converts a CloudEvent in the binary mode of the HTTP binding, whose attributes are {@code ce-}
 * headers, to a structured event in the JSON format. Equal events give equal bytes, so that the
 * master recognizes a retry.
 */
final class CloudEvent {
  private static final String PREFIX = "ce-";
  private static final List<String> REQUIRED = List.of("specversion", "id", "source", "type");

  private CloudEvent() {}

  static boolean isBinary(HttpHeaders headers) {
    return headers.contains("ce-specversion");
  }

  /**
   * @throws ProblemException 400, if an attribute is missing or ambiguous
   */
  static byte[] structured(HttpHeaders headers, ContentType type, byte[] data) {
    Map<String, String> attributes = attributes(headers);
    StrictJsonReader.limited(data);
    return Json.bytes(
        json -> {
          json.writeStartObject();
          for (var attribute : attributes.entrySet()) {
            json.writeStringProperty(attribute.getKey(), attribute.getValue());
          }
          if (data.length > 0) {
            writeData(json, type, data);
          }
          json.writeEndObject();
        });
  }

  private static Map<String, String> attributes(HttpHeaders headers) {
    Map<String, String> attributes = new TreeMap<>();
    for (String header : headers.names()) {
      String lower = header.toLowerCase(Locale.ROOT);
      if (lower.startsWith(PREFIX)) {
        List<String> values = headers.getAll(header);
        if (values.size() > 1 || lower.equals("ce-data") || lower.equals("ce-data_base64")) {
          throw ProblemException.invalid(
              "the header " + lower + " repeats a part of the CloudEvent");
        }
        attributes.put(lower.substring(PREFIX.length()), decode(lower, values.getFirst()));
      }
    }
    for (String name : REQUIRED) {
      if (attributes.getOrDefault(name, "").isEmpty()) {
        throw ProblemException.invalid(
            "a CloudEvent needs the header ce-" + name + "; ?body=raw stores only the body");
      }
    }
    String type = headers.get(HttpHeaders.CONTENT_TYPE);
    if (type != null) {
      attributes.put("datacontenttype", type);
    }
    return attributes;
  }

  /**
   * The binding allows quoted strings, and percent-encodes. Some senders leave a percent sign as it
   * is, and some send Latin-1 without encoding it.
   */
  private static String decode(String header, String value) {
    String plain =
        value.length() > 1 && value.startsWith("\"") && value.endsWith("\"")
            ? value.substring(1, value.length() - 1).replaceAll("\\\\(.)", "$1")
            : value;
    if (!RequestBody.isUtf8(plain.getBytes(ISO_8859_1))) {
      plain = new String(plain.getBytes(UTF_8), ISO_8859_1);
    }
    String encoded = plain.replaceAll("%(?!\\p{XDigit}{2})", "%25").replace("+", "%2B");
    return AppendHeaders.utf8(header, URLDecoder.decode(encoded, ISO_8859_1));
  }

  private static void writeData(JsonGenerator json, ContentType type, byte[] data) {
    boolean isJson = hasJson(type);
    byte[] utf8 = type.charset().equals(UTF_8) ? data : type.toUtf8(data);
    boolean isText = RequestBody.isUtf8(utf8);
    int mark = isJson ? Mark.lengthInUtf8(utf8) : 0;
    String text = new String(utf8, mark, utf8.length - mark, UTF_8);
    if (isText && isJson && isOneJsonValue(text)) {
      json.writeName("data");
      json.writeRawValue(text);
    } else if (isText && hasPlainText(type)) {
      json.writeStringProperty("data", text);
    } else {
      json.writeStringProperty("data_base64", Base64.getEncoder().encodeToString(data));
    }
  }

  /** Returns whether the data of an event with this content type is meant to be text. */
  static boolean hasText(ContentType type) {
    return hasJson(type) || hasPlainText(type);
  }

  /** An event without a content type has JSON data. */
  private static boolean hasJson(ContentType type) {
    return type.name().isEmpty() || type.name().endsWith("/json") || type.name().endsWith("+json");
  }

  private static boolean hasPlainText(ContentType type) {
    return type.isUnspecified() || type.name().startsWith("text/") || type.name().endsWith("xml");
  }

  private static boolean isOneJsonValue(String text) {
    try (JsonParser parser = Json.factory().createParser(ObjectReadContext.empty(), text)) {
      return parser.nextToken() != null && parser.skipChildren().nextToken() == null;
    } catch (JacksonException notJson) {
      return false;
    }
  }
}
