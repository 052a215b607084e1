package io.replog.node.local;

import io.replog.core.Entry;
import io.replog.core.Frame;
import io.replog.core.Hash;
import io.replog.core.LogStart;
import io.replog.core.NodeState;
import io.replog.core.stream.CatalogEntry.EpochEnd;
import io.replog.node.api.Node;
import io.replog.node.api.Node.Watermarks;
import io.replog.node.api.NodeStats;
import io.replog.node.health.Diagnosis;
import io.replog.node.health.Symptoms;
import io.replog.replication.PeerMessage.KeptStatus;
import io.replog.storage.DataDirectory;
import io.replog.storage.disk.Disk;
import io.replog.storage.disk.DiskFailedException;
import io.replog.storage.disk.DiskFullException;
import io.replog.storage.disk.StorageException;
import io.replog.storage.log.FsyncTimes;
import io.replog.storage.log.GroupCommit;
import io.replog.storage.log.LogRead;
import io.replog.storage.log.RollbackFile;
import io.replog.storage.log.SegmentedLog;
import io.replog.storage.log.SyncResult;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's own log, with the node's durable state and the watermarks up to which the log may be
 * read. {@link NodeState} defines the promised epoch, the log epoch and the incumbent epoch. The
 * node's role changes its log only through this class. {@link LocalHistory} has the entries before
 * the log.
 *
 * <p>Use on the node's thread only, except for {@link #watermarks}, {@link #log}, {@link #stats}
 * and subscriptions.
 */
public final class LocalLog {
  private static final Logger LOG = LoggerFactory.getLogger(LocalLog.class);
  private static final Hash NO_HASH = Hash.of(new byte[Hash.BYTES]);

  /** Maximum bytes of the last append that are cached for the replicators. */
  private static final int MAX_CACHED_BYTES = 1 << 20;

  private static final long LOGGED_FSYNC_MILLIS = 1000;

  /** At most one slow fsync is logged in this time: the longest. */
  private static final Duration BETWEEN_LOGGED_FSYNCS = Duration.ofMinutes(1);

  private final DataDirectory directory;
  private final NodeLoop loop;
  private final FsyncTimes fsyncTimes;
  private final GroupCommit groupCommit;
  private final StreamApplier streams;
  private final StreamCheckpoints checkpoints;
  private final DiskSpace space = new DiskSpace(this);
  private final CatalogEntries catalogEntries;
  private final IncompleteMark incomplete;
  private final EpochEnds epochEnds;
  private final EpochClocks epochClocks;
  private final List<Runnable> durableListeners = new ArrayList<>();
  private final CopyOnWriteArrayList<Runnable> subscribers = new CopyOnWriteArrayList<>();
  private BiConsumer<Hash, List<Frame>> onAppended = (_, _) -> {};
  private Runnable onRemoved = () -> {};
  private LongConsumer onDiscardedAfter = _ -> {};
  private List<Frame> lastFrames = List.of();
  private LogRead.@Nullable Frames lastFramesJoined;
  private long committed;
  private boolean notificationScheduled;
  private boolean fullByFault;
  private @Nullable Long fsyncLoggedAtNanos;

  /** Why the disk does not take entries, null while it does. */
  private @Nullable String lackOfRoom;

  /** Unlike {@link #lackOfRoom}, this stays true while only a long frame does not fit. */
  private boolean wasAppendRefused;

  private @Nullable String failure;
  private final AtomicLong rolledBack = new AtomicLong();
  private volatile Watermarks watermarks;

  /**
   * @param directory open and recovered
   * @param syncThread executor of the fsyncs; runs one at a time
   * @param catalogEntries learns of each appended and applied entry, and limits the trims
   */
  public LocalLog(
      DataDirectory directory, NodeLoop loop, Executor syncThread, CatalogEntries catalogEntries) {
    this.directory = directory;
    this.loop = loop;
    this.fsyncTimes = new FsyncTimes(loop::awakeNanos);
    this.groupCommit =
        directory.groupCommit(
            syncThread, fsyncTimes, result -> loop.execute(() -> onSynced(result)));
    this.committed = Math.min(log().mark().committedSequence(), log().lastSequence());
    long seed = state().store().getLeastSignificantBits() ^ loop.nanoTime();
    this.incomplete = new IncompleteMark(directory.disk(), log());
    this.catalogEntries = catalogEntries;
    this.epochEnds = new EpochEnds(directory, catalogEntries);
    this.epochClocks = new EpochClocks(directory, loop);
    this.streams =
        new StreamApplier(log(), loop, this::committedSequence, seed, catalogEntries::onApplied);
    this.checkpoints =
        new StreamCheckpoints(this, streams, catalogEntries, directory.streamTableFile(), loop);
    // the table had committed entries only, and may be newer than the mark
    committed = Math.max(committed, checkpoints.restore());
    this.watermarks = new Watermarks(log().lastSequence(), committed);
    subscribers.add(streams::advance);
  }

