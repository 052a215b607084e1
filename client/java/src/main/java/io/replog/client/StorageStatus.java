package io.replog.client;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What fills the disk of one node.
 *
 * @param logBytes the size of the log's segments
 * @param keptBytes the size of the kept files of compaction
 * @param otherBytes what files other than replog's take of the disk; 0 if unknown
 * @param freeBytes null if the node's file system does not tell
 * @param oldest null unless the node is the active master
 * @param leftBehind empty unless the node is the active master
 */
public record StorageStatus(
    long logBytes,
    long keptBytes,
    long otherBytes,
    @Nullable Long freeBytes,
    @Nullable Oldest oldest,
    List<LeftBehind> leftBehind) {

  /**
   * A secondary for which retention or compaction no longer waits. It keeps its vote.
   *
   * @param bytesToCopy what it has to copy at most when it returns
   */
  public record LeftBehind(String node, long bytesToCopy) {}

  /**
   * Why the active master still has its oldest entry.
   *
   * @param reason the kind of the cause, such as {@code NO_RETENTION} or {@code STREAM}
   * @param heldBy the cause, as a text for users
   * @param stuck whether retention or compaction wants to free space, and has made no progress
   */
  public record Oldest(long sequence, String reason, String heldBy, String remedy, boolean stuck) {}

  static StorageStatus of(Json json) {
    return new StorageStatus(
        json.number("logBytes", 0),
        json.number("keptBytes", 0),
        json.number("otherBytes", 0),
        json.number("freeBytes"),
        json.object("oldest", StorageStatus::oldest),
        json.objects(
            "leftBehind",
            one -> new LeftBehind(one.text("node", ""), one.number("bytesToCopy", 0))));
  }

  private static Oldest oldest(Json json) {
    return new Oldest(
        json.number("sequence", 0),
        json.text("reason", ""),
        json.text("heldBy", ""),
        json.text("remedy", ""),
        json.isTrue("stuck"));
  }
}
