package io.replog.http.append;

import static io.replog.http.append.JsonMembers.invalid;
import static io.replog.http.append.JsonMembers.required;
import static io.replog.http.append.StreamRequestReader.MAX_NUMBER;
import static java.util.Objects.requireNonNullElse;

import io.micronaut.http.MediaType;
import io.replog.core.stream.Call;
import io.replog.core.stream.Caps;
import io.replog.core.stream.JsonSpan;
import io.replog.core.stream.Offset;
import io.replog.core.stream.Producer;
import io.replog.core.stream.StatedSettings;
import io.replog.core.stream.StreamBody;
import io.replog.core.stream.StreamName;
import io.replog.core.stream.StreamRequest;
import io.replog.core.stream.StreamRequest.Action;
import io.replog.core.stream.StreamRequest.Create;
import io.replog.core.stream.Traceparent;
import io.replog.http.problem.ProblemException;
import io.replog.http.request.Rfc3339;
import io.replog.http.request.StreamPath;
import io.replog.text.ProducerIds;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Parses the body of {@code POST /v1/writes} into the requests that single writes would be. */
final class WritesReader {
  static final int MAX_WRITES = 1000;

  private static final List<String> OF_WRITE =
      List.of(
          "stream",
          "append",
          "base64",
          "contentType",
          "at",
          "close",
          "key",
          "producer",
          "create",
          "traceparent",
          "reader",
          "from",
          "position");
  private static final List<String> OF_PRODUCER = List.of("id", "epoch", "seq");
  private static final List<String> OF_CREATE =
      List.of(
          "contentType",
          "ttl",
          "expiresAt",
          "retention",
          "maxAppends",
          "maxBytes",
          "maxAge",
          "call",
          "callAgeMs");

  private final JsonMembers write;

  private WritesReader(JsonSpan write) {
    this.write = new JsonMembers("a write", write, OF_WRITE);
  }

  /** A request's body, whose writes are still unparsed. */
  record Body(List<JsonSpan> writes, boolean isAtomic) {}

  /**
   * Splits a body into its writes.
   *
   * @throws ProblemException 400
   */
  static Body split(byte[] body) {
    try {
      var members = new JsonMembers("the body", JsonSpan.of(body), List.of("writes", "atomic"));
      JsonSpan array = required("writes", members.get("writes"));
      if (!array.isArray()) {
        throw invalid("writes", "must be an array");
      }
      List<JsonSpan> writes = new ArrayList<>();
      array.forEachElement(
          write -> {
            if (writes.size() == MAX_WRITES) {
              throw invalid("writes", "may have at most " + MAX_WRITES + " writes");
            }
            writes.add(write);
          });
      if (writes.isEmpty()) {
        throw invalid("writes", "must have at least one write");
      }
      return new Body(writes, members.isTrue("atomic"));
    } catch (IllegalArgumentException e) {
      throw ProblemException.invalid(String.valueOf(e.getMessage()));
    }
  }

  /**
   * Parses one write.
   *
   * @param token name of the client's token, null if clients need no token
   * @throws ProblemException 400
   */
  static StreamRequest read(JsonSpan write, boolean isAtomic, @Nullable String token) {
    try {
      var reader = new WritesReader(write);
      String name = required("stream", reader.write.text("stream", StreamName::check));
      Action action = reader.write.has("reader") ? reader.position() : reader.change(isAtomic);
      return new StreamRequest(name, action, null, token);
    } catch (IllegalArgumentException e) {
      throw ProblemException.invalid(String.valueOf(e.getMessage()));
    }
  }

  private Action position() {
    write.forbid(
        "does not go with \"reader\"; a position is a write of its own",
        "append",
        "base64",
        "contentType",
        "at",
        "close",
        "key",
        "producer",
        "create");
    return new StreamRequest.StoreReader(
        required(
            "reader", write.text("reader", name -> StreamPath.reader(StreamName.toPath(name)))),
        required("position", write.text("position", Offset::parse)),
        write.text("from", Offset::parse));
  }