  public SegmentedLog log() {
    return directory.log();
  }

  public EpochClocks epochClocks() {
    return epochClocks;
  }

  /** The streams in the committed part of this log. */
  public StreamApplier streams() {
    return streams;
  }

  /** Called at every heartbeat. Begins the replay after a start, and saves the table at times. */
  public void tickStreams() {
    streams.advance();
    space.tick();
    checkpoints.tick();
    if (!postponesUpkeep()) {
      incomplete.tick(durableSequence());
    }
  }

  /** Deletes a saved table of streams from before a sequence. Returns false to be called again. */
  public boolean deleteTableBefore(long sequence) throws IOException {
    return checkpoints.deleteBefore(sequence);
  }

  public Disk disk() {
    return directory.disk();
  }

  /** Returns the free space on the disk of this log, in bytes. */
  public long usableBytes() {
    return directory.usableBytes();
  }

  /** From any thread. */
  public DiskSpace space() {
    return space;
  }

  public NodeState state() {
    return directory.state();
  }

  /** Returns whether the log is reconciled with the master of the promised epoch. */
  public boolean isReconciledWithMaster() {
    return state().everReconciled() && state().logEpoch() == state().promisedEpoch();
  }

  /**
   * Returns the newest epoch whose log this one has followed. A standby copies entries without a
   * change of its log epoch.
   */
  public long newestEpoch() {
    return Math.max(state().logEpoch(), log().lastEpoch());
  }

  /** Changes the durable state. The change is on disk when this method returns. */
  public void saveState(UnaryOperator<NodeState> change) {
    long began = loop.awakeNanos();
    directory.saveState(change.apply(state()));
    fsyncTimes.add((loop.awakeNanos() - began) / 2); // the file and its directory
  }

  public Watermarks watermarks() {
    return watermarks;
  }

  /** Adds a listener that runs on the node's thread after each fsync, even after a failed one. */
  public void onDurable(Runnable listener) {
    durableListeners.add(listener);
  }

  /**
   * Sets the listeners that run within each change of the log.
   *
   * @param appended takes the hash before the new frames, and these frames
   * @param removed runs whenever frames may have left the log, at either end
   * @param discardedAfter takes the sequence above which the cluster's log may lack the frames that
   *     leave
   */
  public void watchFrames(
      BiConsumer<Hash, List<Frame>> appended, Runnable removed, LongConsumer discardedAfter) {
    onAppended = appended;
    onRemoved = removed;
    onDiscardedAfter = discardedAfter;
  }

  /** Calls {@code changed} after each change of the watermarks, until closed. */
  public Node.Cancellable subscribe(Runnable changed) {
    subscribers.add(changed);
    return () -> subscribers.remove(changed);
  }

  public long lastSequence() {
    return log().lastSequence();
  }

  /**
   * Hash of the last entry. All zeros while this node belongs to no cluster, since the hash chain
   * begins with the cluster id.
   */
  public Hash lastHash() {
    return state().clusterId() == null ? NO_HASH : log().lastHash();
  }

  public long durableSequence() {
    return Math.min(log().mark().durableSequence(), lastSequence());
  }

  public long committedSequence() {
    return committed;
  }

  /** The start of the log. All entries before it are committed and trimmed. */
  public LogStart start() {
    return log().start();
  }

  /** Hash of an entry in the log, or of the entry before the first one. */
  public Hash hashAt(long sequence) {
    if (sequence == lastSequence()) {
      return lastHash();
    }
    return log()
        .hashAt(sequence)
        .orElseThrow(() -> new IllegalArgumentException("no hash of entry " + sequence));
  }

  /**
   * Returns whether the log contains the entry with this sequence and hash. False if its hash is
   * trimmed or the entry is beyond the end.
   */
  public boolean contains(long sequence, Hash hash) {
    return !isHashTrimmed(sequence) && sequence <= lastSequence() && hashAt(sequence).equals(hash);
  }

  /** Returns whether the log was trimmed beyond the hash at {@code sequence}. */
  public boolean isHashTrimmed(long sequence) {
    return sequence < log().firstSequence() - 1;
  }

