package io.replog.node.api;

import io.replog.core.AppendOutcome;
import io.replog.core.AppendRequest;
import io.replog.core.NodeRole;
import io.replog.core.Refusal;
import io.replog.evidence.Equivocation;
import io.replog.evidence.Receipt;
import io.replog.replication.PeerLink;
import io.replog.replication.PeerLinkHandler;
import io.replog.storage.log.DamagedLogException;
import io.replog.storage.log.SegmentedLog;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A running node, as the HTTP API, {@code NodeServer} and {@code LogScrubber} use it. Every method
 * may be called from any thread and returns at once, unless it says otherwise. Each {@code
 * onResult} is called exactly once: on the node's thread, or during the call if the node refuses
 * the request at once. No callback may block.
 */
public interface Node extends MasterApi {
  /** The node id. */
  String id();

  /** The node's current role. */
  NodeRole role();

  /** The log. Read it up to {@link #watermarks()} only. Reads never block the node. */
  SegmentedLog log();

  /**
   * Sets the listener that repairs damage to the log, whichever thread finds it. The listener
   * repairs it between {@link #withdraw} and {@link #rejoin}. Without a listener, the node stops
   * when it finds damage.
   *
   * @param listener called on the thread that found the damage; must not block
   */
  void onDamage(Consumer<DamagedLogException> listener);

  /**
   * Withdraws the node from all quorums. To other nodes it looks stopped. Its log can still be
   * read.
   *
   * @param out called on the node's thread after the node has withdrawn; at once if it already had
   */
  void withdraw(Runnable out);

  /**
   * Lets the node take part in the cluster again, as after a start. Does nothing if the node has
   * not withdrawn.
   *
   * @param first called on the node's thread before the node rejoins; may change the log. If it
   *     returns false, the node stays withdrawn
   */
  void rejoin(BooleanSupplier first);

  /** The sequences up to which this node's log may be read now. */
  Watermarks watermarks();

  /**
   * The cluster as this node knows it, at most one heartbeat old, with the current {@link
   * #watermarks()}.
   */
  ClusterView cluster();

  /** Passes on the cluster as this node knows it now. */
  void cluster(Consumer<ClusterView> onResult);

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
   * @return a handle that stops waiting, for a client that disconnected; the messages stay in the
   *     log
   */
  Cancellable append(AppendRequest request, Consumer<AppendOutcome> onResult, Executor via);

  /** Appends messages and passes them to the node's thread at once. */
  default Cancellable append(AppendRequest request, Consumer<AppendOutcome> onResult) {
    return append(request, onResult, Runnable::run);
  }

  /**
   * Returns the refusal for any further append while the queue of new appends is full, null
   * otherwise. Cheap enough to call for each append.
   *
   * @param token name of the client's token, which may have filled its part of the queue; null for
   *     none
   */
  Refusal.@Nullable Overloaded overloaded(@Nullable String token);

  /**
   * The proofs that other nodes have signed contradicting statements, at most one for each node;
   * null if this node has no public keys to check proofs with.
   */
  @Nullable List<Equivocation> evidence();

  /**
   * Gives this node an entry directly, to show how a secondary reorders entries. Only a secondary
   * that belongs to no cluster accepts the entry.
   *
   * @param payload the message as UTF-8; must not be changed afterwards
   */
  void appendManually(long sequence, byte[] payload, Consumer<ManualAppendResult> onResult);

  /**
   * The messages of {@link #appendManually} up to the first gap; empty if the node belongs to a
   * cluster.
   */
  List<String> manualEntries();

  /** The faults that are injected now. */
  Faults faults();

  /** Replaces the injected faults at once. */
  void setFaults(Faults faults);

  /** The faults that the node was started with. */
  Faults initialFaults();

  /**
   * Accepts a stream that another node has opened to this secondary. Returns null if this node is
   * not a secondary.
   */
  @Nullable PeerLinkHandler acceptLink(PeerLink link);

  /**
   * Liveness probe: returns whether the node's thread responds and the disk has not failed. Does
   * not depend on other nodes.
   */
  boolean isAlive();

  /** Readiness probe: returns whether this node may get requests. */
  boolean isReady();

  /**
   * Steps down before {@link #stop}: answers waiting appends, refuses new ones, and lets a standby
   * take over at once. The log can still be read. Blocks until this is done.
   *
   * @param grace maximum time to wait
   */
  void handOver(Duration grace);

  /**
   * Stops the node, and fsyncs and closes its log. Blocks until this is done; call no other method
   * afterwards.
   *
   * @param grace maximum time to wait
   */
  void stop(Duration grace);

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

