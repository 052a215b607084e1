package io.replog.node.stream;

import io.replog.core.AppendOutcome;
import io.replog.core.AppendRequest;
import io.replog.core.Refusal;
import io.replog.node.api.MasterApi.ReadPermit;
import io.replog.node.api.Node.Cancellable;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The replicated log of the active master, as the rules for streams use it. The master implements
 * it, so this package does not import the master's. On the node's thread only.
 */
public interface MasterLog {
  /** Returns why the master can append nothing now, or null. It ignores {@link StreamHeadroom}. */
  @Nullable Refusal refusalOfAll();

  /**
   * Like {@link #refusalOfAll}, but a disk that has refused an append may still take a deletion.
   */
  @Nullable Refusal refusalOfDeletion();

  /** Returns whether the master holds the requests of clients, so that none can use a stream. */
  boolean isHoldingRequests();

  /** Returns the sequence that the next append will get. */
  long nextSequence();

  /** Returns the number of appends that wait for their write concern. */
  int waiting();

  /** Returns the timestamp that an entry gets now. */
  long timestamp();

  /**
   * Gives a client's append the next sequence, unless an injected fault refuses it.
   *
   * @param timestamp a result of {@link #timestamp} since the previous append
   */
  Cancellable append(AppendRequest request, long timestamp, Consumer<AppendOutcome> onResult);

  /** Gives the next sequence to an append that no client waits for. */
  void appendOwn(AppendRequest request, Consumer<AppendOutcome> onResult);

  /** Writes the appends of this turn now, instead of at its end. */
  void flush();

  /** Asks a quorum to confirm that this master still leads. */
  void requestReadIndex(Consumer<ReadPermit> onResult);
}