  /** Returns whether this log is known to have had the entry of an earlier epoch at a sequence. */
  public boolean hasHad(long epoch, long sequence) {
    return epochEnds.reaches(epoch, sequence);
  }

  /** Returns where the latest epochs have ended, for an offer or a keep. May read the log. */
  public List<EpochEnd> epochEnds() {
    return epochEnds.toCarry();
  }

  /**
   * Appends frames to the log and requests an fsync.
   *
   * @throws StorageException if the frames could not be stored; the log then contains none of them.
   *     If the disk fails during this call, a restart may still find some
   */
  public void append(List<Frame> frames) {
    if (fullByFault) {
      throw new DiskFullException("data directory", new IOException("disk full by injected fault"));
    }
    long epochBefore = log().lastEpoch();
    Hash hashBefore = lastHash();
    try {
      catalogEntries.beforeAppend(frames);
      log().append(frames);
    } catch (DiskFullException e) {
      if (lackOfRoom == null) {
        LOG.warn(
            "no room for entries node={} lastSequence={} reason={}",
            state().node(),
            lastSequence(),
            e.getMessage());
      }
      lackOfRoom = e.getMessage();
      wasAppendRefused = true;
      throw e;
    }
    wasAppendRefused = false;
    epochEnds.onAppended(epochBefore, frames);
    streams.onAppended(frames);
    onAppended.accept(hashBefore, frames);
    lastFrames = frames;
    lastFramesJoined = null;
    groupCommit.request();
    publish();
  }

  /**
   * The frames of the last append in one array, so that all replicators can send them without
   * reading the log.
   *
   * @param from sequence of the first frame
   * @return null if the frames have to be read from the log: the last append did not begin with
   *     {@code from}, was too large to be cached, or has been truncated
   */
  public LogRead.@Nullable Frames lastAppendIfBeginsAt(long from) {
    if (lastFrames.isEmpty()
        || lastFrames.getFirst().first().sequence() != from
        || !lastFrames.getLast().last().hash().equals(lastHash())) {
      return null;
    }
    LogRead.Frames run = lastFramesJoined;
    if (run == null) {
      run = concatenate(lastFrames);
      lastFrames = run == null ? List.of() : lastFrames;
      lastFramesJoined = run;
    }
    return run;
  }

  private static LogRead.@Nullable Frames concatenate(List<Frame> frames) {
    long size = 0;
    for (Frame frame : frames) {
      size += frame.size();
    }
    if (size > MAX_CACHED_BYTES) {
      return null;
    }
    ByteBuffer bytes = ByteBuffer.allocate((int) size);
    for (Frame frame : frames) {
      bytes.put(frame.bytes().duplicate());
    }
    Entry last = frames.getLast().last();
    return new LogRead.Frames(
        bytes.flip().asReadOnlyBuffer(),
        frames.getFirst().first().sequence(),
        last.sequence(),
        last.hash());
  }

  /**
   * Called at every heartbeat. Checks that this process still holds the directory's lock, whether a
   * full disk has room again, and whether a slow disk is still slow.
   */
  public void checkDisk() {
    checkLock();
    logSlowFsync();
    if (Diagnosis.needsProbe(fsyncs())) {
      groupCommit.probe();
    }
    if (lackOfRoom != null) {
      lackOfRoom = directory.lackOfRoom();
      if (lackOfRoom == null) {
        LOG.info("room again node={} lastSequence={}", state().node(), lastSequence());
      }
    }
  }

  /** Requests an fsync of all entries that are stored. */
  public void requestFsync() {
    groupCommit.request();
  }

  /** Advances the committed sequence, up to the end of this log at most. Never moves it back. */
  public void commit(long sequence) {
    incomplete.onCommitted(sequence);
    long upTo = Math.min(sequence, lastSequence());
    if (upTo > committed) {
      committed = upTo;
      publish();
    }
  }

  /**
   * Returns whether the log can be truncated after {@code sequence}, which is not possible inside a
   * frame. Reads the log.
   */
  public boolean mayTruncateAfter(long sequence) {
    return sequence >= lastSequence()
        || sequence == log().firstSequence() - 1
        || log().frameAt(sequence).filter(frame -> frame.last().sequence() == sequence).isPresent();
  }

