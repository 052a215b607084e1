package io.replog.client;

import io.replog.client.NamedStream.AppendOptions;
import io.replog.json.JsonValues;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/** One write of {@link ReplogClient#commit} or {@link Claim#finish}. This class is immutable. */
public final class Write {
  private final String stream;
  private final JsonValues.Content members;

  /** Null unless this is an append. */
  private final @Nullable AppendOptions options;

  private Write(String stream, @Nullable AppendOptions options, JsonValues.Content members) {
    this.stream = Json.encodable(stream, "the stream's name");
    this.options = options;
    this.members = members;
  }

  /** Appends a body as it is. A commit has at most one append for each stream. */
  public static Write append(String stream, String contentType, byte[] data) {
    return append(stream, AppendOptions.NONE, contentType, data);
  }

  /** Like {@link NamedStream#appendWith}. One append may have a key, which covers its commit. */
  public static Write append(
      String stream, AppendOptions options, String contentType, byte[] data) {
    String base64 = Base64.getEncoder().encodeToString(data);
    return new Write(
        stream,
        options,
        out -> {
          out.writeStringProperty("contentType", contentType);
          out.writeStringProperty("base64", base64);
          if (options.at() != null) {
            out.writeStringProperty("at", options.at());
          }
        });
  }

  /** Changes nothing, and lets the commit fail with 412 unless the stream ends at this offset. */
  public static Write expect(String stream, String at) {
    return new Write(stream, null, out -> out.writeStringProperty("at", at));
  }

  /** Like {@link NamedStream#move}. */
  public static Write position(String stream, String reader, String from, String to) {
    return new Write(
        stream,
        null,
        out -> {
          out.writeStringProperty("reader", reader);
          out.writeStringProperty("from", from);
          out.writeStringProperty("position", to);
        });
  }

  public String stream() {
    return stream;
  }

  boolean isAppend() {
    return options != null;
  }

  boolean creates() {
    return options != null && options.create();
  }

  @Nullable String key() {
    return options == null ? null : options.key();
  }

  /** Returns the members of this write's JSON object. */
  JsonValues.Content json(boolean creates) {
    String key = key();
    return out -> {
      out.writeStringProperty("stream", stream);
      members.write(out);
      if (key != null) {
        out.writeStringProperty("key", key);
      }
      if (creates) {
        out.writeObjectPropertyStart("create").writeEndObject();
      }
    };
  }
}
