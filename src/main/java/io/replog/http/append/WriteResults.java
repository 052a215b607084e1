package io.replog.http.append;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.micronaut.http.HttpHeaders;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.MediaType;
import io.micronaut.http.MutableHttpResponse;
import io.netty.util.AsciiString;
import io.replog.core.stream.Receipt;
import io.replog.http.problem.Json;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.io.SerializedString;

/** Joins the responses that single writes would get into that of {@code POST /v1/writes}. */
final class WriteResults {
  /** The members of a result whose values are strings, by the header that they stand for. */
  private static final List<Member> STRINGS =
      List.of(
          new Member(StreamResponses.NEXT_OFFSET, "offset"), new Member(Receipt.HEADER, "receipt"));

  /** These headers have a whole number or {@code true}, which is JSON already. */
  private static final List<Member> LITERALS =
      List.of(
          new Member(StreamRequestReader.CLOSED, "closed"),
          new Member(StreamRequestReader.PRODUCER_EPOCH, "epoch"),
          new Member(StreamRequestReader.PRODUCER_SEQ, "seq"),
          new Member(StreamResponses.EXPECTED_SEQ, "expectedSeq"),
          new Member(StreamResponses.RECEIVED_SEQ, "receivedSeq"),
          new Member(HttpHeaders.RETRY_AFTER, "retryAfter"));

  /** Both names keep their hash or their encoding, because each result needs them again. */
  private record Member(AsciiString header, SerializedString name) {
    Member(String header, String name) {
      this(AsciiString.cached(header), new SerializedString(name));
    }
  }

  private WriteResults() {}

  static MutableHttpResponse<?> of(Collection<MutableHttpResponse<?>> responses) {
    return of(responses, false);
  }

  /**
   * @param isRepeated whether the writes are those of an earlier commit
   */
  static MutableHttpResponse<?> of(
      Collection<MutableHttpResponse<?>> responses, boolean isRepeated) {
    byte[] body =
        Json.bytes(
            json -> {
              json.writeStartObject();
              if (isRepeated) {
                json.writeBooleanProperty("repeated", true);
              }
              json.writeArrayPropertyStart("results");
              responses.forEach(response -> write(json.writeStartObject(), response));
              json.writeEndArray();
              json.writeEndObject();
            });
    return HttpResponse.ok(body).contentType(MediaType.APPLICATION_JSON_TYPE);
  }

  /** Returns the response to a commit's first failed write, whose problem then lists them all. */
  static MutableHttpResponse<?> refusal(SortedMap<Integer, MutableHttpResponse<?>> failures) {
    MutableHttpResponse<?> first = failures.firstEntry().getValue();
    byte[] failed =
        Json.bytes(
            json -> {
              json.writeStartArray();
              failures.forEach(
                  (index, response) ->
                      write(json.writeStartObject().writeNumberProperty("index", index), response));
              json.writeEndArray();
            });
    String problem = new String((byte[]) requireNonNull(first.body()), UTF_8);
    String members = problem.substring(0, problem.lastIndexOf('}'));
    return first.body((members + ",\"failed\":" + new String(failed, UTF_8) + "}").getBytes(UTF_8));
  }

  /** Writes the members of a result, and ends its object. */
  private static void write(JsonGenerator json, HttpResponse<?> response) {
    HttpHeaders headers = response.getHeaders();
    json.writeNumberProperty("status", response.code());
    for (var member : STRINGS) {
      String value = headers.get(member.header());
      if (value != null) {
        json.writeName(member.name()).writeString(value);
      }
    }
    for (var member : LITERALS) {
      String value = headers.get(member.header());
      if (value != null) {
        json.writeName(member.name()).writeRawValue(value);
      }
    }
    if (response.body() instanceof byte[] problem) {
      json.writeName("problem").writeRawValue(new String(problem, UTF_8));
    }
    json.writeEndObject();
  }
}
