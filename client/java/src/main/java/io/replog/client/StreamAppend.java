package io.replog.client;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.replog.client.NamedStream.AppendOptions;
import io.replog.client.NamedStream.Written;
import io.replog.client.Retries.Kind;
import java.util.Base64;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;

/** One call of {@link NamedStream#appendWith}, from its first attempt to its result. */
final class StreamAppend {
  private final Retries retries;
  private final NamedStream stream;
  private final AppendOptions options;
  private final String contentType;
  private final byte[] data;
  private final @Nullable String traceparent;
  private final WriteCall call;
  private boolean hasCreatedApart;

  /**
   * Why the separate creation has failed: the stream has other settings, or none may have these.
   */
  private @Nullable ProblemException conflict;

  StreamAppend(
      Retries retries,
      NamedStream stream,
      AppendOptions options,
      String contentType,
      byte[] data,
      @Nullable String traceparent) {
    if (options.create()) {
      Write.requireData(contentType, data);
    }
    this.retries = retries;
    this.stream = stream;
    this.options = options;
    this.contentType = contentType;
    this.data = data;
    this.traceparent = traceparent;
    this.call = new WriteCall(retries, stream, options.key(), Kind.KEYED_WRITE);
  }

  String run() throws ClientException {
    Written written =
        call.sendNumbered(
            this::attempt,
            options.create(),
            e -> e instanceof StreamClosedException ? null : e.problem(),
            Written::isDuplicate);
    String at = options.at();
    if (at == null || !written.isDuplicate() || written.offset().equals(NamedStream.BEGINNING)) {
      return written.offset();
    }
    // a duplicate gets the stream's end, and a caller that went on there would overlook appends
    return options.key() == null ? offsetAfterAppendAt(at) : at;
  }

  private Written attempt(Transport node) throws ClientException {
    try {
      return data.length > SharedWrites.MAX_DATA_BYTES
          ? sendAlone(node)
          : node.writes()
              .append(() -> json(node), this::sendAlone, one -> stream.written(node, one, true));
    } catch (ProblemException e) {
      // after a lost response, a consumer may have read and deleted the stream
      if (e.status() != 404 || !asksToCreate() || call.isInDoubt()) {
        throw e.status() == 404 && conflict != null ? conflict : e;
      }
      createApart();
      if (!retries.currentUrl().equals(node.url())) {
        throw ActiveNode.unavailable("Another node has created the stream"); // try that one
      }
      return attempt(node);
    }
  }

  private boolean asksToCreate() {
    return options.create() && !hasCreatedApart;
  }

  private Written sendAlone(Transport node) throws ClientException {
    String[] headers = {
      "If-Match",
      requireNonNullElse(options.at(), ""),
      "Replog-Create",
      asksToCreate() ? Json.write(this::writeCreation) : "",
      Spans.TRACEPARENT,
      requireNonNullElse(traceparent, "")
    };
    return stream.written(
        node, stream.postAs(node, requireNonNull(call.numbers()), contentType, data, headers));
  }

  /** A generator for each write would take the buffers of hundreds of threads through the cache. */
  private String json(Transport node) {
    var json = new StringBuilder(256 + data.length * 4 / 3);
    json.append("{\"stream\":").append(Json.quote(stream.name()));
    json.append(",\"contentType\":").append(Json.quote(contentType));
    json.append(",\"base64\":\"").append(Base64.getEncoder().encodeToString(data));
    json.append("\",\"producer\":").append(requireNonNull(call.numbers()).json());
    if (options.at() != null) {
      json.append(",\"at\":").append(Json.quote(options.at()));
    }
    if (traceparent != null && node.traceSupport().isAssumed()) {
      json.append(",\"traceparent\":").append(Json.quote(traceparent));
    }
    if (asksToCreate()) {
      json.append(",\"create\":").append(Json.write(this::writeCreation));
    }
    return json.append('}').toString();
  }

  private void writeCreation(JsonGenerator out) {
    options.settings().write(out);
    call.writeIdentity(out);
  }

  /** A node of 0.13.0 ignores the header {@code Replog-Create}, and a proxy may remove it. */
  private void createApart() throws ClientException {
    hasCreatedApart = true;
    boolean hasCaps = true;
    try {
      hasCaps = stream.put(contentType, options.settings(), false);
    } catch (ClientException e) {
      if (!(e instanceof ProblemException refused) || e.status() != 409) {
        e.setFinal(false);
        throw e;
      }
      conflict = refused;
    }
    if (!hasCaps) {
      throw NamedStream.withoutCaps();
    }
  }

  /** Falls back to {@code at}, with which the caller's next conditional append fails. */
  private String offsetAfterAppendAt(String at) {
    try {
      HistoryPage page = stream.untraced().history().after(at, 1);
      return page.start().equals(at) || page.start().startsWith(StreamHistory.NO_APPENDS)
          ? page.nextOffset()
          : at;
    } catch (ClientException unreadable) {
      return at; // the append is stored, so the call must succeed
    }
  }
}
