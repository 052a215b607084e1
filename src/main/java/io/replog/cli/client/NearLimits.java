package io.replog.cli.client;

import io.replog.cli.terminal.TerminalWriter;
import io.replog.client.ClusterView;
import java.io.PrintWriter;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Prints the lines of {@code replog status} that name a limit which a node has nearly reached. */
final class NearLimits {
  private NearLimits() {}

  /**
   * @param views the nodes' own views, in which a node may appear twice
   */
  static void print(List<ClusterView> views, PrintWriter out) {
    Map<String, List<?>> byNode = new TreeMap<>();
    for (ClusterView view : views) {
      if (MachineWarning.member(view, "nearLimits") instanceof List<?> limits) {
        byNode.put(view.node(), limits);
      }
    }
    byNode.forEach(
        (node, limits) -> {
          for (Object limit : limits) {
            if (limit instanceof Map<?, ?> near) {
              String line =
                  "%s uses %s %% of its limit of %s. See docs/operate/troubleshooting.md#a-limit-is-nearly-reached."
                      .formatted(node, near.get("usedPercent"), near.get("limit"));
              out.println(TerminalWriter.escapeLine(out, TerminalWriter.escapeLineFeeds(line)));
            }
          }
        });
  }
}
