package io.replog.http.append;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.micronaut.http.HttpHeaders;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.MediaType;
import io.micronaut.http.MutableHttpResponse;
import io.replog.core.stream.Receipt;
import io.replog.http.problem.Json;
import java.util.List;
import java.util.Map;
import tools.jackson.core.JsonGenerator;

/** Joins the responses that single writes would get into that of {@code POST /v1/writes}. */
final class WriteResults {
  /** The members of a result whose values are strings, by the header that they stand for. */
  private static final List<Map.Entry<String, String>> STRINGS =
      List.of(
          Map.entry(StreamResponses.NEXT_OFFSET, "offset"), Map.entry(Receipt.HEADER, "receipt"));

  /** These headers have a whole number or {@code true}, which is JSON already. */
  private static final List<Map.Entry<String, String>> LITERALS =
      List.of(
          Map.entry(StreamRequestReader.CLOSED, "closed"),
          Map.entry(StreamRequestReader.PRODUCER_EPOCH, "epoch"),
          Map.entry(StreamRequestReader.PRODUCER_SEQ, "seq"),
          Map.entry(StreamResponses.EXPECTED_SEQ, "expectedSeq"),
          Map.entry(StreamResponses.RECEIVED_SEQ, "receivedSeq"),
          Map.entry(HttpHeaders.RETRY_AFTER, "retryAfter"));

  private WriteResults() {}

  static MutableHttpResponse<?> of(List<? extends HttpResponse<?>> responses) {
    byte[] body =
        Json.bytes(
            json -> {
              json.writeStartObject();
              json.writeArrayPropertyStart("results");
              responses.forEach(response -> write(json, response));
              json.writeEndArray();
              json.writeEndObject();
            });
    return HttpResponse.ok(body).contentType(MediaType.APPLICATION_JSON_TYPE);
  }

  private static void write(JsonGenerator json, HttpResponse<?> response) {
    HttpHeaders headers = response.getHeaders();
    json.writeStartObject();
    json.writeNumberProperty("status", response.code());
    for (var member : STRINGS) {
      String value = headers.get(member.getKey());
      if (value != null) {
        json.writeStringProperty(member.getValue(), value);
      }
    }
    for (var member : LITERALS) {
      String value = headers.get(member.getKey());
      if (value != null) {
        json.writeName(member.getValue()).writeRawValue(value);
      }
    }
    if (response.body() instanceof byte[] problem) {
      json.writeName("problem").writeRawValue(new String(problem, UTF_8));
    }
    json.writeEndObject();
  }
}
