package io.replog.http.response;

import com.fasterxml.jackson.core.JsonGenerator;
import io.replog.core.AppendOutcome.Appended;
import io.replog.core.AppendOutcome.Copy;
import io.replog.core.WriteConcern;
import java.io.IOException;
import java.util.List;

/** Writes the JSON response to a successful append. */
public final class AppendedJson {
  private static final double MICROS_PER_MS = 1000;

  private AppendedJson() {}

  /** Writes one JSON object. */
  public static void write(JsonGenerator json, Appended appended) throws IOException {
    json.writeStartObject();
    members(json, appended);
    json.writeEndObject();
  }

  private static void members(JsonGenerator json, Appended appended) throws IOException {
    if (appended.firstSequence() == appended.lastSequence()) {
      json.writeNumberField("sequence", appended.firstSequence());
    } else {
      json.writeNumberField("firstSequence", appended.firstSequence());
      json.writeNumberField("lastSequence", appended.lastSequence());
    }
    json.writeNumberField("epoch", appended.epoch());
    json.writeFieldName("w");
    if (appended.concern() instanceof WriteConcern.Copies copies) {
      json.writeNumber(copies.count());
    } else {
      json.writeString(appended.concern().toString());
    }
    json.writeBooleanField("j", appended.journal());
    json.writeBooleanField("satisfied", appended.satisfied());
    json.writeBooleanField("committed", appended.committed());
    copies(json, appended.copies());
  }

  /**
   * Writes the field {@code copies}: which nodes have stored an entry, and after how many
   * milliseconds. {@code ms} is omitted if the time is not known. {@code EntryListFormat} writes
   * this field for a single entry too.
   */
  public static void copies(JsonGenerator json, List<Copy> copies) throws IOException {
    json.writeArrayFieldStart("copies");
    for (Copy copy : copies) {
      json.writeStartObject();
      json.writeStringField("node", copy.node());
      json.writeBooleanField("stored", copy.stored());
      json.writeBooleanField("durable", copy.durable());
      if (copy.ms() >= 0) {
        json.writeNumberField("ms", Math.round(copy.ms() * MICROS_PER_MS) / MICROS_PER_MS);
      }
      json.writeEndObject();
    }
    json.writeEndArray();
  }
}
