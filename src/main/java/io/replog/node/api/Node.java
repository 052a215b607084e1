package io.replog.node.api;

import io.replog.archive.Archive;
import io.replog.archive.ArchiveNote;
import io.replog.core.AppendOutcome;
import io.replog.core.AppendRequest;
import io.replog.core.NodeRole;
import io.replog.core.Refusal;
import io.replog.evidence.Equivocation;
import io.replog.history.WholeLog;
import io.replog.replication.PeerLink;
import io.replog.replication.PeerLinkHandler;
import io.replog.storage.kept.KeptLog;
import io.replog.storage.log.SegmentedLog;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A running node: its log, its view of the cluster, and appends. Each other job has an interface of
 * its own.
 *
 * <p>Every method, also of those interfaces, may be called from any thread and returns at once,
 * unless it says otherwise. Each {@code onResult} is called exactly once: on the node's thread, or
 * during the call if the node refuses the request at once. No callback may block.
 */
public interface Node
    extends MasterApi, RepairApi, ExperimentApi, CompactionApi, StorageApi, Lifecycle {
  /** The node id. */
  String id();

  /** The node's current role. */
  NodeRole role();

  /** The log. Read it up to {@link #watermarks()} only. Reads never block the node. */
  SegmentedLog log();

  /** Finds any committed entry, also one that has left {@link #log}. Threads as for that. */
  WholeLog wholeLog();

  /** The entries that compaction has moved out of the log. Threads as for {@link #log}. */
  KeptLog kept();

  /** The archive, which has the entries before {@link #log()}; null if the node has none. */
  @Nullable Archive archive();

  /** Knows whether the cluster has an archive, also if this node lacks the setting. */
  ArchiveNote archiveNote();

  /**
   * Makes this node, as the master, trim only archived entries. Call it before the node starts.
   *
   * @param archive null if the node lacks the setting; it then trims nothing
   */
  void requireArchive(@Nullable Archive archive);

  /** The sequences up to which this node's log may be read now. */
  Watermarks watermarks();

  /**
   * The cluster as this node knows it, at most one heartbeat old, with the current {@link
   * #watermarks()}.
   */
  ClusterView cluster();

  /** How far the wall clock is ahead of new entries' timestamps; 0 unless this node leads. */
  default long clockOffsetMillis() {
    return 0;
  }

  /** This node's links, ordered by the peer's id; at most one heartbeat old. */
  List<ClusterView.Link> links();

  /** The secondaries that this node lists, but no longer uses. */
  default List<ClusterView.Dropped> droppedSecondaries() {
    return List.of();
  }

  /** What makes no progress, at most one heartbeat old; nothing unless this node leads. */
  default Stalls stalls() {
    return Stalls.NONE;
  }

  /** Passes on the cluster as this node knows it now. */
  void cluster(Consumer<ClusterView> onResult);

  /** The memory for recent idempotency keys; null on a secondary. */
  default @Nullable KeyMemory recentKeys() {
    return null;
  }

  /** This node's counters. */
  NodeStats stats();

  /**
   * Calls {@code changed} on the node's thread after changes of {@link #watermarks()}, until
   * closed. Several changes may be combined into one call. Used by tails and long polls.
   */
  Cancellable onAdvance(Runnable changed);

  /** Calls {@code changed} after each change of {@link #cluster()}, until closed. */
  Cancellable onClusterChange(Runnable changed);

  /**
   * Appends messages to the log. The result may arrive before this method returns. It also arrives
   * after the handle was closed: the outcome at that time.
   *
   * @param via executor that passes the append to the node's thread, so that a caller can submit
   *     several appends together. It has to run the task, since the append occupies its place in
   *     the queue from now on
   * @param onTaken runs when the node takes the messages from its queue, or refuses them
   * @return a handle that stops waiting, for a client that disconnected; the messages stay in the
   *     log
   */
  Cancellable append(
      AppendRequest request, Consumer<AppendOutcome> onResult, Executor via, Runnable onTaken);

  /** Appends messages and passes them to the node's thread at once. */
  default Cancellable append(AppendRequest request, Consumer<AppendOutcome> onResult) {
    return append(request, onResult, Runnable::run, () -> {});
  }

  /** The named streams. */
  StreamApi streams();

  /**
   * Returns the refusal for any further append while the queue of new appends is full, null
   * otherwise. Cheap enough to call for each append.
   */
  Refusal.@Nullable Overloaded overloaded();

  /**
   * The proofs that other nodes have signed contradicting statements, at most one for each node;
   * null if this node has no public keys to check proofs with.
   */
  @Nullable List<Equivocation> evidence();

  /**
   * Accepts a stream that another node has opened to this secondary. Returns null if this node is
   * not a secondary.
   */
  @Nullable PeerLinkHandler acceptLink(PeerLink link);

  /**
   * Asks the active master for a read index over the replication link. The index holds for this
   * node's log. The result is empty if this node is not a secondary, or if its link gives no index
   * promptly.
   */
  default void readIndexOverLink(Consumer<OptionalLong> onResult) {
    onResult.accept(OptionalLong.empty());
  }

  /** A handle that cancels or ends something. Closing it again has no effect. */
  @FunctionalInterface
  interface Cancellable extends AutoCloseable {
    @Override
    void close();
  }

  /**
   * The sequences up to which a log may be read.
   *
   * @param lastSequence last entry of the contiguous log
   * @param committedSequence last entry that is known to be on the disks of a majority
   */
  record Watermarks(long lastSequence, long committedSequence) {}
}
