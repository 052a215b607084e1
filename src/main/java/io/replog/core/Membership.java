package io.replog.core;

import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The committed configuration and, during a change, the proposed one. While a configuration is
 * proposed, every quorum is needed in both (joint consensus).
 *
 * @param committed the last committed configuration
 * @param proposed its successor while that is not committed yet, else null
 */
public record Membership(Configuration committed, @Nullable Configuration proposed) {
  public static final Membership FOUNDING = new Membership(Configuration.FOUNDING, null);

  /** The newest configuration, committed or not. */
  public Configuration newest() {
    return proposed == null ? committed : proposed;
  }

  /** All configurations whose quorums are needed now. */
  public List<Configuration> inForce() {
    return proposed == null ? List.of(committed) : List.of(committed, proposed);
  }

  /** Returns whether a node has a seat now that the proposed configuration does not have. */
  public boolean isRemoving(String node) {
    return committed.seat(node).isPresent() && newest().seat(node).isEmpty();
  }

  /** Returns whether a store has a vote in any configuration in force. */
  public boolean votes(@Nullable UUID store) {
    return inForce().stream().anyMatch(configuration -> configuration.votes(store));
  }

  /**
   * Returns whether {@link Configuration#writeQuorum} voting stores meet a condition, in each
   * configuration in force.
   */
  public boolean writeQuorum(Predicate<UUID> store) {
    return inEach(c -> count(c, store) >= c.writeQuorum());
  }

  /**
   * Returns whether {@link Configuration#takeoverQuorum} voting stores meet a condition, in each
   * configuration in force.
   */
  public boolean takeoverQuorum(Predicate<UUID> store) {
    return inEach(c -> count(c, store) >= c.takeoverQuorum());
  }

  /**
   * The highest sequence that a majority of the copies has, in each configuration in force.
   *
   * @param master sequence of the active master's own copy
   * @param acknowledged returns the sequence that a voting store has acknowledged, 0 if none
   */
  public long majoritySequence(long master, ToLongFunction<UUID> acknowledged) {
    return lowest(c -> kthLargest(c, c.majority(), master, acknowledged));
  }

  /**
   * The highest sequence that the master and all seats have, in each configuration in force. A
   * vacant seat counts as 0.
   */
  public long allSequence(long master, ToLongFunction<UUID> acknowledged) {
    return lowest(c -> kthLargest(c, c.copies(), master, acknowledged));
  }

  // The master runs these methods for each append, and streams would make that slow.

  private boolean inEach(Predicate<Configuration> rule) {
    return rule.test(committed) && (proposed == null || rule.test(proposed));
  }

  private long lowest(ToLongFunction<Configuration> sequence) {
    long first = sequence.applyAsLong(committed);
    return proposed == null ? first : Math.min(first, sequence.applyAsLong(proposed));
  }

  private static long kthLargest(
      Configuration configuration, int k, long master, ToLongFunction<UUID> acknowledged) {
    long[] sequences = new long[configuration.copies()];
    int i = 0;
    sequences[i++] = master;
    for (Seat seat : configuration.seats()) {
      UUID store = seat.store();
      sequences[i++] = store == null ? 0 : acknowledged.applyAsLong(store);
    }
    Arrays.sort(sequences);
    return sequences[sequences.length - k];
  }

  private static long count(Configuration configuration, Predicate<UUID> condition) {
    long count = 0;
    for (Seat seat : configuration.seats()) {
      if (seat.store() != null && condition.test(seat.store())) {
        count++;
      }
    }
    return count;
  }
}
