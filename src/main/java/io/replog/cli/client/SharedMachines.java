package io.replog.cli.client;

import io.replog.client.ClusterView;
import io.replog.core.Placement;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The warnings of {@code replog status} about pods that share a machine, while no master leads. An
 * active master lists the same dangers as problems.
 */
final class SharedMachines {
  private SharedMachines() {}

  /**
   * @param view the view of the active master, if it has answered
   */
  static List<String> warnings(ClusterView view) {
    ClusterView.Discovery discovery = view.discovery();
    if (discovery == null || view.role().equals("MASTER")) {
      return List.of();
    }
    List<String> warnings = new ArrayList<>();
    Placement placement = new Placement(discovery.machines());
    ClusterView.Quorum quorum = view.quorum();
    Long majority = quorum == null ? null : quorum.majority();
    Long copies = quorum == null ? null : quorum.copies();
    if (majority != null && copies != null) {
      List<String> voters = new ArrayList<>();
      Optional.ofNullable(view.active()).map(ClusterView.Active::node).ifPresent(voters::add);
      view.nodes().stream()
          .filter(node -> Boolean.TRUE.equals(node.voting()))
          .forEach(node -> voters.add(node.node()));
      placement.ofMajority(voters, majority, copies).ifPresent(warnings::add);
    }
    placement
        .ofAllMasters(
            Stream.concat(
                    Stream.of(view.node()), view.masters().stream().map(ClusterView.NodeView::node))
                .distinct()
                .toList())
        .ifPresent(
            text -> warnings.add(text + ". Once another machine is free, delete a standby's pod"));
    return warnings.stream().map(text -> "Warning: " + text + ".").toList();
  }
}