  /**
   * Truncates the log. First writes the truncated entries to a {@code rolled-back-*.ndjson} file.
   *
   * @throws IllegalStateException if this would truncate committed entries, which breaks an
   *     invariant
   */
  public void truncateAfter(long sequence, String why) {
    if (sequence < committed) {
      throw new IllegalStateException(
          "truncating after " + sequence + " would remove committed entries up to " + committed);
    }
    long last = lastSequence();
    if (sequence >= last) {
      return;
    }
    String file = saveRolledBack(sequence + 1);
    LOG.warn(
        "rolled back node={} from={} to={} file={} why={}",
        state().node(),
        sequence + 1,
        last,
        file,
        why);
    epochEnds.forgetAfter(sequence);
    onDiscardedAfter.accept(sequence);
    try {
      log().truncateAfter(sequence);
    } finally {
      onRemoved.run();
      streams.onTruncated();
    }
    rolledBack.addAndGet(last - sequence);
    publish();
  }

  /**
   * Trims whole segments before {@code sequence}, if they are committed and durable on this node.
   * Keeps a segment that a stream needs, that cannot be read, or whose file cannot be deleted. Does
   * nothing while the disk stalls.
   *
   * <p>A full disk cannot take the entry that frees an anchor. The master has committed that entry
   * before it trims, so a full node follows it. Until it has caught up, its log is then like one
   * that has {@linkplain #restartAt restarted}.
   *
   * @return the first sequence after the trim
   */
  public long trimBefore(long sequence) {
    if (log().failure() == null && !postponesUpkeep()) {
      try {
        long wanted = Math.min(sequence, Math.min(committed + 1, catalogEntries.keepFrom()));
        long limit = streams.hold().limitLocalTrim(wanted, durableSequence());
        long applied = Math.min(wanted, streams.appliedSequence() + 1);
        if (wasAppendRefused
            && applied > limit
            && !log().view().sealedSegmentsBefore(applied).isEmpty()) {
          incomplete.set();
          limit = applied;
        }
        return log().trimBefore(limit);
      } catch (StorageException e) {
        LOG.warn("not trimmed node={} why={}", state().node(), e.getMessage());
      } finally {
        onRemoved.run();
      }
    }
    return log().firstSequence();
  }

  /**
   * Discards this log and restarts it at {@code start}. All entries before {@code start} are
   * committed, and other nodes have trimmed them. Entries of this log that are not known to be
   * committed may differ from them, so they are first written to a {@code rolled-back-*.ndjson}
   * file.
   *
   * @param prefix whether this log is known to be a prefix of the trimmed entries; no entry is
   *     rolled back then
   * @param peers their statuses tell whether this log may be a {@link LastCopy}
   * @throws IllegalStateException if this would discard committed entries, which breaks an
   *     invariant
   */
  public void restartAt(LogStart start, boolean prefix, List<KeptStatus> peers, String why) {
    if (start.before() <= committed) {
      throw new IllegalStateException(
          "restarting the log at "
              + start.sequence()
              + " would remove committed entries up to "
              + committed);
    }
    LastCopy.saveIfNeeded(this, peers);
    long last = lastSequence();
    // one master writes all entries of an epoch, so its later entry stands for its earlier ones
    boolean precedesStart = last < start.before() && log().lastEpoch() == start.epochBefore();
    if (last > committed && !prefix && !precedesStart) {
      String file = saveRolledBack(committed + 1);
      LOG.warn(
          "rolled back node={} from={} to={} file={} why={}",
          state().node(),
          committed + 1,
          last,
          file,
          why);
      rolledBack.addAndGet(last - committed);
    }
    LOG.info(
        "log restarted node={} firstSequence={} was={} to {} why={}",
        state().node(),
        start.sequence(),
        log().firstSequence(),
        last,
        why);
    incomplete.set();
    epochEnds.forgetAfter(committed);
    onDiscardedAfter.accept(committed);
    try {
      log().restartAt(start);
    } finally {
      onRemoved.run();
      streams.restart();
    }
    committed = start.before();
    publish();
  }

  /** Joins a cluster and begins its log. The hash chain begins with the cluster id. */
  public void joinCluster(UUID clusterId) {
    joinCluster(state -> state.withCluster(clusterId));
  }

  /** Joins a cluster and changes the durable state in other ways at the same time. */
  public void joinCluster(UnaryOperator<NodeState> withCluster) {
    saveState(withCluster);
    publish();
  }

  /**
   * Requests that the durable mark on disk follows the log. Its committed sequence is the lower
   * bound that this node starts with after a restart. Called at every heartbeat.
   */
  public void saveMark() {
    if (failure() == null) {
      groupCommit.saveMark(committed, committed == 0 ? NO_HASH : hashAt(committed));
    }
  }

