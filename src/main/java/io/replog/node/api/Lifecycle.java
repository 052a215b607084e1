package io.replog.node.api;

import java.time.Duration;

/** The health probes of a node, and the two steps in which {@code NodeServer} stops it. */
public interface Lifecycle {
  /**
   * Liveness probe: returns whether the node's thread responds and the disk has not failed. Does
   * not depend on other nodes.
   */
  boolean isAlive();

  /** Readiness probe: returns whether this node may get requests. */
  boolean isReady();

  /** Returns whether this standby's disk is stalled or full, and the active master's is not. */
  default boolean isSickStandby() {
    return false;
  }

  /** Returns whether this master is sick, and has found a standby to take its place. */
  default boolean mayHandOver() {
    return false;
  }

  /**
   * Steps down before {@link #stop}: answers waiting appends, refuses new ones, and lets a standby
   * take over at once. The log can still be read. Blocks until this is done.
   *
   * @param grace maximum time to wait
   */
  void handOver(Duration grace);

  /**
   * Stops the node, and fsyncs and closes its log. Blocks until this is done; call no other method
   * afterwards.
   *
   * @param grace maximum time to wait
   */
  void stop(Duration grace);
}
