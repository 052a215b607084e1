package io.replog.cli.client;

import io.replog.cli.terminal.TerminalWriter;
import io.replog.client.ClusterProblem;
import io.replog.client.ClusterView;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The problems that the nodes list, for one run of {@code replog status}. The other lines ask this
 * list first, so that no problem and no remedy stands twice. The dashboard's stuck.js joins the
 * lists in the same way.
 */
final class ProblemLines {
  /** These holds name no node, but their only remedy is to start the missing ones. */
  private static final List<String> HOLDS_WITHOUT_MAJORITY =
      List.of("later entries are not committed", "the master has no majority");

  /**
   * Says which injected faults can cause a problem.
   *
   * @param problem a pattern for the problem's kind, summary and cause
   * @param faults a pattern for the summary of a node's faults
   */
  private record Effect(Pattern problem, Pattern faults) {
    Effect(String problem, String faults) {
      this(Pattern.compile(problem), Pattern.compile(faults));
    }

    boolean links(ClusterProblem fault, ClusterProblem one) {
      return faults.matcher(fault.summary()).find()
          && problem.matcher(one.kind() + " " + one.summary() + " " + one.cause()).find();
    }
  }

  private static final List<Effect> EFFECTS_OF_FAULTS =
      List.of(
          new Effect("^(APPENDS_WAIT|STORES_NOTHING) ", "injected fault"),
          new Effect("^(NODE_SILENT |NODE_SICK .*: slow)", "messages lost|cut off|fsync delay"),
          new Effect("^NODE_SICK .*: disk (stalled|slow)", "fsync delay"),
          new Effect("^DISK_SPACE .*injected fault", "disk full"));

  private final List<ClusterProblem> problems = new ArrayList<>();
  private final List<String> said = new ArrayList<>();

  /**
   * Joins the lists.
   *
   * @param views the nodes' own views
   * @param asked the view of the node that the command has called
   * @param best the view of the active master, if it has answered
   */
  ProblemLines(Collection<ClusterView> views, ClusterView asked, ClusterView best) {
    problems.addAll(best.problems());
    boolean isLed = best.role().equals("MASTER");
    for (ClusterView view : views) {
      problems.addAll(
          view.problems().stream()
              .filter(one -> !isLed || one.nodes().equals(List.of(view.node())))
              .filter(one -> problems.stream().noneMatch(known -> covers(known, one)))
              .toList());
    }
    for (ClusterView.NodeView master : asked.masters()) {
      if (views.stream().noneMatch(view -> view.node().equals(master.node()))
          && (isLed || isActive(asked, master))
          && !has("NODE_SILENT", master.node())) {
        problems.add(unreached(asked, master));
      }
    }
    problems.replaceAll(this::withFault);
    problems.sort(Comparator.comparing(one -> !one.isCritical()));
    problems.forEach(one -> said.add(one.cause() + "; " + one.remedy()));
  }

  /**
   * Names the injected faults that can cause a problem. The problem gets their remedy only if each
   * of its nodes has such a fault.
   */
  private ClusterProblem withFault(ClusterProblem one) {
    List<ClusterProblem> faults =
        problems.stream()
            .filter(other -> other.kind().equals("FAULT_INJECTED"))
            .filter(fault -> !Collections.disjoint(fault.nodes(), one.nodes()))
            .filter(fault -> EFFECTS_OF_FAULTS.stream().anyMatch(each -> each.links(fault, one)))
            .toList();
    if (faults.isEmpty()) {
      return one;
    }
    ClusterProblem remedied = faults.size() == one.nodes().size() ? faults.getFirst() : one;
    return new ClusterProblem(
        one.kind(),
        one.isCritical(),
        one.nodes(),
        one.summary(),
        one.cause()
            + faults.stream().map(fault -> "; " + fault.summary()).collect(Collectors.joining()),
        remedied.remedy(),
        remedied.runbook());
  }

  private static boolean covers(ClusterProblem one, ClusterProblem other) {
    return one.kind().equals(other.kind()) && one.nodes().containsAll(other.nodes());
  }

