package io.replog.node.api;

import java.time.Duration;
import java.util.Set;

/**
 * The delays and faults that are injected into one node. {@code PUT /faults} sets them.
 *
 * @param delay delay before a node stores received entries (on a master: before an append gets its
 *     sequence)
 * @param errorRate share of deliveries (on a master: of appends) that fail, 0 to 1
 * @param errorAfterWrite whether the failure is reported after the entries were stored, not before
 * @param dropRate share of messages between nodes that are dropped, 0 to 1
 * @param partitionedFrom ids of nodes with which this node exchanges no messages in either
 *     direction
 * @param diskFull whether the disk behaves as if it were full
 * @param fsyncDelay time that each fsync of the data directory takes in addition
 */
public record Faults(
    Duration delay,
    double errorRate,
    boolean errorAfterWrite,
    double dropRate,
    Set<String> partitionedFrom,
    boolean diskFull,
    Duration fsyncDelay) {
  public static final Faults NONE =
      new Faults(Duration.ZERO, 0, false, 0, Set.of(), false, Duration.ZERO);

  /** Faults that consist of a delay only. */
  public static Faults delayed(Duration delay) {
    return new Faults(delay, 0, false, 0, Set.of(), false, Duration.ZERO);
  }
}