  private Action change(boolean isAtomic) {
    write.forbid("needs \"reader\"", "from", "position");
    byte[] data = data();
    String type =
        write.has("base64")
            ? required("contentType", write.text("contentType", StreamRequestReader::checkType))
            : MediaType.APPLICATION_JSON;
    boolean closes = write.isTrue("close");
    JsonSpan create = write.get("create");
    if (data.length == 0 && create != null) {
      write.forbid("needs data to append", "at", "key", "producer");
      return creation(create, type, closes);
    }
    if (isAtomic && write.has("at") && !write.has("append") && !write.has("base64") && !closes) {
      write.forbid("needs data to append", "key", "producer");
      return new StreamRequest.Expect(required("at", write.text("at", Offset::parse)));
    }
    if (data.length == 0 && !closes) {
      throw new IllegalArgumentException(
          "a write needs data in \"append\" or \"base64\", or \"create\", \"close\" or \"reader\"");
    }
    StreamRequest.Append append =
        StreamInput.append(
                type,
                data,
                closes,
                producer(),
                null,
                write.text("at", Offset::parse),
                StatedSettings.NONE)
            .traced(traceparent());
    return create == null ? append : append.creating(creation(create, type, false));
  }

  /** Returns null for any value that cannot be a traceparent. */
  private @Nullable String traceparent() {
    JsonSpan value = write.get("traceparent");
    return value != null && value.isString() && value.length() == Traceparent.LENGTH + 2
        ? value.toString().replace("\"", "")
        : null;
  }

  private byte[] data() {
    JsonSpan values = write.get("append");
    if (!write.has("base64")) {
      write.forbid("needs \"base64\"; the values in \"append\" are JSON", "contentType");
    }
    if (values == null) {
      return requireNonNullElse(write.base64("base64"), new byte[0]);
    }
    write.forbid("does not go with \"append\"", "base64");
    if (!values.isArray()) {
      throw invalid("append", "must be an array of the values to append");
    }
    return values.bytes();
  }

  private @Nullable Producer producer() {
    JsonSpan object = write.get("producer");
    if (object == null) {
      return write.text("key", key -> new Producer(Producer.checkId(ProducerIds.ofKey(key)), 0, 0));
    }
    write.forbid("does not go with \"producer\"", "key");
    var producer = new JsonMembers("\"producer\"", object, OF_PRODUCER);
    return new Producer(
        required("id", producer.text("id", WritesReader::checkId)),
        required("epoch", producer.number("epoch", 0, MAX_NUMBER)),
        required("seq", producer.number("seq", 0, MAX_NUMBER)));
  }

  /** Only such an id is the same in the header {@code Producer-Id}, whichever program sends it. */
  private static String checkId(String id) {
    for (int i = 0; i < id.length(); i++) {
      if (id.charAt(i) < ' ' || id.charAt(i) > '~') {
        throw new IllegalArgumentException("it must be printable ASCII");
      }
    }
    return Producer.checkId(id);
  }

  /** Parses the member {@code create}, which is also the value of {@code Replog-Create}. */
  static Create creation(JsonSpan object, String typeOfData, boolean closed) {
    var create = new JsonMembers("\"create\"", object, OF_CREATE);
    if (create.has("ttl")) {
      create.forbid("does not go with \"ttl\"", "expiresAt");
    }
    String callId = create.text("call", Call::checkId);
    if (callId == null) {
      create.forbid("needs \"call\"", "callAgeMs");
    }
    return new Create(
        StreamInput.typeOfStream(
            requireNonNullElse(
                create.text("contentType", StreamRequestReader::checkType), typeOfData)),
        StreamBody.EMPTY,
        closed,
        create.number("ttl", 0, StreamRequest.MAX_TTL_SECONDS),
        create.text("expiresAt", time -> Rfc3339.millis("it", time)),
        null,
        create.text("retention", StreamRequestReader::checkRetention) != null,
        new Caps(
            requireNonNullElse(create.number("maxAppends", 1, MAX_NUMBER), 0L),
            requireNonNullElse(create.number("maxBytes", 1, MAX_NUMBER), 0L),
            requireNonNullElse(create.number("maxAge", 1, StreamRequest.MAX_TTL_SECONDS), 0L)),
        false,
        callId == null ? null : new Call(callId, create.number("callAgeMs", 0, MAX_NUMBER)));
  }
}
