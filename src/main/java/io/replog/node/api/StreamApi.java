package io.replog.node.api;

import io.replog.core.stream.Offset;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamRequest;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamTable;
import io.replog.history.ReadExecutor;
import io.replog.node.api.Node.Cancellable;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The named streams of a {@link Node}, whose rules for threads and callbacks apply. Every node
 * derives a table of streams from its committed log. The applied sequence is the last entry that
 * the table reflects.
 */
public interface StreamApi {
  /**
   * Changes a stream, like {@link Node#append} with {@code w=majority} and {@code j=true}. Requests
   * keep their order, but later ones may overtake one that {@link StreamRequest#mayReadLog}.
   *
   * @param readers executor that may block; it reads the log to check an offset
   */
  Cancellable write(
      StreamRequest request,
      Consumer<StreamOutcome> onResult,
      Executor via,
      Runnable onTaken,
      ReadExecutor readers);

  /**
   * Like {@link #write} for each request, but they take one place in the queue, and the writes to
   * one stream keep their order.
   *
   * @param requests at least one
   * @param onResult gets the outcomes in the order of the requests, once each has its own
   */
  Cancellable writeAll(
      List<StreamRequest> requests,
      Consumer<List<StreamOutcome>> onResult,
      Executor via,
      Runnable onTaken,
      ReadExecutor readers);

  /**
   * Looks a stream up once this node has applied {@code atLeast}. The result is only as new as that
   * sequence: a reader that needs the newest state passes the sequence of a read index.
   *
   * @param atLeast 0 for the table as it is now
   * @return a handle that ends the wait, which has no limit of its own; after it is closed, {@code
   *     onResult} may never be called
   */
  Cancellable lookUp(String name, long atLeast, Consumer<Lookup> onResult);

  /** Like {@link #lookUp}, without a stream. */
  Cancellable await(long atLeast, Runnable onApplied);

  /** Returns a row, or null if the table has no such stream. On the node's thread only. */
  @Nullable StreamRow row(String name);

  /** Returns all rows. Call it on the node's thread only, and scan them on another. */
  StreamTable.Snapshot snapshot();

  /** Returns the figures of this node's table. */
  Stats stats();

  /** Returns the size of the table, more cheaply than {@link #stats}. */
  default long memoryBytes() {
    return stats().memoryBytes();
  }

  /** Returns the applied sequence. It grows with the committed sequence, also without streams. */
  long appliedSequence();

  /**
   * Tells the listener of every change of the table, in the order of the log, until closed. A
   * {@link Lookup} includes exactly the changes that were told before it.
   */
  Cancellable onChange(Listener listener);

  /**
   * Restarts the TTL of a stream because of a read. Cheap if it was restarted a moment ago. Only
   * the active master does this; other nodes ignore the call.
   */
  void renew(String name);

  /** Keeps the TTL of each stream from ending while it passes a test, on the node's thread. */
  default void spare(Predicate<String> isLeased) {}

  /** Returns whether the active master has appended a stream's deletion. On the node's thread. */
  default boolean isBeingDeleted(StreamRow row) {
    return false;
  }

  /**
   * Tells the active master of an offset that it has read from a stream's committed entries. The
   * next position at that offset then needs no read of the log. On the node's thread only.
   */
  default void onOffsetRead(StreamRow row, Offset offset) {}

  /**
   * Makes a standby copy the log every few milliseconds, until all handles are closed. Other nodes
   * get new entries at once anyway. A standby also does so while a {@link #lookUp} waits.
   */
  Cancellable followClosely();

  /**
   * The result of {@link #lookUp}.
   *
   * @param row null if the table has no such stream
   */
  record Lookup(@Nullable StreamRow row, long appliedSequence) {}

  /**
   * The result of {@link #stats}.
   *
   * @param streams number of rows, with those of deleted streams that still have forks
   * @param producerBytes the part of {@code memoryBytes} that producers and keys take
   * @param hold null unless this is the active master, and a stream holds its retention back
   * @param disks while there are streams: this node's, and on the active master the secondaries'
   */
  record Stats(
      long streams,
      long memoryBytes,
      long producerBytes,
      long memoryLimitBytes,
      @Nullable Hold hold,
      List<Disk> disks) {}

  /** The free space of a node, the reserve for deletions in it, and the level of the warning. */
  record Disk(String node, long freeBytes, long reserveBytes, long warningBytes) {
    public boolean isLow() {
      return freeBytes < warningBytes;
    }
  }

  /** The configured retention would delete the entry {@code sequence}, but this stream needs it. */
  record Hold(String stream, long sequence) {}

  /** Runs on the node's thread. */
  interface Listener {
    /** An entry has changed a stream. The entries of one frame are told without a break. */
    void changed(StreamTable.Applied change);

    /**
     * The node has discarded its log and its table, and builds both anew. A read index from before
     * is void: the new table can reach its sequence while it still lacks the rows whose newest
     * {@code state} comes later.
     */
    void reset();
  }
}
