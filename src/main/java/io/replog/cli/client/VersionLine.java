package io.replog.cli.client;

import io.replog.client.ClusterView;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The line of {@code replog status} about the versions that the nodes run. */
final class VersionLine {
  private VersionLine() {}

  /**
   * Prints each version with its nodes.
   *
   * @param views the nodes' own views, which also know the other end of each link
   */
  static void print(Collection<ClusterView> views, PrintWriter out) {
    Map<String, String> byNode = new TreeMap<>(NodeNames.ORDER);
    views.stream()
        .flatMap(view -> view.links().stream())
        .forEach(link -> byNode.put(link.node(), link.version()));
    views.forEach(view -> byNode.put(view.node(), view.version()));
    Map<String, List<String>> byVersion = new TreeMap<>();
    byNode.forEach(
        (node, version) -> byVersion.computeIfAbsent(version, _ -> new ArrayList<>()).add(node));
    String versions =
        byVersion.entrySet().stream()
            .map(
                same ->
                    same.getKey()
                        + " on "
                        + (byVersion.size() == 1
                            ? "all nodes that answer"
                            : String.join(", ", same.getValue())))
            .collect(Collectors.joining("; "));
    ProblemLines.println(out, "Version: " + versions + ".");
  }
}
