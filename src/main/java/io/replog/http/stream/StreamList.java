package io.replog.http.stream;

import static java.util.Objects.requireNonNull;

import io.replog.core.stream.Offset;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamSettings;
import io.replog.core.stream.StreamSummary;
import io.replog.http.problem.Json;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;

/**
 * One page of {@code GET /v1/streams}. It has as many rows as its limit and 1 MiB allow. It omits
 * the source of a fork, which the client's token may not reach.
 */
final class StreamList {
  private static final int MAX_BYTES = 1 << 20;

  /**
   * @param row without its producers, which can be large
   */
  private record Listed(StreamRow row, List<StreamRow.Reader> readers) {}

  private final List<Listed> kept = new ArrayList<>();
  private final boolean showsReaders;
  private long keptBytes;

  /** The last name of this page, or null if no page follows. */
  private @Nullable String next;

  /**
   * @param rows sorted by name
   */
  StreamList(Iterator<StreamRow> rows, int limit, boolean showsReaders) {
    this.showsReaders = showsReaders;
    while (next == null && rows.hasNext()) {
      StreamRow row = rows.next();
      int bytes = Json.bytes(json -> write(json, row, row.readers(), Remainder.atMost(row))).length;
      if (kept.size() == limit || (keptBytes + bytes > MAX_BYTES && !kept.isEmpty())) {
        next = kept.getLast().row().name();
      } else {
        kept.add(new Listed(row.forReads(), row.readers()));
        keptBytes += bytes;
      }
    }
  }

  long jsonBytes() {
    return keptBytes;
  }

  /** Returns the listed streams whose appends retention or a cap may have taken. */
  List<StreamRow> aging() {
    return kept.stream()
        .map(Listed::row)
        .filter(
            row ->
                (row.settings().trimmedWithLog() || !Remainder.isExact(row)) && row.end().n() > 0)
        .toList();
  }

  byte[] json(Map<String, Remainder> remainders) {
    return Json.bytes(
        json -> {
          json.writeStartObject();
          json.writeArrayPropertyStart("streams");
          for (Listed stream : kept) {
            write(
                json,
                stream.row(),
                stream.readers(),
                remainders.getOrDefault(stream.row().name(), Remainder.atMost(stream.row())));
          }
          json.writeEndArray();
          json.writeStringProperty("next", next);
          json.writeEndObject();
        });
  }

  private void write(
      JsonGenerator json, StreamRow row, List<StreamRow.Reader> readers, Remainder left) {
    json.writeStartObject();
    writeFields(json, StreamSummary.of(row));
    if (left.skipped() > 0) {
      json.writeNumberProperty("skipped", left.skipped());
      json.writeNumberProperty("remainingBytes", left.bytes());
    }
    if (showsReaders) {
      writeReaders(json, row, readers, left);
    }
    json.writeEndObject();
  }

  /** Writes the members that a list and a watch have in common. */
  static void writeFields(JsonGenerator json, StreamSummary stream) {
    StreamSettings settings = stream.settings();
    json.writeStringProperty("name", stream.name());
    json.writeStringProperty("contentType", settings.contentType());
    json.writeNumberProperty("appends", stream.end().n());
    json.writeNumberProperty("bytes", stream.bytes());
    json.writeStringProperty("offset", stream.end().toString());
    json.writeBooleanProperty("closed", stream.closed());
    if (settings.ttlSeconds() != null) {
      json.writeNumberProperty("ttlSeconds", settings.ttlSeconds());
    }
    if (settings.expiresAtMillis() != null) {
      json.writeStringProperty(
          "expiresAt", Instant.ofEpochMilli(settings.expiresAtMillis()).toString());
    }
    if (settings.trimmedWithLog()) {
      json.writeStringProperty("retention", "log");
    }
    writeCap(json, "maxAppends", settings.caps().appends());
    writeCap(json, "maxBytes", settings.caps().bytes());
    writeCap(json, "maxAgeSeconds", settings.caps().seconds());
    json.writeStringProperty("id", HexFormat.of().toHexDigits(stream.id()));
  }

  private static void writeReaders(
      JsonGenerator json, StreamRow row, List<StreamRow.Reader> readers, Remainder left) {
    json.writeArrayPropertyStart("readers");
    for (StreamRow.Reader reader : readers) {
      Offset offset = requireNonNull(reader.offset());
      json.writeStartObject();
      json.writeStringProperty("name", reader.name());
      json.writeStringProperty("offset", offset.toString());
      json.writeNumberProperty(
          "lag", row.end().n() - Math.max(offset.n(), row.forgets() ? left.skipped() : 0));
      if (offset.n() < left.skipped() && !offset.equals(Offset.BEGINNING)) {
        json.writeBooleanProperty("behindRetention", true);
      }
      json.writeEndObject();
    }
    json.writeEndArray();
  }

  private static void writeCap(JsonGenerator json, String name, long cap) {
    if (cap > 0) {
      json.writeNumberProperty(name, cap);
    }
  }
}
