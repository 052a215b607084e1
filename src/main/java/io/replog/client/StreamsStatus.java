package io.replog.client;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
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
    Json streams = streams(view);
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
  }

  /**
   * Returns the part of {@link #memoryBytes} that producers and keys take in a view; 0 from a node
   * before 0.10.0.
   */
  public static long producerBytes(ClusterView view) {
    Json streams = streams(view);
    return streams == null ? 0 : number(streams, "producerBytes");
  }

  /** A node whose disk is near the reserve that it keeps for deletions of streams, or within it. */
  public record LowDisk(String node, long freeBytes, long reserveBytes) {}

  /**
   * Returns the low disks in a view: the node's own, and for the active master its secondaries'.
   */
  public static List<LowDisk> lowDisks(ClusterView view) {
    Json streams = streams(view);
    return streams == null
        ? List.of()
        : streams.objects("lowDisks").stream()
            .map(
                disk ->
                    new LowDisk(
                        String.valueOf(disk.text("node")),
                        number(disk, "freeBytes"),
                        number(disk, "reserveBytes")))
            .toList();
  }

  private static @Nullable Json streams(ClusterView view) {
    try {
      return view.json().isEmpty() ? null : Json.read(view.json()).object("streams");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static long number(Json object, String name) {
    Long value = object.number(name);
    return value == null ? 0 : value;
  }
}
