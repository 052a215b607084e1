package io.replog.http.read;

import io.replog.core.AppendOutcome.Appended;
import io.replog.core.Cursor;
import io.replog.core.EntryCursor;
import io.replog.http.problem.Json;
import io.replog.http.response.AppendedJson;
import io.replog.node.api.MasterApi.EntryTimeline;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;

/**
 * Writes a list of entries: its beginning, each entry and its end. {@link EntryListSource} streams
 * the list. {@link ListResponses#ofManual} writes {@link #manualEntry manual entries}.
 */
public interface EntryListFormat extends EntryFormat {
  default void begin(Utf8JsonWriter out) {}

  /**
   * Writes a message that a client sent with {@code POST /replicate}. It has no epoch, timestamp or
   * hash.
   */
  void manualEntry(Utf8JsonWriter out, long sequence, byte[] message, boolean isFirst);

  /**
   * Writes or continues a long text between the last entry and the {@link #end}, until {@code out}
   * has about {@code maxBytes}. Returns whether that text is complete.
   */
  default boolean beforeEnd(Utf8JsonWriter out, int maxBytes) {
    return true;
  }

  /**
   * Writes the text after the last entry.
   *
   * @param cursor the position after the last entry; null if it is not known, see {@link
   *     io.replog.history.EntryReader#position}
   */
  default void end(Utf8JsonWriter out, @Nullable Cursor cursor) {}

  /** Writes one JSON object per line (NDJSON). */
  record Lines() implements EntryListFormat {
    @Override
    public void beforeMessage(Utf8JsonWriter out, EntryCursor entry, boolean isFirst) {
      out.entryStart(entry);
    }

    @Override
    public void afterMessage(Utf8JsonWriter out, EntryCursor entry) {
      out.entryEnd(entry).raw("}\n");
    }

    @Override
    public void manualEntry(Utf8JsonWriter out, long sequence, byte[] message, boolean isFirst) {
      out.raw("{\"sequence\":").number(sequence);
      out.raw(",\"message\":").text(message, 0, message.length).raw("}\n");
    }
  }

  /**
   * Writes a single entry with its replication timeline.
   *
   * @param timeline null if this node does not remember it
   * @param isLine true to write a line feed after the object (NDJSON)
   */
  record Single(boolean committed, @Nullable EntryTimeline timeline, boolean isLine)
      implements EntryListFormat {
    @Override
    public void beforeMessage(Utf8JsonWriter out, EntryCursor entry, boolean isFirst) {
      out.entryStart(entry);
    }

    @Override
    public void afterMessage(Utf8JsonWriter out, EntryCursor entry) {
      out.entryEnd(entry);
      out.raw(committed ? ",\"committed\":true" : ",\"committed\":false");
      EntryTimeline known = timeline;
      if (known != null) {
        byte[] object = Json.bytes(json -> timeline(json, known));
        out.raw(',').raw(Arrays.copyOfRange(object, 1, object.length - 1));
      }
      finish(out);
    }

    @Override
    public void manualEntry(Utf8JsonWriter out, long sequence, byte[] message, boolean isFirst) {
      out.raw("{\"sequence\":").number(sequence);
      out.raw(",\"message\":").text(message, 0, message.length);
      out.raw(",\"committed\":false");
      finish(out);
    }

    /** Writes an object with the nodes that have the entry, and the events of its replication. */
    private static void timeline(JsonGenerator json, EntryTimeline timeline) {
      json.writeStartObject();
      AppendedJson.copies(json, timeline.copies());
      json.writeArrayPropertyStart("timeline");
      for (EntryTimeline.Event event : timeline.timeline()) {
        json.writeStartObject();
        json.writeNumberProperty("at", event.at());
        if (event.ms() >= 0) {
          json.writeNumberProperty("ms", event.ms());
        }
        json.writeStringProperty("node", event.node());
        json.writeStringProperty("event", event.event());
        json.writeEndObject();
      }
      json.writeEndArray();
      json.writeEndObject();
    }

    private void finish(Utf8JsonWriter out) {
      out.raw(isLine ? "}\n" : "}");
    }
  }

  /** Writes the messages without sequences and hashes, as an array in a JSON object. */
  sealed interface Messages extends EntryListFormat {
    @Override
    default void beforeMessage(Utf8JsonWriter out, EntryCursor entry, boolean isFirst) {
      separate(out, isFirst);
    }

    @Override
    default void afterMessage(Utf8JsonWriter out, EntryCursor entry) {}

    @Override
    default void manualEntry(Utf8JsonWriter out, long sequence, byte[] message, boolean isFirst) {
      separate(out, isFirst);
      out.text(message, 0, message.length);
    }

    private static void separate(Utf8JsonWriter out, boolean isFirst) {
      if (!isFirst) {
        out.raw(',');
      }
    }
  }

  /**
   * Writes the response of {@code GET /messages}.
   *
   * @param from sequence of the first message
   * @param next sequence to continue from
   * @param last last sequence that the read concern shows
   * @param committed the committed sequence
   */
  record Page(long from, long next, long last, long committed) implements Messages {
    @Override
    public void begin(Utf8JsonWriter out) {
      out.raw("{\"messages\":[");
    }

    @Override
    public void end(Utf8JsonWriter out, @Nullable Cursor cursor) {
      out.raw("],\"from\":").number(from);
      out.raw(",\"next\":").number(next);
      out.raw(cursor == null ? ",\"cursor\":null" : ",\"cursor\":\"" + cursor + '"');
      out.raw(",\"last\":").number(last);
      out.raw(",\"committed\":").number(committed).raw('}');
    }
  }

  /** Writes the response to an append that asked for all messages of the log. */
  record AfterAppend(Appended appended, boolean isBatch) implements Messages {
    @Override
    public void begin(Utf8JsonWriter out) {
      byte[] object = AppendedJson.of(appended, isBatch);
      out.raw(Arrays.copyOf(object, object.length - 1)).raw(",\"messages\":[");
    }

    @Override
    public void end(Utf8JsonWriter out, @Nullable Cursor cursor) {
      out.raw("]}");
    }
  }
}
