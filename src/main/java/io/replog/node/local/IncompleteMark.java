package io.replog.node.local;

import io.replog.storage.disk.Disk;
import io.replog.storage.disk.DiskFullException;
import io.replog.storage.disk.StorageException;
import io.replog.storage.log.LogFiles;
import io.replog.storage.log.SegmentedLog;
import java.io.IOException;

/**
 * Keeps the file {@link LogFiles#INCOMPLETE} while the log may lack whole streams: it has dropped
 * their anchors, and does not have the later entries that replace them yet. No takeover chooses
 * such a log, and the file makes {@code replog recover} refuse it. On the node's thread only.
 */
final class IncompleteMark {
  private final Disk disk;
  private final SegmentedLog log;
  private boolean isSet;

  /** The highest committed sequence of the cluster that this node has learned of since. */
  private long announced;

  /** The log is complete once this entry is durable; 0 if not known yet. */
  private long target;

  IncompleteMark(Disk disk, SegmentedLog log) {
    this.log = log;
    this.disk = disk;
    try {
      isSet = disk.exists(LogFiles.INCOMPLETE);
    } catch (IOException e) {
      throw StorageException.of(disk.describe(LogFiles.INCOMPLETE), e);
    }
  }

  /** Called before the log drops anchors. The file is empty, so that a full disk takes it. */
  void set() {
    announced = 0;
    target = 0;
    if (!isSet) {
      try {
        disk.delete(LogFiles.INCOMPLETE);
        disk.open(LogFiles.INCOMPLETE, Disk.Access.CREATE).close();
      } catch (IOException e) {
        throw new DiskFullException(disk.describe(LogFiles.INCOMPLETE), e);
      }
      try {
        disk.syncDirectory("");
      } catch (IOException e) {
        throw log.fail(e);
      }
      isSet = true;
    }
  }

  void onCommitted(long sequence) {
    announced = Math.max(announced, sequence);
  }

  /** Called at every heartbeat. */
  void tick(long durableSequence) {
    target = target == 0 ? announced : target;
    if (isSet && target > 0 && durableSequence >= target && log.failure() == null) {
      try {
        disk.delete(LogFiles.INCOMPLETE);
        disk.syncDirectory("");
      } catch (IOException e) {
        throw log.fail(e);
      }
      isSet = false;
    }
  }
}
