package io.replog.client;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A request to read entries.
 *
 * @param from the first sequence to read, from 1; 0: start at the first entry of the log
 * @param limit the maximum number of entries; null: no limit
 * @param concern {@code local}, {@code majority} or {@code linearizable}; null: {@code majority}
 *     for a read that begins at a sequence or a time, and otherwise {@code local}
 * @param after the cursor of the last entry that was read; the read continues after it and ignores
 *     {@code from}
 */
public record Read(
    long from, @Nullable Long limit, @Nullable String concern, @Nullable String after) {
  public Read {
    if (from < 0 || (limit != null && limit < 1)) {
      throw new IllegalArgumentException("from must not be negative, and limit must be at least 1");
    }
  }

  /** Creates a read that starts at a sequence. */
  public Read(long from, @Nullable Long limit, @Nullable String concern) {
    this(from, limit, concern, null);
  }

  /** The time applies only while this read has neither a cursor nor a sequence. */
  String pathAndQuery(@Nullable Instant since, ReadFilter filter) {
    List<String> query = new ArrayList<>();
    if (after != null) {
      query.add("after=" + after);
    } else if (from > 0) {
      query.add("from=" + from);
    } else if (since != null) {
      query.add("since=" + Math.max(0, since.plusNanos(999_999).toEpochMilli()));
    }
    if (limit != null) {
      query.add("limit=" + limit);
    }
    if (concern != null) {
      query.add("concern=" + concern);
    }
    query.add(filter.parameters().substring(1));
    return "/messages?" + String.join("&", query);
  }

  /** Returns the concern that a node gives this read, so that the read keeps it after a cursor. */
  @Nullable String concernAt(@Nullable Instant since) {
    return concern == null && after == null && (from > 0 || since != null) ? "majority" : concern;
  }

  /**
   * Returns the rest of this read after it has returned an entry. Returns null if the limit is
   * reached.
   */
  @Nullable Read remainingAfter(LogRecord entry, @Nullable String withConcern) {
    if (limit != null && limit == 1) {
      return null;
    }
    return new Read(
        entry.sequence() + 1, limit == null ? null : limit - 1, withConcern, entry.cursor());
  }
}
