package io.replog.core.stream;

import org.jspecify.annotations.Nullable;

/**
 * The part of a row that a list and a watch show.
 *
 * @param bytes total length of all appends
 */
public record StreamSummary(
    String name, int id, StreamSettings settings, Offset end, long bytes, boolean closed) {

  public static StreamSummary of(StreamRow row) {
    return new StreamSummary(
        row.name(), row.id(), row.settings(), row.end(), row.tail().bytes(), row.closed());
  }

  /** Returns null if there is no row, or if its stream is deleted. */
  public static @Nullable StreamSummary ofLive(@Nullable StreamRow row) {
    return row == null || row.gone() ? null : of(row);
  }
}
