package io.replog.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.replog.client.NamedStream.AppendOptions;
import io.replog.client.NamedStream.Settings;
import java.util.Base64;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;

/** One write of {@link ReplogClient#commit} or {@link Claim#finish}. This class is immutable. */
public final class Write {
  private enum Kind {
    APPEND,
    CREATE_OR_CLOSE,
    CONDITION,
    POSITION
  }

  private final String stream;
  private final Kind kind;

  /** Where the stream must end, or the reader's new position. */
  private final @Nullable String at;

  private final Consumer<JsonGenerator> members;

  /** Writes the members of {@code create}; null unless the write creates its stream. */
  private final @Nullable Consumer<JsonGenerator> creation;

  private final boolean closes;

  private Write(
      String stream,
      Kind kind,
      @Nullable String at,
      Consumer<JsonGenerator> members,
      @Nullable Consumer<JsonGenerator> creation,
      boolean closes) {
    this.stream = Json.encodable(stream, "the stream's name");
    this.kind = kind;
    this.at = at;
    this.members = members;
    this.creation = creation;
    this.closes = closes;
  }

  /** Appends a body as it is. A commit has at most one append for each stream. */
  public static Write append(String stream, String contentType, byte[] data) {
    return append(stream, AppendOptions.NONE, contentType, data);
  }

  /**
   * Like {@link NamedStream#appendWith}.
   *
   * @throws IllegalArgumentException if the data is empty, or the options have a key
   */
  public static Write append(
      String stream, AppendOptions options, String contentType, byte[] data) {
    if (options.key() != null) {
      throw new IllegalArgumentException(
          "key is an option of commit, and covers all its writes; job.finish needs none");
    }
    requireData(contentType, data);
    String base64 = Base64.getEncoder().encodeToString(data);
    return new Write(
        stream,
        Kind.APPEND,
        options.at(),
        out ->
            out.writeStringProperty("contentType", contentType)
                .writeStringProperty("base64", base64),
        options.create() ? options.settings()::write : null,
        false);
  }

  /** Creates an empty stream, unless it exists with the same settings. */
  public static Write create(String stream, String contentType, Settings settings) {
    requireNonNull(contentType, "contentType");
    requireNonNull(settings, "settings");
    Consumer<JsonGenerator> creation =
        out -> settings.write(out.writeStringProperty("contentType", contentType));
    return new Write(stream, Kind.CREATE_OR_CLOSE, null, _ -> {}, creation, false);
  }

  /** Ends a stream for good. */
  public static Write close(String stream) {
    return new Write(stream, Kind.CREATE_OR_CLOSE, null, _ -> {}, null, true);
  }

  /**
   * Like {@link #close}, and lets the commit fail with 412 unless the stream ends at the offset.
   */
  public static Write closeAt(String stream, String at) {
    return new Write(
        stream, Kind.CREATE_OR_CLOSE, NamedStream.checkOffset(at), _ -> {}, null, true);
  }

  /** Changes nothing, and lets the commit fail with 412 unless the stream ends at this offset. */
  public static Write expect(String stream, String at) {
    return new Write(stream, Kind.CONDITION, NamedStream.checkOffset(at), _ -> {}, null, false);
  }

  /** Like {@link NamedStream#move}. */
  public static Write position(String stream, String reader, String from, String to) {
    NamedStream.checkOffset(from); // the node would take null for a write without a condition
    return new Write(
        stream,
        Kind.POSITION,
        to,
        out ->
            out.writeStringProperty("reader", reader)
                .writeStringProperty("from", from)
                .writeStringProperty("position", to),
        null,
        false);
  }

  /**
   * Returns a write that also closes the stream.
   *
   * @throws IllegalStateException for a write from {@link #expect} or {@link #position}
   */
  public Write andClose() {
    if (kind == Kind.CONDITION || kind == Kind.POSITION) {
      throw new IllegalStateException("a condition or a position closes no stream; add a close");
    }
    return new Write(stream, kind, at, members, creation, true);
  }

  public String stream() {
    return stream;
  }

  /** Beside {@code create} or {@code close}, a node would take an empty append for none. */
  static void requireData(String contentType, byte[] data) {
    if (data.length == 0 || (StreamPage.isJson(contentType) && isEmptyArray(data))) {
      throw new IllegalArgumentException("an append needs at least one value or byte");
    }
  }

  private static boolean isEmptyArray(byte[] json) {
    for (byte one : json) {
      if (one != '[' && one != ']' && !Character.isWhitespace(one)) {
        return false;
      }
    }
    return new String(json, UTF_8).matches("\\s*\\[\\s*]\\s*");
  }

  boolean isAppend() {
    return kind == Kind.APPEND;
  }

  boolean creates() {
    return creation != null;
  }

  /** Returns an offset that is safe as the next condition if no node names the stream's end. */
  String safeOffset() {
    return at == null ? NamedStream.BEGINNING : at;
  }

  /** Writes the members of this write's JSON object, except {@code create}. */
  void writeMembers(JsonGenerator out) {
    members.accept(out.writeStringProperty("stream", stream));
    if (at != null && kind != Kind.POSITION) {
      out.writeStringProperty("at", at);
    }
    if (closes) {
      out.writeBooleanProperty("close", true);
    }
  }

  /** Writes the members of {@code create}. */
  void writeCreation(JsonGenerator out) {
    requireNonNull(creation).accept(out);
  }
}
