package io.replog.cli.client;

import io.replog.cli.terminal.TerminalWriter;
import io.replog.client.ClusterView;
import io.replog.client.ClusterView.Condition;
import java.io.PrintWriter;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** The conditions that {@code replog status} has found, with their remedies. */
final class SickNodes {
  private final Set<Condition> conditions =
      new TreeSet<>(
          Comparator.comparing(Condition::node, NodeNames.ORDER)
              .thenComparing(Condition::condition));

  private final boolean hasProblemList;

  /**
   * @param hasProblemList whether {@link ProblemLines} will print the remedy for full disks
   */
  SickNodes(List<ClusterView> views, boolean hasProblemList) {
    this.hasProblemList = hasProblemList;
    views.forEach(view -> conditions.addAll(view.conditions()));
  }

  /** Returns the word for the column STATUS. A master's {@code HEALTHY} only means "answers". */
  String status(String node, String reported) {
    boolean isSick = conditions.stream().anyMatch(one -> one.node().equals(node));
    return isSick && reported.equals("HEALTHY") ? "SICK" : reported;
  }

  void print(PrintWriter out) {
    for (Condition one : conditions) {
      String line =
          "%s has had %s for %s: %s."
              .formatted(one.node(), one.condition(), age(one.sinceMs()), one.detail());
      out.println(TerminalWriter.escapeLine(out, TerminalWriter.escapeLineFeeds(line)));
      if (!(hasProblemList && one.condition().equals("DISK_FULL"))) {
        out.printf("  Remedy: %s.%n", remedy(one));
      }
    }
  }

  private static String age(long ms) {
    return ms < 120_000 ? ms / 1000 + " s" : ms / 60_000 + " min";
  }

  private static String remedy(Condition one) {
    return switch (one.condition()) {
      case "DISK_FULL" ->
          one.detail().contains("no free inodes")
              ? "make room: delete other files on this file system, or give it more inodes (df -i)"
              : "enlarge the disk, or delete streams and trim the log";
      case "DISK_FAILED" -> "check the disk, then restart the node";
      case "DISK_STALLED" ->
          "check the volume and the kernel's log; w=majority can avoid this disk";
      case "DISK_SLOW" -> "stop other users of the disk, or give the volume more IOPS";
      case "SLOW" -> "give the node more processor time, or repair its network";
      default -> "see docs/operate/troubleshooting.md#a-node-is-sick of that node's release";
    };
  }
}
