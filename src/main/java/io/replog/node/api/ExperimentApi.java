package io.replog.node.api;

import java.util.List;
import java.util.function.Consumer;

/** Injects faults and single entries into a node, to show how replication deals with them. */
public interface ExperimentApi {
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
}
