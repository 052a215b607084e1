package io.replog.http.append;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.micronaut.http.HttpHeaders;
import io.micronaut.http.MediaType;
import io.netty.handler.codec.http.HttpMethod;
import io.replog.core.stream.Caps;
import io.replog.core.stream.JsonSpan;
import io.replog.core.stream.Offset;
import io.replog.core.stream.Producer;
import io.replog.core.stream.RowChange;
import io.replog.core.stream.StatedSettings;
import io.replog.core.stream.StreamBody;
import io.replog.core.stream.StreamRequest;
import io.replog.core.stream.StreamRequest.Action;
import io.replog.core.stream.StreamRequest.ForkOf;
import io.replog.core.stream.StreamSettings;
import io.replog.http.problem.ProblemException;
import io.replog.http.request.AppendHeaders;
import io.replog.http.request.CapHeaders;
import io.replog.http.request.ContentType;
import io.replog.http.request.QueryParameters;
import io.replog.http.request.Rfc3339;
import io.replog.http.request.StreamPath;
import io.replog.text.Mark;
import io.replog.text.ProducerIds;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses the headers and the body of a request that changes a stream, by the Durable Streams
 * protocol. Its errors name the invalid header.
 */
final class StreamRequestReader {
  static final String CLOSED = "Stream-Closed";
  static final String PRODUCER_EPOCH = "Producer-Epoch";
  static final String PRODUCER_SEQ = "Producer-Seq";
  static final String PRODUCER_ID = "Producer-Id";
  private static final String SEQ = "Stream-Seq";
  private static final String CREATE = "Replog-Create";
  private static final String RETENTION = "Replog-Retention";
  private static final String TTL = "Stream-TTL";
  private static final String EXPIRES_AT = "Stream-Expires-At";
  private static final String FORKED_FROM = "Stream-Forked-From";
  private static final String FORK_OFFSET = "Stream-Fork-Offset";
  private static final String FORK_SUB_OFFSET = "Stream-Fork-Sub-Offset";

  /** All headers that this class reads. */
  static final List<String> HEADERS =
      List.of(
          HttpHeaders.CONTENT_TYPE,
          HttpHeaders.IF_MATCH,
          AppendHeaders.IDEMPOTENCY_KEY,
          CREATE,
          RETENTION,
          CapHeaders.APPENDS,
          CapHeaders.BYTES,
          CapHeaders.AGE,
          CLOSED,
          PRODUCER_ID,
          PRODUCER_EPOCH,
          PRODUCER_SEQ,
          SEQ,
          TTL,
          EXPIRES_AT,
          FORKED_FROM,
          FORK_OFFSET,
          FORK_SUB_OFFSET);

  private static final List<String> FOREIGN_PARAMETERS =
      List.of("w", "expectedSequence", "body", "import", "offset", "before", "last", "limit");

  /** The largest whole number that JavaScript keeps exactly. */
  static final long MAX_NUMBER = (1L << 53) - 1;

  private static final int MAX_OFFSET_BODY_BYTES = 4096;

  private static final Pattern NUMBER = Pattern.compile("0|[1-9][0-9]{0,15}");

  /** The {@code ETag} of a read has the offset after its page. A proxy may weaken or extend it. */
  private static final Pattern ENTITY_TAG =
      Pattern.compile("(?:W/)?\"?(?:[\\w-]*+:){0,8}(\\d{16}-[0-9a-f]{8})(?:[:-][\\w:-]*)?\"?");

  private static final Pattern MEDIA_TYPE =
      Pattern.compile("[\\w!#$%&'*+.^`|~-]+/[\\w!#$%&'*+.^`|~-]+[ \\t]*(;[\\t -~]*)?");

  private final HttpHeaders headers;

  private StreamRequestReader(HttpHeaders headers) {
    this.headers = headers;
  }

  /**
   * Parses a request.
   *
   * @param method PUT, POST or DELETE
   * @throws ProblemException 400, if the request is not valid
   */
  static Action read(HttpMethod method, StreamTarget target, HttpHeaders headers, byte[] body) {
    var reader = new StreamRequestReader(headers);
    boolean isPut = method.equals(HttpMethod.PUT);
    try {
      return switch (target) {
        case StreamTarget.Stream _ when isPut -> reader.create(body);
        case StreamTarget.Stream _ when method.equals(HttpMethod.POST) -> reader.append(body);
        case StreamTarget.Stream _ -> new StreamRequest.Delete(reader.ifMatch());
        case StreamTarget.Start _ -> new StreamRequest.Cut(offsetIn(body));
        case StreamTarget.Lifetime _ -> reader.lifetime(isPut);
        case StreamTarget.Position(String name, _) ->
            new StreamRequest.StoreReader(name, isPut ? offsetIn(body) : null, reader.ifMatch());
      };
    } catch (IllegalArgumentException e) { // the format's checks have messages for clients
      throw ProblemException.invalid(String.valueOf(e.getMessage()));
    }
  }

