package io.replog.http.problem;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.micronaut.http.HttpHeaders;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.MediaType;
import io.micronaut.http.MutableHttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;

/**
 * An HTTP error in the problem details format of RFC 9457. Controllers return its {@link
 * #response}, or throw it in a {@link ProblemException}.
 *
 * @param detail what went wrong with this request, and which values are allowed
 * @param facts additional JSON fields: strings, numbers, booleans and lists of strings
 */
public record Problem(Kind kind, String detail, Map<String, Object> facts) {
  public static final MediaType MEDIA_TYPE = MediaType.of("application/problem+json");

  private static final String RETRY_AFTER_SECONDS = "1";

  /**
   * All problem types of the API. The type URI contains the constant's name in lower case, so a
   * renamed constant changes the API.
   */
  public enum Kind {
    INVALID_REQUEST(HttpStatus.BAD_REQUEST, "The request is not valid"),
    UNAUTHENTICATED(HttpStatus.UNAUTHORIZED, "Authentication required"),
    FORBIDDEN(HttpStatus.FORBIDDEN, "Permission denied"),
    CROSS_SITE(HttpStatus.FORBIDDEN, "The request comes from another web site"),
    PRODUCER_FENCED(HttpStatus.FORBIDDEN, "The producer has a newer epoch"),
    NOT_FOUND(HttpStatus.NOT_FOUND, "Not found"),
    METHOD_NOT_ALLOWED(HttpStatus.METHOD_NOT_ALLOWED, "The resource does not support this method"),
    NOT_ACCEPTABLE(HttpStatus.NOT_ACCEPTABLE, "None of the accepted media types can be served"),
    NOT_COMMITTED(HttpStatus.CONFLICT, "The entry is not committed yet"),
    TRIMMED(HttpStatus.GONE, "The entry has been trimmed"),
    COMPACTED(HttpStatus.GONE, "The list would run into a hole of the compacted log"),
    GONE(HttpStatus.GONE, "The stream or its data is gone"),
    LOG_TRUNCATED(HttpStatus.CONFLICT, "The log does not have the entry at this cursor"),
    CONFLICT(HttpStatus.CONFLICT, "The request conflicts with the current state"),
    SEQUENCE_MISMATCH(HttpStatus.PRECONDITION_FAILED, "The expected sequence is not the next one"),
    OFFSET_MISMATCH(
        HttpStatus.PRECONDITION_FAILED, "The offset in If-Match is not the current one"),
    STREAM_EXISTS(HttpStatus.PRECONDITION_FAILED, "The stream exists already"),
    TOO_SLOW(HttpStatus.REQUEST_TIMEOUT, "The request took too long"),
    TOO_LARGE(HttpStatus.REQUEST_ENTITY_TOO_LARGE, "The request is too large"),
    URI_TOO_LONG(HttpStatus.REQUEST_URI_TOO_LONG, "The request line is too long"),
    UNSUPPORTED_MEDIA_TYPE(HttpStatus.UNSUPPORTED_MEDIA_TYPE, "The media type is not supported"),
    NOT_MASTER(HttpStatus.MISDIRECTED_REQUEST, "This node is not the master"),
    UNKNOWN_HOST(HttpStatus.MISDIRECTED_REQUEST, "This node does not have this host name"),
    OTHER_CLUSTER(HttpStatus.MISDIRECTED_REQUEST, "This node does not belong to this cluster"),
    KEY_REUSED(HttpStatus.UNPROCESSABLE_ENTITY, "The idempotency key belongs to another message"),
    WAIT_REFUSED(HttpStatus.UNPROCESSABLE_ENTITY, "The master cannot defer or park the job"),
    HEADERS_TOO_LARGE(HttpStatus.REQUEST_HEADER_FIELDS_TOO_LARGE, "The headers are too large"),
    INTERNAL_ERROR(HttpStatus.INTERNAL_SERVER_ERROR, "Internal error"),
    INJECTED_FAULT(HttpStatus.INTERNAL_SERVER_ERROR, "Injected fault"),
    NO_QUORUM(HttpStatus.SERVICE_UNAVAILABLE, "Too few secondaries are available"),
    NOT_CERTIFIED(HttpStatus.SERVICE_UNAVAILABLE, "Too few nodes have signed the entry"),
    NOT_ACTIVE(HttpStatus.SERVICE_UNAVAILABLE, "No active master is available"),
    NODE_UNREACHABLE(HttpStatus.BAD_GATEWAY, "The other node does not respond"),
    OVERLOADED(HttpStatus.SERVICE_UNAVAILABLE, "The node is overloaded"),
    DISK_FAILED(HttpStatus.SERVICE_UNAVAILABLE, "The disk failed"),
    LOG_DAMAGED(HttpStatus.SERVICE_UNAVAILABLE, "The log of this node is damaged"),
    ARCHIVE_UNAVAILABLE(HttpStatus.SERVICE_UNAVAILABLE, "The archive is not available"),
    BEHIND(HttpStatus.SERVICE_UNAVAILABLE, "The log of this node is behind"),
    ROLLED_BACK(HttpStatus.SERVICE_UNAVAILABLE, "The log was truncated during the read"),
    UNKNOWN_OUTCOME(HttpStatus.GATEWAY_TIMEOUT, "The outcome of the append is unknown"),
    DISK_FULL(HttpStatus.INSUFFICIENT_STORAGE, "No room for entries"),
    OTHER_ERROR(HttpStatus.BAD_REQUEST, "The request failed");

