package io.replog.node.api;

import java.time.Duration;

/** The health probes of a node, and the two steps in which {@code NodeServer} stops it. */
public interface Lifecycle {
  /**
   * Liveness probe: returns whether the node's thread responds and the disk has not failed. Does
   * not depend on other nodes.
   */
  boolean isAlive();

  /** Returns whether this node may get requests. The gauge {@code replog_ready} shows it. */
  boolean isReady();

  /** Readiness probe: like {@link #isReady}, except on a master behind a Kubernetes Service. */
  default boolean passesReadinessProbe() {
    return isReady();
  }

  /** Returns whether a master has removed this secondary from the cluster since its start. */
  default boolean isRemoved() {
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
