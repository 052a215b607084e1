package io.replog.cli.recover;

import io.replog.cli.terminal.CommandFailedException;
import io.replog.core.NodeState;
import io.replog.storage.disk.Disk;
import io.replog.storage.disk.FileDisk;
import io.replog.storage.disk.StorageException;
import io.replog.storage.log.LogFiles;
import io.replog.storage.log.LogOptions;
import io.replog.storage.log.MarkFile;
import io.replog.storage.recovery.DirectoryRepairSource;
import io.replog.storage.recovery.LogRepair;
import io.replog.storage.recovery.StateFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;

/** {@code replog verify DIR --repair-from OTHER}: a repair between two stopped nodes. */
final class OfflineRepair {
  private OfflineRepair() {}

  /** Repairs the log in {@code data}. */
  static LogRepair.Repaired repair(Path data, Path other) {
    Disk disk = new FileDisk(data);
    Disk source = new FileDisk(other);
    try {
      UUID cluster = new StateFile(disk).read().map(NodeState::clusterId).orElse(null);
      if (cluster == null) {
        throw new CommandFailedException(data + " has no log of a cluster to repair");
      }
      if (MarkFile.read(disk).isEmpty()) {
        // LogRepair would end the newest segment at its first damage
        throw new CommandFailedException(
            ("%s has no valid mark, so nothing proves a repair; nothing was changed. Repair another"
                    + " node's directory from this one instead")
                .formatted(data));
      }
      if (!Files.isDirectory(other.resolve(LogFiles.LOG))) {
        throw new CommandFailedException(other + " is not a data directory");
      }
      if (Files.isSameFile(data, other)) {
        throw new CommandFailedException("--repair-from needs the directory of another node");
      }
      try (Closeable _ = source.lock(LogFiles.LOCK, true)) {
        // the hash chain proves the frames, so a copy with a damaged state will do
        NodeState state = LogRepair.state(source);
        if (state != null && !cluster.equals(state.clusterId())) {
          throw new CommandFailedException(other + " does not belong to the cluster of " + data);
        }
        return LogRepair.repair(
            disk, LogOptions.DEFAULT, new DirectoryRepairSource(source), UUID::randomUUID);
      }
    } catch (IOException e) {
      throw failed(other, StorageException.of(disk.describe(""), e));
    } catch (StorageException e) {
      throw failed(other, e);
    }
  }

  private static CommandFailedException failed(Path other, StorageException cause) {
    return new CommandFailedException(
        "cannot repair from %s: %s".formatted(other, cause.getMessage()));
  }
}