    private final HttpStatus status;
    private final String title;

    Kind(HttpStatus status, String title) {
      this.status = status;
      this.title = title;
    }

    public HttpStatus status() {
      return status;
    }

    /**
     * Returns whether a response of this or another node is such a problem. The type comes first.
     */
    public boolean matches(HttpResponse<?> response) {
      return response.code() == status.getCode()
          && response.body() instanceof byte[] body
          && new String(body, UTF_8).startsWith("{\"type\":\"" + uri() + "\"");
    }

    private String uri() {
      return "urn:replog:problem:" + name().toLowerCase(java.util.Locale.ROOT).replace('_', '-');
    }
  }

  public Problem {
    detail = encodable(detail);
  }

  public Problem(Kind kind, String detail) {
    this(kind, detail, Map.of());
  }

  public static Problem invalid(String detail) {
    return new Problem(Kind.INVALID_REQUEST, detail);
  }

  public static Problem notFound(String detail) {
    return new Problem(Kind.NOT_FOUND, detail);
  }

  public static Problem compactionOff() {
    return new Problem(
        Kind.CONFLICT,
        "caps, cuts and erasure need compaction, but the active master has"
            + " replog.compaction.enabled=false");
  }

  /** Rejects a read of an entry before {@code firstSequence}, the first entry of the log. */
  public static Problem trimmed(long sequence, long firstSequence) {
    return new Problem(
            Kind.TRIMMED,
            "entry %d has been trimmed; the log begins with entry %d"
                .formatted(sequence, firstSequence))
        .with("firstSequence", firstSequence);
  }

  /**
   * Rejects a request that only the active master can serve.
   *
   * @param active URL of the active master, null if this node does not know it
   */
  public static Problem notMaster(@Nullable String active) {
    return active == null
        ? new Problem(
            Kind.NOT_MASTER,
            "this node is not the active master, and knows of none; GET /cluster or 'replog status'"
                + " says why")
        : new Problem(Kind.NOT_MASTER, "ask the active master at " + active).with("active", active);
  }

  /** Rejects a request because the master reaches too few copies for a majority. */
  public static Problem noQuorum(int needed, int available) {
    return noQuorum(needed, available, null);
  }

  /** Like {@link #noQuorum(int, int)}, with a text that names the silent secondaries. */
  public static Problem noQuorum(int needed, int available, @Nullable String missing) {
    return new Problem(
            Kind.NO_QUORUM,
            "a majority needs %d copies, %d available: the log is read-only%s"
                .formatted(needed, available, missing == null ? "" : "; " + missing))
        .with("needed", needed)
        .with("available", available);
  }

  /** Rejects an append because {@code limit} appends are already waiting. */
  public static Problem overloaded(int limit) {
    return new Problem(Kind.OVERLOADED, limit + " appends may wait, and no place is left")
        .with("limit", limit);
  }

  /** Returns a copy with one additional JSON field. */
  public Problem with(String member, Object value) {
    Map<String, Object> more = new LinkedHashMap<>(facts);
    more.put(member, value);
    return new Problem(kind, detail, more);
  }

  public MutableHttpResponse<byte[]> response() {
    return writeTo(HttpResponse.status(kind.status), kind.status);
  }

  /** Writes this problem into the body of a response that already has its status. */
  public MutableHttpResponse<byte[]> writeTo(MutableHttpResponse<?> response, HttpStatus status) {
    if (status == HttpStatus.SERVICE_UNAVAILABLE) {
      response.header(HttpHeaders.RETRY_AFTER, RETRY_AFTER_SECONDS);
    }
    // a browser would keep a 410 for ever, although a restore can bring the entry back
    response.getHeaders().set(HttpHeaders.CACHE_CONTROL, "no-store");
    return response.contentType(MEDIA_TYPE).body(Json.bytes(json -> write(json, status)));
  }

  /** Returns this problem as JSON on one line. */
  public byte[] json() {
    return Json.bytes(json -> write(json, kind.status));
  }

  private void write(JsonGenerator json, HttpStatus status) {
    json.writeStartObject();
    json.writeStringProperty("type", kind.uri());
    json.writeStringProperty("title", kind.title);
    json.writeNumberProperty("status", status.getCode());
    json.writeStringProperty("detail", detail);
    for (Map.Entry<String, Object> fact : facts.entrySet()) {
      json.writeName(fact.getKey());
      writeFact(json, fact.getValue());
    }
    json.writeEndObject();
  }

  /** Writes a boolean, a whole number or a collection as such, and any other value as text. */
  public static void writeFact(JsonGenerator json, Object fact) {
    switch (fact) {
      case Boolean value -> json.writeBoolean(value);
      case Integer value -> json.writeNumber(value);
      case Long value -> json.writeNumber(value);
      case Collection<?> values -> {
        json.writeStartArray();
        for (Object value : values) {
          writeFact(json, value);
        }
        json.writeEndArray();
      }
      default -> json.writeString(encodable(fact.toString()));
    }
  }

  /** Replaces unpaired surrogates, which a request may contain and UTF-8 cannot encode. */
  private static String encodable(String text) {
    return new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.UTF_8);
  }
}