  /**
   * Rejects the parameters of messages and of reads that would change what a write stores or
   * deletes. The protocol makes a server ignore all others.
   *
   * @throws ProblemException 400
   */
  static void checkQuery(String target) {
    if (target.indexOf('?') < 0) {
      return;
    }
    for (String parameter : target.substring(target.indexOf('?') + 1).split("&", -1)) {
      String name = QueryParameters.find(parameter.replaceFirst("=.*", ""), FOREIGN_PARAMETERS);
      if (name != null && !parameter.matches("(?i)w=(1|majority)")) {
        throw ProblemException.invalid(
            ("a write to a stream does not apply the parameter \"%s\", and has changed nothing. It"
                    + " always waits for a majority, takes its condition in If-Match, and deletes a"
                    + " part of a stream only by PUT /v1/starts/NAME")
                .formatted(name));
      }
    }
  }

  private Action create(byte[] bytes) {
    String type = contentType();
    StatedSettings settings = settings();
    if (!"*".equals(requireNonNullElse(header(HttpHeaders.IF_NONE_MATCH, String::strip), "*"))) {
      throw ProblemException.invalid("If-None-Match must be *, or left out");
    }
    return new StreamRequest.Create(
        type == null ? null : StreamInput.typeOfStream(type),
        type == null ? StreamBody.of(bytes, false) : StreamInput.firstBody(type, bytes),
        closes(),
        settings.ttlSeconds(),
        settings.expiresAtMillis(),
        fork(),
        settings.trimmedWithLog(),
        settings.caps());
  }

  private Action lifetime(boolean isPut) {
    if (isPut && !headers.contains(TTL) && !headers.contains(EXPIRES_AT)) {
      throw ProblemException.invalid(
          "PUT needs the header %s or %s; DELETE ends the expiry".formatted(TTL, EXPIRES_AT));
    }
    return new StreamRequest.SetLifetime(ttl(), expiresAt(), ifMatch());
  }

  private StatedSettings settings() {
    return new StatedSettings(
        ttl(),
        expiresAt(),
        header(RETENTION, StreamRequestReader::checkRetention) != null,
        new Caps(
            cap(CapHeaders.APPENDS, MAX_NUMBER),
            cap(CapHeaders.BYTES, MAX_NUMBER),
            cap(CapHeaders.AGE, StreamRequest.MAX_TTL_SECONDS)));
  }

  private @Nullable Long ttl() {
    return number(TTL, StreamRequest.MAX_TTL_SECONDS);
  }

  private @Nullable Long expiresAt() {
    Long millis = header(EXPIRES_AT, time -> Rfc3339.millis(EXPIRES_AT, time));
    if (millis != null && headers.contains(TTL)) {
      throw ProblemException.invalid("give %s or %s, not both".formatted(TTL, EXPIRES_AT));
    }
    return millis;
  }

  private Action append(byte[] bytes) {
    Producer producer = producer();
    String seq = header(SEQ, RowChange::checkSeq);
    boolean closes = closes();
    if (bytes.length == 0 && !closes) {
      throw ProblemException.invalid(
          "the body is empty; send data, or close the stream with " + CLOSED + ": true");
    }
    String type = bytes.length == 0 ? null : contentType();
    StreamRequest.Append append =
        StreamInput.append(type, bytes, closes, producer, seq, ifMatch(), settings())
            .traced(headers.get(AppendTraces.TRACEPARENT));
    StreamRequest.Create create = header(CREATE, json -> creation(json, type));
    if (create != null && !append.stated().equals(StatedSettings.NONE)) {
      throw ProblemException.invalid(
          "beside %1$s, the stream's expiry, caps and retention belong into that header, such as %1$s: {\"ttl\":60}"
              .formatted(CREATE));
    }
    return create == null ? append : append.creating(create);
  }

  private static StreamRequest.Create creation(String json, @Nullable String typeOfData) {
    JsonSpan object;
    try {
      object = JsonSpan.of(json.getBytes(UTF_8));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("it must be a JSON object, such as {\"ttl\":60}", e);
    }
    return WritesReader.creation(
        object, requireNonNullElse(typeOfData, MediaType.APPLICATION_JSON), false);
  }

  private static Offset offsetIn(byte[] sent) {
    if (sent.length > MAX_OFFSET_BODY_BYTES) {
      throw ProblemException.invalid(
          "the body must be an offset, but has " + sent.length + " bytes");
    }
    byte[] body = ContentType.of(null).toUtf8(sent);
    int from = Mark.lengthInUtf8(body);
    try {
      return offset(new String(body, from, body.length - from, UTF_8).strip());
    } catch (IllegalArgumentException e) {
      throw ProblemException.invalid("the body must be an offset: " + e.getMessage());
    }
  }

