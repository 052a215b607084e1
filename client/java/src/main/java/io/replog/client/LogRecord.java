package io.replog.client;

import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * An entry that was read from the log.
 *
 * @param timestamp milliseconds since 1970 UTC
 * @param cursor identifies the position after this entry; a read can continue there
 * @param json the unparsed record
 */
public record LogRecord(
    long sequence,
    long epoch,
    long timestamp,
    String message,
    @Nullable String key,
    @Nullable String hash,
    @Nullable String cursor,
    String json) {

  static final Pattern CURSOR = Pattern.compile("[0-9]{1,18}-[0-9a-f]+");

  /** Parses a record. Returns null if a required member is missing, or the cursor is malformed. */
  static @Nullable LogRecord of(Json record, String json) {
    Long sequence = record.number("sequence");
    String message = record.text("message");
    String cursor = record.text("cursor");
    boolean isMalformed = cursor != null && !CURSOR.matcher(cursor).matches();
    if (sequence == null || message == null || isMalformed) {
      return null;
    }
    Long epoch = record.number("epoch");
    Long timestamp = record.number("timestamp");
    return new LogRecord(
        sequence,
        epoch == null ? 0 : epoch,
        timestamp == null ? 0 : timestamp,
        message,
        record.text("key"),
        record.text("hash"),
        cursor,
        json);
  }
}
