package io.replog.client;

import static java.util.Objects.requireNonNullElse;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What fills the disk of one node.
 *
 * @param logBytes the size of the log's segments
 * @param keptBytes the size of the kept files of compaction
 * @param freeBytes null if the node's file system does not tell
 * @param oldest null unless the node is the active master
 * @param leftBehind empty unless the node is the active master
 */
public record StorageStatus(
    long logBytes,
    long keptBytes,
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

  /** Returns the status in a view; null for a node of release 0.4.0 or earlier. */
  public static @Nullable StorageStatus of(ClusterView view) {
    Json storage = view.member("storage");
    if (storage == null) {
      return null;
    }
    Json oldest = storage.object("oldest");
    return new StorageStatus(
        requireNonNullElse(storage.number("logBytes"), 0L),
        requireNonNullElse(storage.number("keptBytes"), 0L),
        storage.number("freeBytes"),
        oldest == null
            ? null
            : new Oldest(
                requireNonNullElse(oldest.number("sequence"), 0L),
                requireNonNullElse(oldest.text("reason"), ""),
                requireNonNullElse(oldest.text("heldBy"), ""),
                requireNonNullElse(oldest.text("remedy"), ""),
                Boolean.TRUE.equals(oldest.bool("stuck"))),
        storage.objects("leftBehind").stream()
            .map(
                one ->
                    new LeftBehind(
                        requireNonNullElse(one.text("node"), ""),
                        requireNonNullElse(one.number("bytesToCopy"), 0L)))
            .toList());
  }
}
