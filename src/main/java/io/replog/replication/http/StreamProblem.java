package io.replog.replication.http;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.replog.json.JsonFactories;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;

/** Writes and reads the problem document (RFC 9457) of a rejected stream. */
final class StreamProblem {
  static final String MEDIA_TYPE = "application/problem+json";

  private StreamProblem() {}

  /**
   * Writes a problem document.
   *
   * @param name last part of the problem type
   * @param facts additional members
   */
  static byte[] write(
      String name, String title, int status, String detail, Map<String, String> facts) {
    ByteArrayOutputStream out = new ByteArrayOutputStream(256);
    try (JsonGenerator json = JsonFactories.REMOTE.createGenerator(out)) {
      json.writeStartObject();
      json.writeStringField("type", "urn:replog:problem:" + name);
      json.writeStringField("title", title);
      json.writeNumberField("status", status);
      json.writeStringField("detail", detail);
      for (Map.Entry<String, String> fact : facts.entrySet()) {
        json.writeStringField(fact.getKey(), fact.getValue());
      }
      json.writeEndObject();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return out.toByteArray();
  }

  /**
   * Returns the title and the detail of a problem document, or an empty string if the body is
   * something else.
   */
  static String describe(byte[] body) {
    String title = "";
    String detail = "";
    try (JsonParser json = JsonFactories.REMOTE.createParser(body)) {
      if (json.nextToken() == JsonToken.START_OBJECT) {
        while (json.nextToken() == JsonToken.FIELD_NAME) {
          String name = json.currentName();
          if (json.nextToken() == JsonToken.VALUE_STRING) {
            title = name.equals("title") ? json.getText() : title;
            detail = name.equals("detail") ? json.getText() : detail;
          } else {
            json.skipChildren();
          }
        }
      }
    } catch (IOException noJson) {
      // return what was parsed before the error
    }
    return detail.isEmpty() || title.isEmpty() ? title + detail : title + ": " + detail;
  }
}
