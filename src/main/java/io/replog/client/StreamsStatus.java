package io.replog.client;

import java.io.IOException;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;

/**
 * The size of a node's table of named streams. Only the active master knows what holds retention.
 *
 * @param heldBy the stream that keeps retention from trimming the log; null if none does
 * @param heldFrom the oldest sequence that this stream needs; 0 without one
 */
public record StreamsStatus(
    long count, long memoryBytes, long memoryLimitBytes, @Nullable String heldBy, long heldFrom) {

  /** Returns the status in a view; null if the node has no streams. */
  public static @Nullable StreamsStatus of(ClusterView view) {
    try {
      Json streams = view.json().isEmpty() ? null : Json.read(view.json()).object("streams");
      if (streams == null) {
        return null;
      }
      Json hold = streams.object("retentionHeldBy");
      return new StreamsStatus(
          number(streams, "count"),
          number(streams, "memoryBytes"),
          number(streams, "memoryLimitBytes"),
          hold == null ? null : hold.text("stream"),
          hold == null ? 0 : number(hold, "sequence"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static long number(Json object, String name) {
    Long value = object.number(name);
    return value == null ? 0 : value;
  }
}
