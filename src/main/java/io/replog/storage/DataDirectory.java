package io.replog.storage;

import io.replog.core.Hash;
import io.replog.core.HashChain;
import io.replog.core.NodeRole;
import io.replog.core.NodeState;
import io.replog.storage.disk.DirectoryInUseException;
import io.replog.storage.disk.DirectoryLockLostException;
import io.replog.storage.disk.Disk;
import io.replog.storage.disk.DiskFailedException;
import io.replog.storage.disk.DiskFullException;
import io.replog.storage.disk.StorageException;
import io.replog.storage.kept.KeptDirectory;
import io.replog.storage.kept.KeptLog;
import io.replog.storage.log.DamagedFileException;
import io.replog.storage.log.DamagedLogException;
import io.replog.storage.log.FsyncTimes;
import io.replog.storage.log.GroupCommit;
import io.replog.storage.log.LogFiles;
import io.replog.storage.log.LogOptions;
import io.replog.storage.log.Mark;
import io.replog.storage.log.MarkFile;
import io.replog.storage.log.SegmentedLog;
import io.replog.storage.log.SyncResult;
import io.replog.storage.log.UnsupportedFormatException;
import io.replog.storage.recovery.LogRecovery;
import io.replog.storage.recovery.LostTail;
import io.replog.storage.recovery.StateFile;
import java.io.Closeable;
import java.io.IOException;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An open and locked data directory: the state and the log of one node. {@code NodeServer} opens it
 * when a node starts, {@code replog recover} to force a configuration. While the node runs, only
 * the node thread uses it, except for the methods of {@link SegmentedLog} and {@link GroupCommit}
 * that other threads may call.
 *
 * <p>A <i>store</i> is the content of one data directory, identified by a random id. A directory
 * that has lost acknowledged data gets a new store id.
 */
public final class DataDirectory implements Closeable {
  private static final Logger LOG = LoggerFactory.getLogger(DataDirectory.class);

  private final Disk disk;
  private final Closeable lock;
  private final StateFile stateFile;
  private final ReserveFile reserve;
  private final SegmentedLog log;
  private final KeptLog kept;
  private final @Nullable LostTail lostTail;
  private final long skippedUpTo;
  private volatile NodeState state;
  private @Nullable GroupCommit groupCommit;
  private boolean closed;

  private DataDirectory(
      Disk disk,
      Closeable lock,
      StateFile stateFile,
      ReserveFile reserve,
      NodeState state,
      SegmentedLog log,
      KeptDirectory keptFiles,
      LogRecovery recovery) {
    this.kept = new KeptLog(keptFiles, log::firstSequence);
    this.disk = disk;
    this.lock = lock;
    this.stateFile = stateFile;
    this.reserve = reserve;
    this.state = state;
    this.log = log;
    this.lostTail = recovery.lost();
    this.skippedUpTo = recovery.skippedUpTo();
  }

  /**
   * Locks the directory, formats it if it has neither state nor log, and recovers the log. If the
   * log has lost entries that the node had acknowledged, this method first saves a new store id:
   * the node must not vote or acknowledge as the old store.
   *
   * @param node the node id, or null to use the id saved in the directory
   * @param ids generates new store ids
   * @throws DirectoryInUseException if another process or node has the directory open
   * @throws WrongNodeException if the directory belongs to another node id
   * @throws DamagedLogException if the middle of the log is damaged; the files are unchanged
   * @throws DamagedFileException if the state file is damaged, belongs to another cluster than the
   *     log, or is missing although there is a log; also if there is neither state nor log, and
   *     {@code node} is null
   * @throws UnsupportedFormatException if a later release wrote the directory
   */
  public static DataDirectory open(
      Disk disk, @Nullable String node, Supplier<UUID> ids, LogOptions options) {
    return open(disk, node, null, ids, options);
  }

  /**
   * Opens the directory for a node of one role and saves this role in the directory.
   *
   * @param role {@code MASTER} or {@code SECONDARY}, or null to accept either role
   * @throws WrongRoleException if the directory belongs to a node of the other role; the files are
   *     unchanged. A directory without a saved role belongs to a master if a master has led with it
   */
  public static DataDirectory open(
      Disk disk,
      @Nullable String node,
      @Nullable NodeRole role,
      Supplier<UUID> ids,
      LogOptions options) {
    Closeable lock;
    try {
      disk.createDirectory("");
      lock = disk.lock(LogFiles.LOCK, false);
    } catch (IOException e) {
      throw StorageException.of(disk.describe(""), e);
    }
    DataDirectory opened = null;
    try {
      opened = open(disk, lock, node, role, ids, options);
      return opened;
    } catch (IOException e) {
      throw StorageException.of(disk.describe(""), e);
    } finally {
      if (opened == null) {
        unlock(disk, lock);
      }
    }
  }

