package io.replog.node.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** What operators see of a node's disk. Any thread may call it. */
public interface StorageApi {
  /** Returns the sizes as they are now, and the other values as of the last heartbeat. */
  Usage storage();

  /**
   * What fills the disk of one node.
   *
   * @param logBytes the size of the log's segments
   * @param keptBytes the size of the kept files that this disk has
   * @param otherBytes the size of all other files on the file system; 0 if it does not tell
   * @param freeBytes null if the file system does not tell. Where the limit of a pod is nearer,
   *     this and {@code evictionBytes} refer to that limit, and {@code otherBytes} is 0
   * @param evictionBytes the free space below which the kubelet may evict this node, or 0
   * @param oldest null unless this node is the active master and has applied its retention
   * @param leftBehind empty unless this node is the active master
   */
  record Usage(
      long logBytes,
      long keptBytes,
      long otherBytes,
      @Nullable Long freeBytes,
      long evictionBytes,
      @Nullable Oldest oldest,
      List<LeftBehind> leftBehind) {}

  /**
   * A secondary for which retention or compaction no longer waits.
   *
   * @param bytesToCopy what it has to copy at most
   */
  record LeftBehind(String node, long bytesToCopy) {}

  /**
   * Why the active master still has its oldest entry.
   *
   * @param heldBy the reason for operators, as a clause that can follow "because"
   * @param remedy what an operator can do, as a clause
   * @param stuck whether retention or compaction wants to free space, and has made no progress
   */
  record Oldest(long sequence, Reason reason, String heldBy, String remedy, boolean stuck) {}

  /** The kinds of what can hold the oldest entry. */
  enum Reason {
    /** Neither retention nor compaction is on. */
    NO_RETENTION,
    /** The entry is within the configured retention, or in the newest segment. */
    RETENTION,
    /** Compaction finds nothing that is worth a step. */
    LIVE_DATA,
    /** No rule holds the entry, and the master is about to delete it. */
    TRIMMING,
    STREAM,
    SECONDARY,
    ARCHIVE,
    DEDUPLICATION,
    /** Entries are not committed, or wait for signatures. */
    UNCOMMITTED,
    /** Compaction cannot take its next step. */
    COMPACTION
  }
}
