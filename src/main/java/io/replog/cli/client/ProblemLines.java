package io.replog.cli.client;

import io.replog.cli.terminal.TerminalWriter;
import io.replog.client.ClusterView;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Prints the lines of {@code replog status} with the nodes' delays, and with the problems that the
 * nodes list. The dashboard's stuck.js joins the lists in the same way.
 */
final class ProblemLines {
  private ProblemLines() {}

  /** Returns false for a node of release 0.9.0 or earlier. */
  static boolean listsProblems(ClusterView view) {
    return MachineWarning.member(view, "problems") != null;
  }

  /**
   * @param views the nodes' own views, in which a node may appear twice
   * @param asked the view of the node that the command has called
   * @param best the view of the active master, if it has answered
   */
  static void print(List<ClusterView> views, ClusterView asked, ClusterView best, PrintWriter out) {
    Map<String, ClusterView> byNode = new TreeMap<>(NodeNames.ORDER);
    views.forEach(view -> byNode.put(view.node(), view));
    for (ClusterView view : byNode.values()) {
      if (MachineWarning.member(view, "delayMs") instanceof Number delay) {
        println(
            out,
            "%s delays every entry by %d ms (DELAY_MS, --delay, or a fault)."
                .formatted(view.node(), delay.longValue()));
      }
    }
    if (!listsProblems(best)) {
      return;
    }
    List<Map<?, ?>> problems = new ArrayList<>(problemsOf(best));
    boolean isLed = best.role().equals("MASTER");
    for (ClusterView view : byNode.values()) {
      problems.addAll(
          problemsOf(view).stream()
              .filter(one -> !isLed || nodesOf(one).equals(List.of(view.node())))
              .filter(one -> problems.stream().noneMatch(known -> covers(known, one)))
              .toList());
    }
    for (ClusterView.NodeView master : asked.masters()) {
      Map<?, ?> unreached = unreached(asked, master);
      if (!byNode.containsKey(master.node())
          && (isLed || isActive(asked, master))
          && problems.stream().noneMatch(known -> covers(known, unreached))) {
        problems.add(unreached);
      }
    }
    problems.sort(Comparator.comparing(one -> !"CRITICAL".equals(one.get("severity"))));
    for (Map<?, ?> problem : problems) {
      println(out, "Problem: %s.".formatted(problem.get("summary")));
      println(out, "  Cause: %s.".formatted(problem.get("cause")));
      println(out, "  Remedy: %s.".formatted(problem.get("remedy")));
      println(out, "  See %s".formatted(problem.get("runbook")));
    }
  }

  /** No node lists a master that only this command has failed to reach. */
  private static Map<?, ?> unreached(ClusterView asked, ClusterView.NodeView master) {
    boolean leads = isActive(asked, master);
    return Map.of(
        "kind",
        "NODE_SILENT",
        "severity",
        leads ? "CRITICAL" : "WARNING",
        "nodes",
        List.of(master.node()),
        "summary",
        leads
            ? asked.node() + " cannot reach " + master.node()
            : master.node() + " does not answer",
        "cause",
        "%s gets no response from %s".formatted(asked.node(), master.url()),
        "remedy",
        "start that node. If it runs, open the firewall to its port",
        "runbook",
        "docs/operate/troubleshooting.md#a-node-cannot-reach-the-master");
  }

  private static boolean isActive(ClusterView view, ClusterView.NodeView master) {
    return view.active() != null && master.node().equals(view.active().node());
  }

  private static List<Map<?, ?>> problemsOf(ClusterView view) {
    return MachineWarning.member(view, "problems") instanceof List<?> all
        ? all.stream().filter(Map.class::isInstance).<Map<?, ?>>map(Map.class::cast).toList()
        : List.of();
  }

  private static boolean covers(Map<?, ?> known, Map<?, ?> other) {
    return String.valueOf(known.get("kind")).equals(other.get("kind"))
        && nodesOf(known).containsAll(nodesOf(other));
  }

  private static List<String> nodesOf(Map<?, ?> problem) {
    return problem.get("nodes") instanceof List<?> nodes
        ? nodes.stream().map(String::valueOf).toList()
        : List.of();
  }

  private static void println(PrintWriter out, String line) {
    out.println(TerminalWriter.escapeLine(out, TerminalWriter.escapeLineFeeds(line)));
  }
}
