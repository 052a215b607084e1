package io.replog.replication.http;

import io.replog.json.JsonFactories;
import java.io.ByteArrayOutputStream;
import java.util.Map;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.ObjectWriteContext;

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
    try (JsonGenerator json =
        JsonFactories.REMOTE.createGenerator(ObjectWriteContext.empty(), out)) {
      json.writeStartObject();
      json.writeStringProperty("type", "urn:replog:problem:" + name);
      json.writeStringProperty("title", title);
      json.writeNumberProperty("status", status);
      json.writeStringProperty("detail", detail);
      for (Map.Entry<String, String> fact : facts.entrySet()) {
        json.writeStringProperty(fact.getKey(), fact.getValue());
      }
      json.writeEndObject();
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
    try (JsonParser json = JsonFactories.REMOTE.createParser(ObjectReadContext.empty(), body)) {
      if (json.nextToken() == JsonToken.START_OBJECT) {
        while (json.nextToken() == JsonToken.PROPERTY_NAME) {
          String name = json.currentName();
          if (json.nextToken() == JsonToken.VALUE_STRING) {
            title = name.equals("title") ? json.getString() : title;
            detail = name.equals("detail") ? json.getString() : detail;
          } else {
            json.skipChildren();
          }
        }
      }
    } catch (JacksonException noJson) {
      // return what was parsed before the error
    }
    return detail.isEmpty() || title.isEmpty() ? title + detail : title + ": " + detail;
  }
}
