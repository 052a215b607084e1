package io.replog.core;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A versioned set of seats, and the quorums that follow from it. With {@code N} seats there are
 * {@code n = N + 1} copies: the active master's and the secondaries'. An entry is committed when
 * any {@code majority} of the copies has it.
 *
 * @param epoch epoch in which a master proposed the configuration
 * @param version number of the configuration, from 0 (the founding configuration without seats)
 * @param seats one for each secondary, in the order of their node ids
 */
public record Configuration(long epoch, long version, List<Seat> seats)
    implements Comparable<Configuration> {
  /** The configuration of a new cluster: the founding master alone is the majority. */
  public static final Configuration FOUNDING = new Configuration(0, 0, List.of());

  public Configuration {
    seats = seats.stream().sorted(Comparator.comparing(Seat::node)).toList();
    if (seats.stream().map(Seat::node).distinct().count() != seats.size()) {
      throw new IllegalArgumentException("a node has two seats: " + seats);
    }
  }

  /** Number of copies of the log: the master's and one for each seat, vacant seats included. */
  public int copies() {
    return seats.size() + 1;
  }

  /** Number of copies that make a majority. */
  public int majority() {
    return copies() / 2 + 1;
  }

  /** Number of voting secondaries that make a majority together with the master. */
  public int writeQuorum() {
    return copies() / 2;
  }

  /**
   * Number of secondaries whose votes a new master needs if it may lack committed entries. Any such
   * set overlaps every write quorum, because a vacant seat acknowledges nothing. It is a write
   * quorum itself, because a takeover commits on it, and so overlaps every other takeover quorum.
   */
  public int takeoverQuorum() {
    int filled = (int) seats.stream().filter(seat -> seat.store() != null).count();
    return Math.max(filled - writeQuorum() + 1, writeQuorum());
  }

  /** Returns the seat of a node. */
  public Optional<Seat> seat(String node) {
    return seats.stream().filter(seat -> seat.node().equals(node)).findFirst();
  }

  /** Returns whether a store holds a seat, and so has a vote. */
  public boolean votes(@Nullable UUID store) {
    return seats.stream().anyMatch(seat -> seat.heldBy(store));
  }

  /** Orders configurations by epoch, then by version. The newer one is greater. */
  @Override
  public int compareTo(Configuration other) {
    int byEpoch = Long.compare(epoch, other.epoch);
    return byEpoch != 0 ? byEpoch : Long.compare(version, other.version);
  }
}
