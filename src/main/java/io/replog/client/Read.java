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
 * @param concern {@code local}, {@code majority} or {@code linearizable}; null: the default of the
 *     node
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
    if (!filter.parameters().isEmpty()) {
      query.add(filter.parameters().substring(1));
    }
    return query.isEmpty() ? "/messages" : "/messages?" + String.join("&", query);
  }

  /**
   * Returns the rest of this read after it has returned an entry. Returns null if the limit is
   * reached.
   */
  @Nullable Read remainingAfter(LogRecord entry) {
    if (limit != null && limit == 1) {
      return null;
    }
    return new Read(
        entry.sequence() + 1, limit == null ? null : limit - 1, concern, entry.cursor());
  }
}