  /** Returns what is equal if several nodes each have this problem. */
  private static Object likeness(ClusterProblem one) {
    return one.nodes().size() == 1
        ? List.of(
            one.kind(),
            one.isCritical(),
            one.summary().replace(one.nodes().getFirst(), ""),
            one.remedy())
        : one;
  }

  /** Returns whether a problem of this kind names all these nodes. */
  boolean has(String kind, String... nodes) {
    return problems.stream()
        .anyMatch(one -> one.kind().equals(kind) && one.nodes().containsAll(List.of(nodes)));
  }

  /** Returns whether the return of a missing node ends a hold of retention or compaction. */
  boolean explains(String hold) {
    return problems.stream()
        .filter(one -> one.kind().equals("NODE_SILENT") || one.kind().equals("DISKS_LOST"))
        .flatMap(one -> one.nodes().stream())
        .anyMatch(node -> HOLDS_WITHOUT_MAJORITY.contains(hold) || names(hold, node));
  }

  private static boolean names(String text, String node) {
    return Pattern.compile("(?<![\\w-])" + Pattern.quote(node) + "(?![\\w-])").matcher(text).find();
  }

  /** Returns whether the cause of a problem contains this text. */
  boolean hasCause(String text) {
    return problems.stream().anyMatch(one -> one.cause().contains(text));
  }

  /** Returns a remedy, or nothing if a problem or an earlier line has it. */
  String once(String remedy) {
    if (said.stream().anyMatch(text -> text.contains(remedy))) {
      return "";
    }
    said.add(remedy);
    return remedy;
  }

  void print(PrintWriter out) {
    Map<String, String> summariesByRemedy = new HashMap<>();
    for (List<ClusterProblem> same :
        problems.stream()
            .collect(
                Collectors.groupingBy(
                    ProblemLines::likeness, LinkedHashMap::new, Collectors.toList()))
            .values()) {
      ClusterProblem first = same.getFirst();
      String others =
          same.stream()
              .skip(1)
              .flatMap(one -> one.nodes().stream())
              .collect(Collectors.joining(", "));
      println(
          out,
          "Problem: %s%s."
              .formatted(first.summary(), others.isEmpty() ? "" : " (also " + others + ")"));
      boolean differ = same.stream().anyMatch(one -> !one.cause().equals(first.cause()));
      for (ClusterProblem one : differ ? same : List.of(first)) {
        String node = String.join(", ", one.nodes());
        println(
            out,
            "  Cause: %s%s."
                .formatted(
                    differ && !one.cause().startsWith(node) ? node + ": " : "", one.cause()));
      }
      String earlier = summariesByRemedy.putIfAbsent(first.remedy(), first.summary());
      println(
          out,
          "  Remedy: %s."
              .formatted(earlier == null ? first.remedy() : "as for \"" + earlier + '"'));
      println(out, "  See " + first.runbook());
    }
  }

  /** No node lists a master that only this command has failed to reach. */
  private static ClusterProblem unreached(ClusterView asked, ClusterView.NodeView master) {
    boolean leads = isActive(asked, master);
    return new ClusterProblem(
        "NODE_SILENT",
        leads,
        List.of(master.node()),
        leads
            ? asked.node() + " cannot reach " + master.node()
            : master.node() + " does not answer",
        "%s gets no response from %s".formatted(asked.node(), master.url()),
        asked.discovery() == null
            ? "start that node. If it runs, open the firewall to its port"
            : "run 'kubectl describe pod NAME' for that node. If it runs, check the"
                + " NetworkPolicies",
        "docs/operate/troubleshooting.md#a-node-cannot-reach-the-master");
  }

  private static boolean isActive(ClusterView view, ClusterView.NodeView master) {
    return view.active() != null && master.node().equals(view.active().node());
  }

  /** Prints text of the nodes as one line. */
  static void println(PrintWriter out, String line) {
    out.println(TerminalWriter.escapeLine(out, TerminalWriter.escapeLineFeeds(line)));
  }
}
