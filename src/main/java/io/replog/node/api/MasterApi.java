package io.replog.node.api;

import io.replog.node.api.Node.Cancellable;
import io.replog.node.api.Node.EntryTimeline;
import io.replog.node.api.Node.NotMaster;
import io.replog.node.api.Node.ReadPermit;
import io.replog.node.api.Node.ReceiptResult;
import io.replog.node.api.Node.RegistrationResult;
import io.replog.node.api.Node.TrimResult;
import io.replog.node.api.Node.VerifyReport;
import java.time.Duration;
import java.util.function.Consumer;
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
}
