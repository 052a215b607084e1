package io.replog.storage.recovery;

import io.replog.core.Hash;
import io.replog.core.HashChain;
import io.replog.core.NodeRole;
import io.replog.core.NodeState;
import io.replog.storage.disk.DirectoryInUseException;
import io.replog.storage.disk.Disk;
import io.replog.storage.disk.StorageException;
import io.replog.storage.log.DamagedFileException;
import io.replog.storage.log.DamagedLogException;
import io.replog.storage.log.LogFiles;
import io.replog.storage.log.Mark;
import io.replog.storage.log.MarkFile;
import io.replog.storage.log.UnsupportedFormatException;
import java.io.Closeable;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Content of a data directory, read without changes while no node uses the directory. {@code replog
 * recover} shows it to the operator before it changes the directory.
 *
 * @param state the saved state of the node
 * @param lastSequence sequence of the last valid entry, or the one before the start of an empty log
 * @param lastEpoch epoch of the entry at {@code lastSequence}, 0 if it is not known
 * @param lastHash hash of the entry at {@code lastSequence}, for sequence 0 the start of the hash
 *     chain; null while the node belongs to no cluster
 * @param mark the durable mark, {@link Mark#EMPTY} if it is unreadable
 * @param lost acknowledged entries that are lost, null if no loss is known
 * @param isIncomplete whether the log may lack whole streams
 */
public record OfflineLog(
    NodeState state,
    long lastSequence,
    long lastEpoch,
    @Nullable Hash lastHash,
    Mark mark,
    @Nullable LostTail lost,
    boolean isIncomplete) {

  /**
   * Reads a directory.
   *
   * @throws DirectoryInUseException if a node uses the directory
   * @throws DamagedFileException if it is not a data directory, or if its state file is damaged
   * @throws DamagedLogException if the middle of the log is damaged
   * @throws UnsupportedFormatException if a later release wrote the directory
   * @throws StorageException if the directory cannot be read
   */
  public static OfflineLog read(Disk disk) {
    try (Closeable _ = disk.exists("") ? disk.lock(LogFiles.LOCK, true) : () -> {}) {
      NodeState state =
          new StateFile(disk)
              .read()
              .orElseThrow(
                  () ->
                      new DamagedFileException(
                          disk.describe(LogFiles.STATE),
                          disk.describe("") + " is not a data directory: it has no state file"));
      LogRecovery scanned = LogRecovery.scan(disk);
      Hash origin = state.clusterId() == null ? null : HashChain.origin(state.clusterId());
      Hash last = scanned.lastHash();
      return new OfflineLog(
          state,
          scanned.last(),
          scanned.epoch(),
          last == null ? origin : last,
          MarkFile.read(disk).orElse(Mark.EMPTY),
          scanned.lost(),
          disk.exists(LogFiles.INCOMPLETE));
    } catch (IOException e) {
      throw StorageException.of(disk.describe(""), e);
    }
  }

  /** Returns the role of the node that owns this directory. */
  public NodeRole role() {
    NodeRole saved = state.role();
    if (saved != null) {
      return saved;
    }
    return state.incumbentEpoch() > 0 ? NodeRole.MASTER : NodeRole.SECONDARY;
  }
}
