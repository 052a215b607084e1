package io.replog.server;

import static java.util.Objects.requireNonNullElse;

import io.replog.config.NodeSettings;
import io.replog.core.NodeStatus;
import io.replog.node.api.ClusterView;
import java.time.Duration;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides which nodes {@link KubernetesReporter} takes out of their Services. Only a master that
 * hears a majority judges others: one that is cut off hears nobody.
 *
 * @param leadsFor the time since the master of this view has taken over
 */
record SilentPods(ClusterView view, NodeSettings.Detection detection, Duration leadsFor) {
  /**
   * Returns the ids of the silent masters. After a takeover less silence is enough, and a silent
   * predecessor has had its election timeout already.
   */
  Set<String> masters(@Nullable String silentPredecessor) {
    if (!hearsMajority()) {
      return Set.of();
    }
    Duration usual = detection.suspected().multipliedBy(2);
    boolean hasJustTakenOver = leadsFor.compareTo(usual) < 0;
    Duration limit = hasJustTakenOver ? detection.heartbeat().multipliedBy(2) : usual;
    return view.masters().stream()
        .filter(
            other ->
                (hasJustTakenOver && other.node().equals(silentPredecessor))
                    || (requireNonNullElse(other.lastContactMs(), 0L) >= limit.toMillis()
                        && !isSlow(other.node())))
        .map(ClusterView.Master::node)
        .collect(Collectors.toSet());
  }

  /**
   * Returns the ids of the silent secondaries. To a new master, a secondary is unhealthy until its
   * first answer, so it gets the usual time for that.
   */
  Set<String> secondaries() {
    if (!hearsMajority() || leadsFor.compareTo(detection.unhealthy()) < 0) {
      return Set.of();
    }
    return view.nodes().stream()
        .filter(other -> other.status() == NodeStatus.UNHEALTHY && !isSlow(other.node()))
        .map(ClusterView.Secondary::node)
        .collect(Collectors.toSet());
  }

  private boolean hearsMajority() {
    long heard =
        view.nodes().stream()
            .filter(other -> other.voting() && other.status() == NodeStatus.HEALTHY)
            .count();
    return view.readWrite() && heard >= view.membership().committed().writeQuorum();
  }

  /** A slow node is silent at times. If it dies, its condition expires. */
  private boolean isSlow(String node) {
    return view.conditions().stream()
        .anyMatch(one -> one.node().equals(node) && !one.condition().stopsWork());
  }
}
