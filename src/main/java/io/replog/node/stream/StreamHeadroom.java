package io.replog.node.stream;

import io.replog.core.Refusal;
import io.replog.node.local.LocalLog;
import io.replog.node.membership.MasterContext;
import io.replog.storage.disk.StorageException;
import org.jspecify.annotations.Nullable;

/**
 * Keeps room on the master's disk for deletions of streams. A stream holds the log, and a full disk
 * could not take the deletion that frees it. So while there are streams and little room, the master
 * refuses all other appends. On the node's thread only.
 */
public final class StreamHeadroom {
  private final MasterContext context;
  private final LocalLog localLog;
  private @Nullable Refusal refusal;

  public StreamHeadroom(MasterContext context) {
    this.context = context;
    this.localLog = context.localLog();
  }

  /** Returns the refusal for all appends but deletions, null if the disk has enough room. */
  public @Nullable Refusal refusal() {
    return localLog.streams().isEmpty() ? null : refusal;
  }

  /** Returns the refusal for a first stream, which would stop all appends on a nearly full disk. */
  @Nullable Refusal refusalOfFirstStream() {
    return localLog.streams().isEmpty() ? measure() : null;
  }

  /** Called at every heartbeat. */
  public void tick() {
    refusal = localLog.streams().isEmpty() ? null : measure();
  }

  private @Nullable Refusal measure() {
    long needed = 2L * localLog.log().segmentBytes() + 4 * localLog.streams().memoryBytes();
    long free;
    try {
      free = localLog.usableBytes();
    } catch (StorageException e) {
      context.warnOnce("cannot measure the free space for streams: " + e.getMessage());
      return refusal;
    }
    return free >= needed
        ? null
        : new Refusal.DiskFull(
            ("the master's disk has %d bytes free, and keeps %d for deletions of streams; enlarge"
                    + " it, or delete the oldest streams and trim the log")
                .formatted(free, needed));
  }
}
