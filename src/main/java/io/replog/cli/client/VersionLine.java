package io.replog.cli.client;

import io.replog.client.ClusterView;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The line of {@code replog status} about the versions that the nodes run. */
final class VersionLine {
  /** A node of 0.11.0 reports no version. */
  private static final String UNREPORTED = "not reported";

  private VersionLine() {}

  /**
   * Prints nothing if no node reports a version.
   *
   * @param views the nodes' own views, which also know the other end of each link
   */
  static void print(Collection<ClusterView> views, PrintWriter out) {
    Map<String, String> byNode = new TreeMap<>(NodeNames.ORDER);
    views.stream()
        .flatMap(view -> view.links().stream())
        .forEach(
            link ->
                byNode.put(link.node(), Objects.requireNonNullElse(link.version(), UNREPORTED)));
    views.forEach(
        view -> byNode.put(view.node(), Objects.requireNonNullElse(view.version(), UNREPORTED)));
    Map<String, List<String>> byVersion = new TreeMap<>();
    byNode.forEach(
        (node, version) -> byVersion.computeIfAbsent(version, _ -> new ArrayList<>()).add(node));
    if (byVersion.keySet().stream().allMatch(UNREPORTED::equals)) {
      return;
    }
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