  private static void unlock(Disk disk, Closeable lock) {
    try {
      lock.close();
    } catch (IOException e) {
      LOG.warn("could not unlock {}: {}", disk.describe(""), e.getMessage());
    }
  }

  private static DataDirectory open(
      Disk disk,
      Closeable lock,
      @Nullable String node,
      @Nullable NodeRole role,
      Supplier<UUID> ids,
      LogOptions options)
      throws IOException {
    StateFile stateFile = new StateFile(disk);
    Optional<NodeState> stored = stateFile.read();
    NodeState state = stored.isPresent() ? stored.get() : format(disk, stateFile, node, ids.get());
    if (node != null && !node.equals(state.node())) {
      throw new WrongNodeException(disk.describe(""), state.node(), node);
    }
    checkRole(disk, state, role);
    // if the process died between rename and fsync, the state is readable but not durable yet
    disk.syncDirectory("");
    LogRecovery recovery = LogRecovery.scan(disk, options.scannedBytes());
    Hash origin = state.clusterId() == null ? null : HashChain.origin(state.clusterId());
    checkOrigin(disk, recovery, origin);
    LostTail lost = recovery.lost();
    if (lost != null) {
      NodeState renewed = state.asNewStore(ids.get());
      LOG.warn(
          "this copy has lost entries: from={} to={} store={} newStore={} cause={}",
          lost.fromSequence(),
          lost.toSequence().isPresent() ? lost.toSequence().getAsLong() : "unknown",
          state.store(),
          renewed.store(),
          lost.cause());
      stateFile.write(renewed);
      state = renewed;
    }
    if (role != null && state.role() == null) {
      state = state.withRole(role);
      stateFile.write(state);
    }
    KeptDirectory kept = KeptDirectory.recover(disk);
    SegmentedLog log = recovery.apply(options, origin);
    ReserveFile reserve = new ReserveFile(disk, options);
    try {
      reserve.ensureExists();
    } catch (DiskFullException e) {
      LOG.warn("{}", e.getMessage());
    }
    LOG.info(
        "opened {}: node={} store={} firstSequence={} lastSequence={}",
        disk.describe(""),
        state.node(),
        state.store(),
        log.firstSequence(),
        log.lastSequence());
    return new DataDirectory(disk, lock, stateFile, reserve, state, log, kept, recovery);
  }

  private static void checkRole(Disk disk, NodeState state, @Nullable NodeRole role) {
    NodeRole saved = state.role();
    NodeRole found = saved == null && state.incumbentEpoch() > 0 ? NodeRole.MASTER : saved;
    if (role != null && found != null && found != role) {
      throw new WrongRoleException(disk.describe(""), state.node(), found, role);
    }
  }

  /**
   * Formats an empty directory. Writes the state file last: a directory without a state file is one
   * whose formatting was interrupted.
   */
  private static NodeState format(Disk disk, StateFile stateFile, @Nullable String node, UUID store)
      throws IOException {
    if (disk.exists(LogFiles.RESTORING)) {
      throw new DamagedFileException(
          disk.describe(""),
          disk.describe("") + " holds an incomplete restore; run 'replog restore' again");
    }
    if (!LogFiles.segments(disk).isEmpty()) {
      throw new DamagedFileException(
          disk.describe(LogFiles.STATE),
          disk.describe(LogFiles.STATE)
              + " is missing although there is a log; the node must be reformatted. Its votes are"
              + " lost, so treat the disk as lost (docs/operate/recovery.md#a-disk-was-lost)");
    }
    if (node == null) {
      throw new DamagedFileException(
          disk.describe(""),
          disk.describe("") + " is not a data directory, and no node id was given");
    }
    disk.createDirectory(LogFiles.LOG);
    MarkFile.create(disk).close();
    disk.syncDirectory("");
    NodeState formatted = NodeState.formatted(node, store);
    stateFile.write(formatted);
    LOG.info("formatted {}: node={} store={}", disk.describe(""), node, store);
    return formatted;
  }

  private static void checkOrigin(Disk disk, LogRecovery recovery, @Nullable Hash origin) {
    Hash found = recovery.origin();
    if (found != null && !Objects.equals(found, origin)) {
      throw new DamagedFileException(
          disk.describe(LogFiles.STATE),
          "%s and the log in the same directory belong to different clusters"
              .formatted(disk.describe(LogFiles.STATE)));
    }
  }

  /**
   * Saves a forced configuration and accepts the end of this log as the end of the committed log,
   * even if the mark has a higher committed sequence. The change is durable on return.
   */
  public void forceState(NodeState forced) {
    saveState(forced);
    long last = log.lastSequence();
    Hash hash = last == 0 ? Mark.NO_HASH : log.lastHash();
    try {
      log.durableMark()
          .update(
              () -> log.mark().committedSequence() > last, mark -> mark.withCommitted(last, hash));
      log.durableMark().save();
    } catch (IOException e) {
      throw log.fail(e);
    }
  }

