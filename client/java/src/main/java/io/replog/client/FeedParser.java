package io.replog.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads a page of the feed in one pass over its bytes. It copies the values of a JSON stream
 * unparsed: the master has validated them, and they must stay exactly as they were written.
 */
final class FeedParser {
  private final byte[] json;
  private int at;

  /** The latest time, which neighbouring appends often share. */
  private String timeText = "";

  private @Nullable Instant latestTime;

  private FeedParser(byte[] json) {
    this.json = json;
  }

  /**
   * Passes over unknown members, and over changes of unknown kinds.
   *
   * @throws IOException if the bytes are no page
   */
  static FeedPage parse(byte[] json) throws IOException {
    try {
      return new FeedParser(json).page();
    } catch (IllegalArgumentException | DateTimeException e) {
      throw new IOException("a time or the base64 of an append is not valid", e);
    }
  }

  private FeedPage page() throws IOException {
    List<FeedChange> changes = null;
    String cursor = null;
    Boolean upToDate = null;
    for (boolean more = enter('{', '}'); more; more = advance('}')) {
      switch (name()) {
        case "changes" -> changes = changes();
        case "cursor" -> cursor = string();
        case "upToDate" -> upToDate = new String(value(), UTF_8).strip().equals("true");
        default -> skipValue();
      }
    }
    return new FeedPage(
        required(changes, "changes"), required(cursor, "cursor"), required(upToDate, "upToDate"));
  }

  private List<FeedChange> changes() throws IOException {
    List<FeedChange> changes = new ArrayList<>();
    for (boolean more = enter('[', ']'); more; more = advance(']')) {
      FeedChange change = change();
      if (change != null) {
        changes.add(change);
      }
    }
    return changes;
  }

  private @Nullable FeedChange change() throws IOException {
    String kind = null;
    String stream = null;
    String id = null;
    String start = null;
    String offset = null;
    Instant time = null;
    String type = "application/json";
    byte[] data = null;
    for (boolean more = enter('{', '}'); more; more = advance('}')) {
      String name = name();
      boolean isKnown = kind == null || kind.equals("append") || kind.equals("deleted");
      switch (isKnown ? name : "") {
        case "kind" -> kind = string();
        case "stream" -> stream = string();
        case "id" -> id = string();
        case "start" -> start = string();
        case "offset" -> offset = string();
        case "time" -> time = time();
        case "contentType" -> type = string();
        case "messages" -> data = value();
        case "base64" -> data = Base64.getDecoder().decode(string());
        default -> skipValue();
      }
    }
    return switch (required(kind, "kind")) {
      case "append" ->
          new FeedChange.Appended(
              required(stream, "stream"),
              required(id, "id"),
              required(start, "start"),
              required(offset, "offset"),
              time,
              type,
              required(data, "messages"));
      case "deleted" -> new FeedChange.Deleted(required(stream, "stream"));
      default -> null;
    };
  }

  private Instant time() throws IOException {
    String text = string();
    if (latestTime == null || !text.equals(timeText)) {
      latestTime = Instant.parse(text);
      timeText = text;
    }
    return latestTime;
  }

  /** Returns whether the object or array has an element. */
  private boolean enter(char opening, char closing) throws IOException {
    expect(opening);
    return !take(closing);
  }

  /** Returns whether the object or array has a further element. */
  private boolean advance(char closing) throws IOException {
    if (take(',')) {
      return true;
    }
    expect(closing);
    return false;
  }

  private String name() throws IOException {
    String name = string();
    expect(':');
    return name;
  }

  private String string() throws IOException {
    expect('"');
    int start = at;
    boolean hasEscapes = skipString();
    String text = new String(json, start, at - 1 - start, UTF_8);
    return hasEscapes ? Json.read("{\"\":\"" + text + "\"}").text("", "") : text;
  }

  /** Moves behind the closing quote, and returns whether the string has an escape. */
  private boolean skipString() throws IOException {
    boolean hasEscapes = false;
    for (int i = at; i < json.length; i++) {
      if (json[i] == '"') {
        at = i + 1;
        return hasEscapes;
      } else if (json[i] == '\\') {
        hasEscapes = true;
        i++;
      }
    }
    throw new IOException("a string has no end");
  }

  private byte[] value() throws IOException {
    peek();
    int start = at;
    skipValue();
    return Arrays.copyOfRange(json, start, at);
  }

  private void skipValue() throws IOException {
    for (int depth = 0; ; ) {
      byte next = peek();
      if (depth == 0 && (next == ',' || next == ']' || next == '}')) {
        return;
      }
      at++;
      switch (next) {
        case '"' -> skipString();
        case '[', '{' -> depth++;
        case ']', '}' -> depth--;
        default -> {}
      }
    }
  }

  private void expect(char wanted) throws IOException {
    if (!take(wanted)) {
      throw new IOException("byte " + at + " is not " + wanted);
    }
  }

  private boolean take(char wanted) throws IOException {
    boolean isThere = peek() == wanted;
    at += isThere ? 1 : 0;
    return isThere;
  }

  /** Moves to the next byte that is no white space, and returns it. */
  private byte peek() throws IOException {
    for (; at < json.length; at++) {
      if (json[at] > ' ' || json[at] < 0) {
        return json[at];
      }
    }
    throw new IOException("the JSON has no end");
  }

  private static <T> T required(@Nullable T value, String member) throws IOException {
    if (value == null) {
      throw new IOException("the member " + member + " is missing");
    }
    return value;
  }
}
