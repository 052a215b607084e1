package io.replog.client;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;

/**
 * A request to append one or more messages. The node uses its default for a value that is null.
 *
 * @param messages at least one message; the node appends several messages atomically
 * @param w the write concern: a number of copies, {@code majority}, {@code all} or {@code
 *     certified}
 * @param journal whether a copy counts only when it is fsynced. If not, the power cut of one
 *     machine can lose an append that a majority had
 * @param timeout how long the node waits for the copies
 * @param key the idempotency key, by which the node recognizes a repeated append
 * @param expectedSequence the sequence that the first message must get; otherwise the node appends
 *     nothing
 */
public record Append(
    List<String> messages,
    @Nullable String w,
    @Nullable Boolean journal,
    @Nullable Duration timeout,
    @Nullable String key,
    @Nullable Long expectedSequence) {
  /** Creates an append without an expected sequence. */
  public Append(
      List<String> messages,
      @Nullable String w,
      @Nullable Boolean journal,
      @Nullable Duration timeout,
      @Nullable String key) {
    this(messages, w, journal, timeout, key, null);
  }

  public Append {
    messages = List.copyOf(messages);
    if (messages.isEmpty()) {
      throw new IllegalArgumentException("an append has at least one message");
    }
    for (String message : messages) {
      Json.encodable(message, "a message");
    }
    if (key != null) {
      Json.encodable(key, "the key");
    }
  }

  /** Creates an append of one message with the defaults of the node. */
  public static Append of(String message) {
    return new Append(List.of(message), null, null, null, null);
  }

  /**
   * Returns a copy with this write concern: a number, {@code majority}, {@code all} or {@code
   * certified}.
   */
  public Append withW(String writeConcern) {
    return new Append(messages, writeConcern, journal, timeout, key, expectedSequence);
  }

  /** Returns a copy with this timeout. */
  public Append withTimeout(Duration newTimeout) {
    return new Append(messages, w, journal, newTimeout, key, expectedSequence);
  }

  /** Returns a copy with this idempotency key of 1 to 200 characters. */
  public Append withKey(String newKey) {
    return new Append(messages, w, journal, timeout, newKey, expectedSequence);
  }

  /** Returns whether the key can be sent in a header, which has only ASCII characters. */
  boolean keyFitsHeader() {
    return key != null
        && key.chars().allMatch(c -> c >= ' ' && c <= '~')
        && key.equals(key.strip());
  }

  /** Returns the body of the request. It has the key only if the key does not fit a header. */
  public String json() {
    return json(List.of());
  }

  /** Returns the body of an import's batch, with the keys of its messages if any has one. */
  String json(List<@Nullable String> keys) {
    return Json.write(
        out -> {
          if (messages.size() == 1) {
            out.writeStringProperty("message", messages.getFirst());
          } else {
            out.writeArrayPropertyStart("messages");
            for (String message : messages) {
              out.writeString(message);
            }
            out.writeEndArray();
          }
          if (keys.stream().anyMatch(Objects::nonNull)) {
            out.writeArrayPropertyStart("keys");
            for (String own : keys) {
              out.writeString(own);
            }
            out.writeEndArray();
          }
          writeW(out, w);
          if (key != null && !keyFitsHeader()) {
            out.writeStringProperty("key", key);
          }
          if (journal != null) {
            out.writeBooleanProperty("j", journal);
          }
          if (expectedSequence != null) {
            out.writeNumberProperty("expectedSequence", expectedSequence);
          }
          if (timeout != null) {
            out.writeNumberProperty("timeoutMs", timeout.toMillis());
          }
        });
  }

  static void writeW(JsonGenerator out, @Nullable String w) {
    if (w != null && w.matches("\\d{1,9}")) {
      out.writeNumberProperty("w", Integer.parseInt(w));
    } else if (w != null) {
      out.writeStringProperty("w", w);
    }
  }
}