  /**
   * Checks that this process still holds the lock.
   *
   * @throws DirectoryLockLostException if the lock file was deleted or replaced
   */
  public void checkLock() {
    try {
      disk.checkLock();
    } catch (IOException e) {
      throw log.fail(e);
    }
  }

  /** Returns the file operations on this directory. */
  public Disk disk() {
    return disk;
  }

  /** Returns the state that was saved last. */
  public NodeState state() {
    return state;
  }

  /**
   * Saves the state; it is durable on return. If the disk does not take the state, this method
   * deletes the {@link ReserveFile} to make room.
   *
   * @throws DiskFullException if the disk does not take the state even then; the old state is still
   *     saved
   * @throws DiskFailedException if the disk failed; only a restart shows whether the old or the new
   *     state is saved
   * @throws IllegalArgumentException if the cluster id changes although the log has entries
   */
  public void saveState(NodeState next) {
    DiskFailedException failed = log.failure();
    if (failed != null) {
      throw failed;
    }
    boolean newCluster = !Objects.equals(next.clusterId(), state.clusterId());
    if (newCluster && log.lastSequence() > 0) {
      throw new IllegalArgumentException(
          "the log has entries of cluster %s; its cluster cannot change to %s"
              .formatted(state.clusterId(), next.clusterId()));
    }
    try {
      write(next);
    } catch (IOException e) {
      throw log.fail(e);
    }
    state = next;
    if (newCluster && next.clusterId() != null) {
      log.setOrigin(HashChain.origin(next.clusterId()));
    }
  }

  private void write(NodeState next) throws IOException {
    try {
      stateFile.write(next);
    } catch (DiskFullException e) {
      if (!reserve.delete()) {
        throw e;
      }
      stateFile.write(next);
      reserve.keepHalf();
    }
  }

  /**
   * Checks whether the log can accept appends again after a {@link DiskFullException}: the disk
   * must take the {@link ReserveFile} and the same amount once more. Returns the reason why the
   * disk does not take them, or null if it does.
   */
  public @Nullable String lackOfRoom() {
    DiskFailedException failed = log.failure();
    if (failed != null) {
      return failed.getMessage();
    }
    try {
      reserve.tryWrite();
      return null;
    } catch (DiskFullException e) {
      return e.getMessage();
    } catch (IOException e) {
      return new DiskFullException(disk.describe(""), e).getMessage();
    }
  }

  public StreamTableFile streamTableFile() {
    return new StreamTableFile(disk);
  }

  /** Returns the free space that the file system reports, in bytes. */
  public long usableBytes() {
    try {
      return disk.usableBytes();
    } catch (IOException e) {
      throw StorageException.of(disk.describe(""), e);
    }
  }

  public SegmentedLog log() {
    return log;
  }

  /** Returns the entries that compaction has moved out of the log. */
  public KeptLog kept() {
    return kept;
  }

  /** Returns the acknowledged entries that the log had lost when it was opened, or null if none. */
  public @Nullable LostTail lostTail() {
    return lostTail;
  }

  /** Returns the last sequence of the segments that recovery has not read, or 0 if it read all. */
  public long skippedUpTo() {
    return skippedUpTo;
  }

  /**
   * Creates the group commit of this log. May be called once.
   *
   * @param syncThread runs one fsync round at a time. Its thread must never be interrupted, and an
   *     exception that escapes a round must end the process
   * @param listener receives the result of each round, on that thread
   */
  public GroupCommit groupCommit(Executor syncThread, Consumer<SyncResult> listener) {
    return groupCommit(syncThread, new FsyncTimes(System::nanoTime), listener);
  }

  /** Like {@link #groupCommit(Executor, Consumer)}, for a caller that watches the fsyncs. */
  public GroupCommit groupCommit(
      Executor syncThread, FsyncTimes times, Consumer<SyncResult> listener) {
    if (groupCommit != null) {
      throw new IllegalStateException("the group commit exists already");
    }
    groupCommit = new GroupCommit(log, syncThread, times, listener);
    return groupCommit;
  }

  /**
   * Fsyncs the log, removes the preallocated space, closes the files and releases the lock. Call it
   * only when no fsync round runs and none is requested.
   */
  @Override
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    kept.directory().close();
    try {
      if (log.failure() == null) {
        GroupCommit last = groupCommit == null ? groupCommit(Runnable::run, r -> {}) : groupCommit;
        last.close();
      }
      log.close();
      log.durableMark().close();
    } catch (IOException e) {
      throw StorageException.of(disk.describe(LogFiles.LOG), e);
    } finally {
      unlock(disk, lock);
    }
  }
}
