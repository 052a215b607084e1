package io.replog.node.replicator;

import io.replog.core.Hash;
import io.replog.core.LogStart;
import io.replog.core.PrefixSearch;
import io.replog.node.local.LocalLog;
import io.replog.replication.PeerMessage.HashResponse;
import io.replog.replication.PeerMessage.ReplicaStatus;
import org.jspecify.annotations.Nullable;

/**
 * Finds the last entry that a secondary's log and the master's log have in common, before the
 * secondary reconciles its log (protocol, <i>Becoming master</i>, step 4). The master compares
 * hashes from the end, above the secondary's committed sequence. If the secondary's whole log is a
 * prefix of the master's, no search is needed.
 *
 * <p>If the master has trimmed its log beyond that committed sequence, the entry before the
 * master's first one is the lowest that can be compared. A secondary that does not have this entry
 * has to restart its log there.
 *
 * <p>{@link SecondaryReplicator} sends the requests for hashes. Each response leads to a new
 * instance. Use on the node's thread only.
 */
final class CommonPrefixSearch {
  /** The next step of the search, or its outcome. */
  sealed interface Result {
    /** The last common entry is {@code sequence}; 0 if there is none. */
    record Common(long sequence) implements Result {}

    /** The master needs the secondary's hash at {@code sequence}. */
    record HashNeeded(long sequence) implements Result {}

    /**
     * The master has trimmed the entries that both logs had in common. The secondary has to restart
     * its log at {@code start}.
     */
    record RestartNeeded(LogStart start) implements Result {}

    /**
     * The secondary has committed an entry that the master's log does not contain. After a forced
     * configuration, the master may also have trimmed this entry.
     */
    record Diverged(String why) implements Result {}
  }

  private final LocalLog localLog;
  private final long epoch;
  private final ReplicaStatus status;
  private final @Nullable PrefixSearch search;

  private CommonPrefixSearch(
      LocalLog localLog, long epoch, ReplicaStatus status, @Nullable PrefixSearch search) {
    this.localLog = localLog;
    this.epoch = epoch;
    this.status = status;
    this.search = search;
  }

  /**
   * Begins a search with the status that the secondary reported.
   *
   * @param epoch the master's epoch
   */
  static CommonPrefixSearch begin(LocalLog localLog, long epoch, ReplicaStatus status) {
    long floor = status.committedSequence();
    // one below the lowest entry that can be compared: nothing is known to be equal yet
    long low = localLog.isHashTrimmed(floor) ? localLog.start().before() - 1 : floor;
    long high = Math.min(status.lastSequence(), localLog.lastSequence());
    boolean isPrefix = localLog.contains(status.lastSequence(), status.lastHash());
    PrefixSearch search = isPrefix ? null : PrefixSearch.fromEnd(low, high, floor);
    return new CommonPrefixSearch(localLog, epoch, status, search);
  }

  Result result() {
    long floor = status.committedSequence();
    if (!localLog.isHashTrimmed(floor) && !localLog.contains(floor, status.committedHash())) {
      return new Result.Diverged(
          "this secondary has committed entry "
              + floor
              + ", which the master's log does not contain");
    }
    if (search == null) {
      return new Result.Common(status.lastSequence());
    }
    if (!search.done()) {
      return new Result.HashNeeded(search.probe());
    }
    return localLog.isHashTrimmed(search.low()) ? restartNeeded() : new Result.Common(search.low());
  }

  private Result restartNeeded() {
    LogStart start = localLog.start();
    return start.mayReplace(status.logEpoch(), status.committedSequence(), epoch)
        ? new Result.RestartNeeded(start)
        : new Result.Diverged(
            ("this secondary committed entry %d before a configuration was forced, and the"
                    + " master's log begins at %d")
                .formatted(status.committedSequence(), start.sequence()));
  }

  /**
   * Continues the search with the secondary's hash.
   *
   * @param answer must not be {@link HashResponse#trimmed}
   * @return null if the response does not belong to the last request
   */
  @Nullable CommonPrefixSearch onHashResponse(HashResponse answer) {
    if (search == null || search.done() || answer.sequence() != search.probe()) {
      return null;
    }
    Hash theirs = answer.hash();
    boolean equal = theirs != null && localLog.contains(answer.sequence(), theirs);
    return new CommonPrefixSearch(localLog, epoch, status, search.after(answer.sequence(), equal));
  }

  ReplicaStatus replicaStatus() {
    return status;
  }
}