  /** A star matches every stream that exists, and the request fails for any other anyway. */
  private @Nullable Offset ifMatch() {
    return "*".equals(header(HttpHeaders.IF_MATCH, Function.identity()))
        ? null
        : header(HttpHeaders.IF_MATCH, StreamRequestReader::offsetOfTag);
  }

  private static Offset offsetOfTag(String text) {
    if (text.contains(",")) {
      throw new IllegalArgumentException("If-Match must have one offset or ETag, not a list");
    }
    Matcher tag = ENTITY_TAG.matcher(text);
    return offset(tag.matches() ? tag.group(1) : text);
  }

  /** An entity tag and a JSON string have quotes. */
  private static Offset offset(String text) {
    boolean isQuoted = text.length() > 1 && text.startsWith("\"") && text.endsWith("\"");
    return Offset.parse(isQuoted ? text.substring(1, text.length() - 1) : text);
  }

  static String checkRetention(String value) {
    if (!value.equalsIgnoreCase("log")) {
      throw new IllegalArgumentException(RETENTION + " must be log, or left out");
    }
    return value;
  }

  /** The protocol makes a server ignore every other value. */
  private boolean closes() {
    return "true".equalsIgnoreCase(header(CLOSED, Function.identity()));
  }

  private @Nullable String contentType() {
    String type = header(HttpHeaders.CONTENT_TYPE, Function.identity());
    return type == null || type.isEmpty() ? null : checkType(type);
  }

  static String checkType(String type) {
    if (!MEDIA_TYPE.matcher(StreamSettings.checkContentType(type)).matches()) {
      throw new IllegalArgumentException("Content-Type must be a media type, such as text/plain");
    }
    return type;
  }

  private @Nullable Producer producer() {
    String id = header(PRODUCER_ID, Producer::checkId);
    Long epoch = number(PRODUCER_EPOCH, MAX_NUMBER);
    Long seq = number(PRODUCER_SEQ, MAX_NUMBER);
    if (id != null && epoch != null && seq != null) {
      return new Producer(id, epoch, seq);
    } else if (id != null || epoch != null || seq != null) {
      throw ProblemException.invalid(
          "give all of %s, %s and %s, or none"
              .formatted(PRODUCER_ID, PRODUCER_EPOCH, PRODUCER_SEQ));
    }
    return header(AppendHeaders.IDEMPOTENCY_KEY, StreamRequestReader::producerOfKey);
  }

  private static Producer producerOfKey(String value) {
    String key = requireNonNull(AppendHeaders.key(List.of(value)));
    return new Producer(Producer.checkId(ProducerIds.ofKey(key)), 0, 0);
  }

  private @Nullable ForkOf fork() {
    String source = header(FORKED_FROM, StreamPath::name);
    Offset offset = header(FORK_OFFSET, Offset::parse);
    Long subOffset = number(FORK_SUB_OFFSET, MAX_NUMBER);
    if (source != null) {
      return new ForkOf(source, offset, subOffset == null ? 0 : subOffset);
    } else if (offset != null || subOffset != null) {
      throw ProblemException.invalid(
          "%s and %s need %s".formatted(FORK_OFFSET, FORK_SUB_OFFSET, FORKED_FROM));
    }
    return null;
  }

  private long cap(String name, long max) {
    return requireNonNullElse(number(name, 1, max), 0L);
  }

  private @Nullable Long number(String name, long max) {
    return number(name, 0, max);
  }

  private @Nullable Long number(String name, long min, long max) {
    return header(name, text -> wholeNumber(name, text, min, max));
  }

  static long wholeNumber(String name, String text, long min, long max) {
    long value = NUMBER.matcher(text).matches() ? Long.parseLong(text) : -1;
    if (value < min || value > max) {
      throw new IllegalArgumentException(
          "%s must be a whole number from %d to %d, without a sign or leading zeros"
              .formatted(name, min, max));
    }
    return value;
  }

  /** Parses a header that may occur once. Returns null if the request does not have it. */
  private <T> @Nullable T header(String name, Function<String, T> parser) {
    if (!headers.contains(name)) {
      return null;
    }
    List<String> values = headers.getAll(name);
    if (values.size() > 1) {
      throw ProblemException.invalid("the header " + name + " must not be repeated");
    }
    try {
      return parser.apply(values.getFirst());
    } catch (IllegalArgumentException | ProblemException e) {
      String why = String.valueOf(e.getMessage());
      throw ProblemException.invalid(why.startsWith(name) ? why : name + " is not valid: " + why);
    }
  }
}
