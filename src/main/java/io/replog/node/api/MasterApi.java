package io.replog.node.api;

import io.replog.core.AppendOutcome;
import io.replog.evidence.Receipt;
import io.replog.node.api.Node.Cancellable;
import io.replog.storage.kept.KeptFileException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Requests of the HTTP API that only the active master serves. Each calls {@code onResult} exactly
 * once.
 */
public interface MasterApi {
  /**
   * Gets the committed sequence for a {@code linearizable} read.
   *
   * @param onResult receives the sequence after this node has confirmed that it is still the active
   *     master, or the reason why it could not confirm that
   */
  void readIndex(Consumer<ReadPermit> onResult);

  /**
   * Compares the logs of all nodes at the committed sequence. {@code onResult} receives null if
   * this node is not the active master.
   */
  void verify(Consumer<@Nullable VerifyReport> onResult);

  /**
   * Gets the copies of an entry, and those events in its replication that the master still
   * remembers. {@code onResult} receives null if this node is not the active master, or if its log
   * ends before the entry.
   */
  void timeline(long sequence, Consumer<@Nullable EntryTimeline> onResult);

  /**
   * Gets the receipt of a committed entry after a quorum of the ring has signed for it.
   *
   * @param token name of the client's token, empty if clients need none; tokens do not wait for
   *     each other
   * @param patience maximum time to wait for the signatures
   * @return a handle that stops waiting, for a client that disconnected
   */
  Cancellable receipt(
      long sequence, String token, Duration patience, Consumer<ReceiptResult> onResult);

  /** Adds a secondary, or changes its URL. A standby serves this request too. */
  void register(String id, String url, Consumer<RegistrationResult> onResult);

  /** Starts to remove a secondary from the configuration. */
  void deregister(String id, Consumer<RegistrationResult> onResult);

  /**
   * Trims the log on all nodes before a sequence. Keeps entries that are uncommitted, in the
   * deduplication window, or not yet on the disks of all secondaries. Each node removes whole
   * segments only.
   */
  void trim(long before, Consumer<TrimResult> onResult);

  /** Refuses all these requests, for a node that is not the active master. */
  interface Refusing extends MasterApi {
    /** Returns the refusal, which names the active master if this node knows it. */
    NotMaster notMaster();

    @Override
    default void readIndex(Consumer<ReadPermit> onResult) {
      onResult.accept(notMaster());
    }

    @Override
    default void verify(Consumer<@Nullable VerifyReport> onResult) {
      onResult.accept(null);
    }

    @Override
    default void timeline(long sequence, Consumer<@Nullable EntryTimeline> onResult) {
      onResult.accept(null);
    }

    @Override
    default Cancellable receipt(
        long sequence, String token, Duration patience, Consumer<ReceiptResult> onResult) {
      onResult.accept(notMaster());
      return () -> {};
    }

    @Override
    default void register(String id, String url, Consumer<RegistrationResult> onResult) {
      onResult.accept(notMaster());
    }

    @Override
    default void deregister(String id, Consumer<RegistrationResult> onResult) {
      onResult.accept(notMaster());
    }

    @Override
    default void trim(long before, Consumer<TrimResult> onResult) {
      onResult.accept(notMaster());
    }
  }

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

    /** The master lacks an intact copy of the entry's kept file. */
    record Unreadable(KeptFileException cause) implements ReceiptResult {}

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
     * @param archiveFirstSequence where the archive begins now; null without an archive
     * @param unfinished whether the trim needs further steps of compaction
     */
    record Done(
        long firstSequence,
        @Nullable String heldBy,
        @Nullable Long archiveFirstSequence,
        boolean unfinished)
        implements TrimResult {
      public Done(
          long firstSequence, @Nullable String heldBy, @Nullable Long archiveFirstSequence) {
        this(firstSequence, heldBy, archiveFirstSequence, false);
      }
    }

    /** The requested sequence is above {@code highest}, which follows the last committed entry. */
    record OutOfRange(long highest) implements TrimResult {}

    /** The archive may still serve the entries. The client should repeat the request. */
    record ArchiveFailed(String why) implements TrimResult {}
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