  /** This node does not lead; {@code active} is the URL of the one that does, if known. */
  record NotMaster(@Nullable String active)
      implements ReadPermit, ReceiptResult, RegistrationResult, TrimResult {}

  /** Result of {@link #readIndex}. */
  sealed interface ReadPermit {
    /** The read may be answered with the entries up to {@code committedSequence}. */
    record Granted(long committedSequence) implements ReadPermit {}

    /** This node could not confirm in time that it is still the active master. */
    record NoQuorum(int needed, int available) implements ReadPermit {}

    /** Too many reads already wait for a quorum. */
    record Overloaded() implements ReadPermit {}
  }

  /** Result of {@link #receipt}. */
  sealed interface ReceiptResult {
    /** Most requests that wait for receipts at the same time. */
    int MAX_WAITING = 256;

    /**
     * A quorum has signed the entry.
     *
     * @param receipt reads the entry from the log, so the node's thread must not call it; empty if
     *     the entry was trimmed meanwhile
     */
    record Given(Supplier<Optional<Receipt>> receipt) implements ReceiptResult {}

    /** This node cannot certify entries. {@code why} says which keys are missing. */
    record NoEvidence(String why) implements ReceiptResult {}

    /** The entry does not exist. {@code last} is the last sequence of the log. */
    record NotFound(long last) implements ReceiptResult {}

    /** The entry is not committed yet. {@code committed} is the last committed sequence. */
    record NotCommitted(long committed) implements ReceiptResult {}

    /** The entry is trimmed. The log begins with {@code firstSequence}. */
    record Trimmed(long firstSequence) implements ReceiptResult {}

    /** Too few nodes have signed in time. {@code missing} lists the others. */
    record NoQuorum(int needed, int signed, List<String> missing) implements ReceiptResult {
      public NoQuorum {
        missing = List.copyOf(missing);
      }
    }

    /**
     * The maximum number of entries is being certified, or the maximum number of requests waits.
     */
    record Overloaded(int limit) implements ReceiptResult {}
  }

  /** Result of {@link #register} and {@link #deregister}. */
  sealed interface RegistrationResult {
    record Added() implements RegistrationResult {}

    record Known() implements RegistrationResult {}

    record Leaving() implements RegistrationResult {}

    record NotFound() implements RegistrationResult {}

    /** The registration is refused. {@code why} says what is wrong and what is allowed. */
    record Conflict(String why) implements RegistrationResult {}
  }

  /** Result of {@link #trim}. */
  sealed interface TrimResult {
    /**
     * The trim is done. The master's log now begins with {@code firstSequence}.
     *
     * @param heldBy why the log does not begin with the requested sequence, in one line for users;
     *     null if it does
     */
    record Done(long firstSequence, @Nullable String heldBy) implements TrimResult {}

    /** The requested sequence is above {@code highest}, which follows the last committed entry. */
    record OutOfRange(long highest) implements TrimResult {}
  }

  /** Result of {@link #appendManually}. */
  sealed interface ManualAppendResult {
    /**
     * The entry is stored and may wait for earlier ones, or was dropped because the secondary has
     * the maximum number already. {@code lastSequence} is the last sequence before the first gap.
     */
    record Taken(long lastSequence) implements ManualAppendResult {}

    /** Another message has this sequence. */
    record Contradicts(long sequence) implements ManualAppendResult {}

    /** The node belongs to a cluster or is not a secondary. */
    record NotAllowed() implements ManualAppendResult {}
  }

  /**
   * Compares the logs of all nodes with the master's at one sequence.
   *
   * @param equal false also if a node did not answer
   */
  record VerifyReport(long sequence, boolean equal, List<NodeReport> nodes) {
    /**
     * Compares one node's log with the master's.
     *
     * @param equal null if the node did not answer
     * @param hash the node's hash at that sequence, null if it has none or did not answer
     * @param firstDifference first sequence at which the logs differ, null if they are equal or the
     *     node did not answer
     */
    public record NodeReport(
        String node,
        @Nullable Boolean equal,
        @Nullable String hash,
        @Nullable Long firstDifference) {}
  }

  /** The copies of one entry and the events in its replication. */
  record EntryTimeline(List<AppendOutcome.Copy> copies, List<Event> timeline) {
    /**
     * An event in the replication of the entry.
     *
     * @param at milliseconds since 1970 UTC
     * @param ms milliseconds since the entry was appended, with three decimals; negative if the
     *     time of the append is no longer remembered
     * @param event appended, sent, stored, visible, durable, acknowledged or retried
     */
    public record Event(long at, double ms, String node, String event) {}
  }
}