  /**
   * Combines the log's counters with those of the role. May be called from any thread.
   *
   * @param inFlightBytes unacknowledged bytes of each secondary, by node id
   */
  public NodeStats stats(
      int appendsWaiting, Map<String, Long> inFlightBytes, long takeovers, long badSignatures) {
    return new NodeStats(
        durableSequence(),
        appendsWaiting,
        inFlightBytes,
        takeovers,
        rolledBack.get(),
        groupCommit.rounds(),
        groupCommit.roundNanos(),
        badSignatures);
  }

  /** Returns why the disk does not take entries, or null if it does. */
  public @Nullable String lackOfRoom() {
    return fullByFault ? "there is no room on the master's disk" : space.explain(lackOfRoom);
  }

  /** Returns whether the disk does not take entries, in fact or by an injected fault. */
  public boolean isFull() {
    return lackOfRoom() != null;
  }

  /** Returns what this node knows about its disk. */
  public Symptoms symptoms() {
    String lack = fullByFault ? "the disk is full by an injected fault" : space.explain(lackOfRoom);
    return new Symptoms(
        failure(), lack != null ? lack : space.describeReachedReserve(), space.isLow(), fsyncs());
  }

  public FsyncTimes.Reading fsyncs() {
    return fsyncTimes.read();
  }

  /** See {@link Diagnosis#isOverdue}. */
  public boolean isFsyncOverdue() {
    return Diagnosis.isOverdue(fsyncs());
  }

  /** See {@link Diagnosis#postponesUpkeep}. */
  public boolean postponesUpkeep() {
    return Diagnosis.postponesUpkeep(fsyncs());
  }

  /** Returns whether the disk had no room for the last append. */
  public boolean wasAppendRefused() {
    return wasAppendRefused;
  }

  /** Returns whether entries can be stored and made durable. */
  public boolean isWritable() {
    return !isFull() && failure() == null;
  }

  /** Injects or removes the fault "disk full". */
  public void setFull(boolean full) {
    fullByFault = full;
  }

  /** Reason why no more entries can be made durable, null while the disk works. */
  public @Nullable String failure() {
    DiskFailedException failed = log().failure();
    return failure == null && failed != null ? failed.getMessage() : failure;
  }

  /**
   * Closes the log and its directory after the running fsync has ended, or after {@code grace}.
   * Call it after the node's thread has stopped.
   */
  public void close(Duration grace) {
    try {
      if (!groupCommit.awaitIdle(grace)) {
        LOG.warn("an fsync did not end in time node={}", state().node());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    checkpoints.close();
    epochClocks.close();
    directory.close();
  }

  /**
   * A file system that has shut down fails this check for good. No unfinished change is at stake.
   */
  private void checkLock() {
    try {
      directory.checkLock();
    } catch (DiskFailedException e) {
      failure = e.getMessage(); // the log has reported it once
    }
  }

  private void logSlowFsync() {
    if (fsyncLoggedAtNanos == null
        || loop.nanoTime() - fsyncLoggedAtNanos >= BETWEEN_LOGGED_FSYNCS.toNanos()) {
      long longest = fsyncTimes.takeLongestMillis();
      if (longest > LOGGED_FSYNC_MILLIS) {
        fsyncLoggedAtNanos = loop.nanoTime();
        LOG.warn("an fsync was slow node={} tookMs={}", state().node(), longest);
      }
    }
  }

  private String saveRolledBack(long from) {
    try {
      return RollbackFile.write(log(), from, loop.currentTimeMillis());
    } catch (StorageException e) {
      lackOfRoom = directory.lackOfRoom();
      throw e;
    }
  }

  private void onSynced(SyncResult result) {
    switch (result) {
      case SyncResult.Durable durable -> durableListeners.forEach(Runnable::run);
      case SyncResult.SyncFailed failed -> {
        failure = String.valueOf(failed.cause().getMessage());
        LOG.error(
            "fsync failed node={} lastSequence={} durableSequence={}: nothing is acknowledged as"
                + " durable any more; restart the node so that it reads its log again",
            state().node(),
            lastSequence(),
            durableSequence(),
            failed.cause());
        durableListeners.forEach(Runnable::run);
      }
    }
  }

  private void publish() {
    watermarks = new Watermarks(lastSequence(), committed);
    if (!notificationScheduled) {
      notificationScheduled = true;
      loop.atEndOfTurn(
          () -> {
            notificationScheduled = false;
            subscribers.forEach(Runnable::run);
          });
    }
  }
}
