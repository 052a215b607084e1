package io.replog.client;

import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Artificial faults of a node, for experiments. A null value resets the fault to the setting with
 * which the node was started. {@code docs/reference/cluster-api.md} describes each fault.
 *
 * @param delay the latency before the node stores received entries
 * @param errorRate the fraction of deliveries that fail, 0 to 1
 * @param errorAfterWrite whether a delivery fails after the node has stored it, instead of before
 * @param dropRate the fraction of messages between nodes that are lost, 0 to 1
 * @param partitionedFrom the ids of the nodes that this node cannot communicate with
 * @param diskFull whether writes fail because the disk is full
 * @param fsyncDelay how much longer each fsync takes
 */
public record Faults(
    @Nullable Duration delay,
    @Nullable Double errorRate,
    @Nullable Boolean errorAfterWrite,
    @Nullable Double dropRate,
    @Nullable Set<String> partitionedFrom,
    @Nullable Boolean diskFull,
    @Nullable Duration fsyncDelay) {
  /** Resets all faults to the settings with which the node was started. */
  public static final Faults INITIAL = new Faults(null, null, null, null, null, null, null);

  public Faults {
    partitionedFrom = partitionedFrom == null ? null : Set.copyOf(partitionedFrom);
  }

  /** Returns a copy with this latency. */
  public Faults withDelay(Duration length) {
    return new Faults(
        length, errorRate, errorAfterWrite, dropRate, partitionedFrom, diskFull, fsyncDelay);
  }

  /** Returns a copy with this fraction of failed deliveries. */
  public Faults withErrors(double share, boolean after) {
    return new Faults(delay, share, after, dropRate, partitionedFrom, diskFull, fsyncDelay);
  }

  /** Returns a copy with this fraction of lost messages. */
  public Faults withDrop(double share) {
    return new Faults(
        delay, errorRate, errorAfterWrite, share, partitionedFrom, diskFull, fsyncDelay);
  }

  /** Returns a copy with a partition between this node and these nodes. */
  public Faults withPartitionedFrom(Set<String> nodes) {
    return new Faults(delay, errorRate, errorAfterWrite, dropRate, nodes, diskFull, fsyncDelay);
  }

  /** Returns a copy with a full disk, or without one. */
  public Faults withDiskFull(boolean isFull) {
    return new Faults(
        delay, errorRate, errorAfterWrite, dropRate, partitionedFrom, isFull, fsyncDelay);
  }

  /** Returns a copy with this delay of each fsync. */
  public Faults withFsyncDelay(Duration length) {
    return new Faults(
        delay, errorRate, errorAfterWrite, dropRate, partitionedFrom, diskFull, length);
  }

  String json() {
    return Json.write(
        out -> {
          if (delay != null) {
            out.writeNumberProperty("delayMs", delay.toMillis());
          }
          if (errorRate != null) {
            out.writeNumberProperty("errorRate", errorRate.doubleValue());
          }
          if (errorAfterWrite != null) {
            out.writeStringProperty("errorPhase", errorAfterWrite ? "after" : "before");
          }
          if (dropRate != null) {
            out.writeNumberProperty("drop", dropRate.doubleValue());
          }
          if (partitionedFrom != null) {
            out.writeArrayPropertyStart("partitionedFrom");
            for (String node : new TreeSet<>(partitionedFrom)) {
              out.writeString(node);
            }
            out.writeEndArray();
          }
          if (diskFull != null) {
            out.writeBooleanProperty("diskFull", diskFull);
          }
          if (fsyncDelay != null) {
            out.writeNumberProperty("fsyncDelayMs", fsyncDelay.toMillis());
          }
        });
  }
}
