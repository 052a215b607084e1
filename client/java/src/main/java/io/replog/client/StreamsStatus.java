package io.replog.client;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The size of a node's table of named streams. Only the active master knows what holds retention.
 *
 * @param producerBytes the part of the memory that producers and keys take
 * @param heldBy the stream that keeps retention from trimming the log; null if none does
 * @param heldFrom the oldest sequence that this stream needs; 0 without one
 * @param lowDisks the node's own, and for the active master also its secondaries'
 */
public record StreamsStatus(
    long count,
    long memoryBytes,
    long producerBytes,
    long memoryLimitBytes,
    @Nullable String heldBy,
    long heldFrom,
    List<LowDisk> lowDisks) {

  /** A node whose disk is near the reserve that it keeps for deletions of streams, or within it. */
  public record LowDisk(String node, long freeBytes, long reserveBytes) {}

  static StreamsStatus of(Json json) {
    Json hold = json.object("retentionHeldBy");
    return new StreamsStatus(
        json.number("count", 0),
        json.number("memoryBytes", 0),
        json.number("producerBytes", 0),
        json.number("memoryLimitBytes", 0),
        hold == null ? null : hold.text("stream"),
        hold == null ? 0 : hold.number("sequence", 0),
        json.objects("lowDisks", StreamsStatus::lowDisk));
  }

  private static LowDisk lowDisk(Json json) {
    return new LowDisk(
        json.text("node", "?"), json.number("freeBytes", 0), json.number("reserveBytes", 0));
  }
}
