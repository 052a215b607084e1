package io.replog.http.response;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.replog.core.AppendOutcome.Appended;
import io.replog.core.AppendOutcome.Copy;
import io.replog.core.WriteConcern;
import io.replog.http.problem.Json;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;

/** Writes the JSON response to a successful append. */
public final class AppendedJson {
  private static final double MICROS_PER_MS = 1000;

  /** The members after the sequence, as the object that they form without it. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Rest(Appended of, byte[] json) {
    boolean fits(Appended other) {
      return of.epoch() == other.epoch()
          && of.journal() == other.journal()
          && of.satisfied() == other.satisfied()
          && of.committed() == other.committed()
          && of.concern().equals(other.concern())
          && of.copies().equals(other.copies());
    }
  }

  /** The responses to the appends of one fsync usually differ only in their sequences. */
  private static volatile @Nullable Rest last;

  private AppendedJson() {}

  /**
   * Returns the whole object.
   *
   * @param isBatch whether the request had the form of a batch, even with one message
   */
  public static byte[] of(Appended appended, boolean isBatch) {
    Rest rest = last;
    if (rest == null || !rest.fits(appended)) {
      rest = new Rest(appended, Json.bytes(json -> rest(json, appended)));
      last = rest;
    }
    byte[] start = minimal(appended, isBatch);
    byte[] whole = Arrays.copyOf(start, start.length + rest.json().length - 1);
    whole[start.length - 1] = ',';
    System.arraycopy(rest.json(), 1, whole, start.length, rest.json().length - 1);
    return whole;
  }

  /**
   * Returns an object with the sequence of a single message, and the first and last one of a batch.
   * A batch of one message gets all three.
   */
  public static byte[] minimal(Appended appended, boolean isBatch) {
    long first = appended.firstSequence();
    long last = appended.lastSequence();
    if (first == last && !isBatch) {
      return ("{\"sequence\":" + first + "}").getBytes(ISO_8859_1);
    }
    String start = first == last ? "{\"sequence\":" + first + "," : "{";
    return (start + "\"firstSequence\":" + first + ",\"lastSequence\":" + last + "}")
        .getBytes(ISO_8859_1);
  }

  private static void rest(JsonGenerator json, Appended appended) {
    json.writeStartObject();
    json.writeNumberProperty("epoch", appended.epoch());
    json.writeName("w");
    if (appended.concern() instanceof WriteConcern.Copies copies) {
      json.writeNumber(copies.count());
    } else {
      json.writeString(appended.concern().toString());
    }
    json.writeBooleanProperty("j", appended.journal());
    json.writeBooleanProperty("satisfied", appended.satisfied());
    json.writeBooleanProperty("committed", appended.committed());
    copies(json, appended.copies());
    json.writeEndObject();
  }

  /**
   * Writes the field {@code copies}: which nodes have stored an entry, and after how many
   * milliseconds. {@code ms} is omitted if the time is not known. {@code EntryListFormat} writes
   * this field for a single entry too.
   */
  public static void copies(JsonGenerator json, List<Copy> copies) {
    json.writeArrayPropertyStart("copies");
    for (Copy copy : copies) {
      json.writeStartObject();
      json.writeStringProperty("node", copy.node());
      json.writeBooleanProperty("stored", copy.stored());
      json.writeBooleanProperty("durable", copy.durable());
      if (copy.ms() >= 0) {
        json.writeNumberProperty("ms", Math.round(copy.ms() * MICROS_PER_MS) / MICROS_PER_MS);
      }
      json.writeEndObject();
    }
    json.writeEndArray();
  }
}
