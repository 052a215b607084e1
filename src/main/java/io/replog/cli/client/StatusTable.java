package io.replog.cli.client;

import io.replog.cli.terminal.ProgressBar;
import io.replog.cli.terminal.Table;
import io.replog.cli.terminal.TerminalWriter;
import io.replog.client.AtRisk;
import io.replog.client.ClientException;
import io.replog.client.ClusterView;
import io.replog.client.CompactionStatus;
import io.replog.client.ReplogClient;
import io.replog.client.StreamsStatus;
import io.replog.client.StreamsStatus.LowDisk;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Prints the status of the cluster as a table, for {@code replog status} and {@code replog client}.
 */
final class StatusTable {
  private static final long TAKEOVER_NANOS = 1_500_000_000;
  private static final int MAX_HARMLESS_NAMES = 3;

  private StatusTable() {}

  /**
   * @param client client of the node, which forwards requests to the other masters
   * @param view response of the node
   * @param wantsRemedy whether to say how to free space even if the cluster is healthy
   */
  static void print(ReplogClient client, ClusterView view, boolean wantsRemedy, PrintWriter out) {
    List<ClusterView> masters = otherMasters(client, view);
    ClusterView.Quorum quorum = view.quorum();
    ClusterView.Active active = view.active();
    boolean self = active != null && view.node().equals(active.node());
    String activeNode = active == null ? null : active.node();
    ClusterView activeView =
        self || activeNode == null
            ? (self ? view : null)
            : masters.stream()
                .filter(master -> activeNode.equals(master.node()))
                .findFirst()
                .orElseGet(() -> viewOf(client, activeNode));
    boolean activeAnswers = activeView != null;
    ClusterView best = activeView == null ? view : activeView;
    List<ClusterView> answers = Stream.concat(Stream.of(view, best), masters.stream()).toList();
    SickNodes sick = new SickNodes(answers);
    out.printf(
        "cluster %s%n%s  committed %s%s%n",
        TerminalWriter.escapeLine(out, or(view.clusterId())),
        mode(view, activeAnswers, out),
        or(view.committedSequence()),
        quorum == null
            ? ""
            : "  copies %s of %s, majority %s%s"
                .formatted(
                    or(quorum.available()),
                    or(quorum.copies()),
                    or(quorum.majority()),
                    view.masters().isEmpty() ? "" : " (not counting standbys)"));
    Table table = new Table("NODE", "ROLE", "STATUS", "LAST>", "LAG>", "EPOCH>", "STATE", "URL");
    table.row(
        view.node(),
        view.role(),
        sick.status(view.node(), "HEALTHY"),
        or(view.lastSequence()),
        view.role().equals("MASTER") ? "0" : standbyLag(view.node(), best),
        or(view.epoch()),
        diskProblem(view),
        self && active != null ? or(active.url()) : urlOf(view.node(), best, client));
    boolean activeListed =
        self || view.masters().stream().anyMatch(master -> isActive(view, master.node()));
    if (active != null && !activeListed) {
      table.row(
          or(active.node()),
          "MASTER",
          activeAnswers ? sick.status(best.node(), "HEALTHY") : "no answer",
          "-",
          "-",
          "-",
          "-",
          or(active.url()));
    }
    for (ClusterView.NodeView master :
        NodeNames.sorted(view.masters(), ClusterView.NodeView::node)) {
      masterRow(view, master, standbyLag(master.node(), best), masters, sick, table);
    }
    List<ClusterView.NodeView> secondaries =
        NodeNames.sorted(view.nodes(), ClusterView.NodeView::node);
    for (ClusterView.NodeView other : secondaries) {
      if (!other.node().equals(view.node())) {
        boolean known = other.lastContactMs() != null;
        table.row(
            other.node(),
            or(other.role())
                + (known && Boolean.FALSE.equals(other.voting()) ? " (not voting)" : ""),
            sick.status(other.node(), or(other.status())),
            known ? or(other.lastSequence()) : "-",
            known ? or(other.lag()) : "-",
            // a secondary that streams has reconciled its log with the master's, so it is in its
            // epoch
            "STREAMING".equals(other.state()) ? or(view.epoch()) : "-",
            or(other.state()),
            or(other.url()));
      }
    }
    table.print(out);
    out.flush(); // a secondary that has just stopped takes seconds
    Collection<ClusterView> views = withSecondaries(client, answers, view, best);
    ProblemLines listed = new ProblemLines(views, view, best);
    VersionLine.print(views, out);
    sick.print(listed, out);
    printDropped(answers, out);
    Long clockOffset = view.clockOffsetMs();
    if (clockOffset != null) {
      out.printf(
          "New entries get timestamps %d s %s the master's clock. The master corrects that once"
              + " enough secondaries are healthy for a takeover, and no append is stuck. If this"
              + " lasts for a minute, bring the missing or sick nodes back, or restart the"
              + " master.%n",
          Math.abs(clockOffset) / 1000, clockOffset > 0 ? "behind" : "ahead of");
    }
    // these problems name lost disks instead of the reason, which asks for nodes that already run
    boolean isReplaced =
        view.role().equals("MASTER")
            ? listed.has("DISKS_LOST")
            : view.role().equals("STANDBY") && active == null && listed.has("NO_MASTER");
    String refusal = view.modeDetail();
    if (refusal != null && !listed.hasCause(refusal) && !isReplaced) {
      out.println(
          TerminalWriter.escapeLine(
              out, "%s accepts no appends: %s.".formatted(view.node(), refusal)));
    }
    secondaries.forEach(node -> printCatchUp(node, view.lastSequence(), out));
    secondaries.stream()
        .filter(node -> "LEAVING".equals(node.state()))
        .forEach(
            node ->
                out.printf(
                    "%s leaves once a majority of the other nodes has caught up%n",
                    TerminalWriter.escapeLine(out, node.node())));
    List<ClusterView> leading = leading(view, masters);
    if (leading.size() > 1) {
      // usually a takeover: the earlier master learns of it within a heartbeat
      LockSupport.parkNanos(TAKEOVER_NANOS);
      ClusterView now = viewOf(client, view.node());
      leading = leading(now == null ? view : now, otherMasters(client, view));
    }
    printSplitBrain(leading, out);
    SharedMachines.warnings(best).forEach(line -> ProblemLines.println(out, line));
    printAtRisk(best.atRisk(), out);
    AtRiskCommand.printArchive(
        best.archive(), !listed.has("ARCHIVE_FAILS") && !listed.has("ARCHIVE_HAS_GAP"), out);
    printStreams(best.streams(), listed, out);
    printCompaction(best.compaction(), listed, out);
    BackfillLines.print(answers, out);
    Map<String, LowDisk> lowDisks = new TreeMap<>(NodeNames.ORDER);
    answers.stream()
        .map(ClusterView::streams)
        .filter(Objects::nonNull)
        .flatMap(streams -> streams.lowDisks().stream())
        .forEach(disk -> lowDisks.put(disk.node(), disk));
    lowDisks.values().forEach(disk -> printLowDisk(disk, out));
    StorageLines.print(views, best, listed, wantsRemedy, out);
    for (ClusterView one : views) {
      if (one.delayMs() != null) {
        ProblemLines.println(
            out,
            "%s delays every entry by %d ms (DELAY_MS, --delay, or a fault)."
                .formatted(one.node(), one.delayMs()));
      }
    }
    listed.print(out);
  }

  /** Returns each node's own view once. */
  private static Collection<ClusterView> withSecondaries(
      ReplogClient client, List<ClusterView> answers, ClusterView asked, ClusterView best) {
    Map<String, ClusterView> byNode = new TreeMap<>(NodeNames.ORDER);
    answers.forEach(view -> byNode.put(view.node(), view));
    // a secondary knows no other secondary, but forwards the request through the master
    ClusterView lister = asked.nodes().isEmpty() ? best : asked;
    viewsOf(client, lister.nodes().stream().filter(node -> "HEALTHY".equals(node.status())))
        .forEach(view -> byNode.put(view.node(), view));
    return byNode.values();
  }

  private static void printDropped(List<ClusterView> views, PrintWriter out) {
    Map<String, Set<String>> listedBy = new TreeMap<>(NodeNames.ORDER);
    for (ClusterView view : views) {
      for (ClusterView.NodeView dropped : view.droppedSecondaries()) {
        String secondary = "%s at %s".formatted(dropped.node(), or(dropped.url()));
        listedBy.computeIfAbsent(secondary, _ -> new TreeSet<>()).add(view.node());
      }
    }
    listedBy.forEach(
        (secondary, masters) ->
            out.printf(
                "Dropped: %s is on the list of %s, but has lost its seat. If it should be gone,"
                    + " take it off the list (--secondaries) before the next restart. Otherwise"
                    + " put it on every master's list, and restart the masters.%n",
                TerminalWriter.escapeLine(out, secondary),
                TerminalWriter.escapeLine(out, String.join(" and ", masters))));
  }

  private static void printCompaction(
      @Nullable CompactionStatus status, ProblemLines listed, PrintWriter out) {
    if (status == null) {
      return;
    }
    String state = status.state();
    if (state != null) {
      out.printf(
          "Compaction: %s, %d MiB live and %d MiB dead, up to entry %d.%n",
          TerminalWriter.escapeLine(out, state),
          status.liveBytes() >> 20,
          status.deadBytes() >> 20,
          status.boundary() - 1);
    }
    String heldBy = status.heldBy();
    if (heldBy != null && !listed.has("COMPACTION_WAITS")) {
      String[] parts = heldBy.split("; ", 2);
      boolean isPlain = parts.length == 1 || listed.explains(parts[0]);
      if (isPlain || !listed.once(parts[1]).isEmpty()) {
        ProblemLines.println(out, "Compaction waits: %s.".formatted(isPlain ? parts[0] : heldBy));
      }
    }
    String erasing = status.erasureWaitsFor();
    if (erasing != null && !listed.has("ERASURE_WAITS")) {
      ProblemLines.println(out, "An erasure runs: %s.".formatted(erasing));
    } else if (erasing == null && status.erasedBefore() > 0) {
      out.printf("Erased: the stream data that was dead at entry %d.%n", status.erasedBefore());
    }
    if (status.missingFiles() + status.lostFiles() > 0) {
      out.printf(
          "Kept files: %d still to fetch, %d given up.%n",
          status.missingFiles(), status.lostFiles());
    }
  }

  private static void printLowDisk(LowDisk disk, PrintWriter out) {
    out.printf(
        "Low disk: %s has %d MiB free, and keeps %d MiB for deletions of streams.%n",
        TerminalWriter.escapeLine(out, disk.node()),
        disk.freeBytes() >> 20,
        disk.reserveBytes() >> 20);
  }

  private static void printStreams(
      @Nullable StreamsStatus streams, ProblemLines listed, PrintWriter out) {
    if (streams == null) {
      return;
    }
    out.printf(
        "Streams: %d, using %d %% of replog.streams.memory.%n",
        streams.count(), 100 * streams.memoryBytes() / Math.max(1, streams.memoryLimitBytes()));
    long producerBytes = streams.producerBytes();
    if (producerBytes > 0) {
      out.printf(
          "Producers and keys: %d %% of the streams' memory.%s%n",
          100 * producerBytes / Math.max(1, streams.memoryBytes()),
          producerBytes > streams.memoryBytes() / 2 && !listed.has("STREAM_TABLE_FULL")
              ? " With replog.streams.producer-age, the master forgets idle ones for room."
              : "");
    }
    String name = streams.heldBy();
    if (name != null && !listed.has("RETENTION_WAITS")) {
      // the line about the oldest entry has the remedy
      ProblemLines.println(
          out,
          "Retention waits: the stream %s needs the log from entry %d on."
              .formatted(name, streams.heldFrom()));
    }
  }

  /** Asks the other master-capable nodes themselves: two of them may believe that they lead. */
  private static List<ClusterView> otherMasters(ReplogClient client, ClusterView view) {
    return viewsOf(client, view.masters().stream());
  }

  /** Asks all nodes at once, because a node that does not respond takes seconds. */
  private static List<ClusterView> viewsOf(
      ReplogClient client, Stream<ClusterView.NodeView> nodes) {
    var answers =
        nodes
            .map(
                node ->
                    CompletableFuture.supplyAsync(
                        () -> viewOf(client, node.node()), Thread::startVirtualThread))
            .toList();
    return answers.stream().map(CompletableFuture::join).filter(Objects::nonNull).toList();
  }

  /** Returns the status of the cluster as a node knows it, null if the node does not answer. */
  private static @Nullable ClusterView viewOf(ReplogClient client, String node) {
    try {
      return client.clusterOf(node);
    } catch (ClientException e) {
      return null;
    }
  }

  private static String mode(ClusterView view, boolean activeAnswers, PrintWriter out) {
    ClusterView.Active active = view.active();
    if (!view.role().equals("MASTER") && active != null) {
      String task = view.role().equals("STANDBY") ? "stands by" : "copies the log";
      return TerminalWriter.escapeLine(
          out,
          "%s %s, %s %s"
              .formatted(
                  view.node(),
                  task,
                  or(active.node()),
                  activeAnswers ? "leads" : "led last and does not answer"));
    }
    String reason = view.modeReason() == null ? "" : " (" + view.modeReason() + ")";
    return Table.colored(TerminalWriter.escapeLine(out, or(view.mode())))
        + TerminalWriter.escapeLine(out, reason);
  }

  /** Returns why the node cannot write entries to its disk, {@code -} if it can. */
  private static String diskProblem(ClusterView own) {
    String reason = own.modeReason();
    return reason != null && reason.startsWith("DISK_") ? reason : "-";
  }

  private static boolean isActive(ClusterView view, String node) {
    return view.active() != null && node.equals(view.active().node());
  }

  private static void masterRow(
      ClusterView view,
      ClusterView.NodeView master,
      String lag,
      List<ClusterView> answers,
      SickNodes sick,
      Table table) {
    ClusterView own =
        answers.stream()
            .filter(answer -> answer.node().equals(master.node()))
            .findFirst()
            .orElse(null);
    table.row(
        master.node(),
        own != null ? own.role() : isActive(view, master.node()) ? "MASTER" : "STANDBY",
        own == null
            ? "UNHEALTHY"
            : sick.status(
                own.node(), own.role().equals("MASTER") ? "HEALTHY" : or(master.status())),
        own != null ? or(own.lastSequence()) : "-",
        lag,
        own != null ? or(own.epoch()) : "-",
        own != null ? diskProblem(own) : "-",
        or(master.url()));
  }

  /** The client's own URL is the last choice, because it may be a load balancer's. */
  private static String urlOf(String node, ClusterView observer, ReplogClient client) {
    return Stream.concat(observer.masters().stream(), observer.nodes().stream())
        .filter(other -> other.node().equals(node) && other.url() != null)
        .map(other -> or(other.url()))
        .findFirst()
        .orElse(client.currentUrl().toString());
  }

  private static String standbyLag(String node, ClusterView observer) {
    return observer.masters().stream()
        .filter(master -> master.node().equals(node))
        .map(master -> or(master.lag()))
        .findFirst()
        .orElse("-");
  }

  /** Returns the nodes that believe that they lead, the newest epoch first. */
  private static List<ClusterView> leading(ClusterView view, List<ClusterView> masters) {
    return Stream.concat(Stream.of(view), masters.stream())
        .filter(node -> node.role().equals("MASTER"))
        .sorted(Comparator.comparingLong(StatusTable::epoch).reversed())
        .toList();
  }

  /** Names each node that believes that it leads although another node leads in a newer epoch. */
  private static void printSplitBrain(List<ClusterView> leading, PrintWriter out) {
    leading.stream()
        .skip(1)
        .forEach(
            node ->
                out.println(
                    TerminalWriter.escapeLine(
                        out,
                        "%s believes that it leads (epoch %d) and %s, but %s leads since epoch %d."
                            .formatted(
                                node.node(),
                                epoch(node),
                                "READ_WRITE".equals(node.mode())
                                    ? "accepts appends that will be lost"
                                    : "accepts no appends",
                                leading.getFirst().node(),
                                epoch(leading.getFirst())))));
  }

  private static long epoch(ClusterView view) {
    return view.epoch() == null ? 0 : view.epoch();
  }

  /**
   * Prints one line for all nodes whose loss would cost the same. If many would cost nothing, their
   * line comes last, and names none of them.
   */
  private static void printAtRisk(List<AtRisk> atRisk, PrintWriter out) {
    List<AtRisk> harmless = atRisk.stream().filter(StatusTable::isHarmless).toList();
    boolean hasManyHarmless = harmless.size() > MAX_HARMLESS_NAMES;
    Map<String, List<String>> nodes = new LinkedHashMap<>();
    for (AtRisk one : atRisk) {
      if (hasManyHarmless && isHarmless(one)) {
        continue;
      }
      nodes
          .computeIfAbsent(AtRiskCommand.outcome(one), outcome -> new ArrayList<>())
          .addAll(one.without());
    }
    nodes.forEach(
        (outcome, same) -> {
          String names = String.join(" or ", NodeNames.sorted(same, id -> id));
          out.println(TerminalWriter.escapeLine(out, AtRiskCommand.sentence(names, outcome)));
        });
    if (hasManyHarmless) {
      String any = nodes.isEmpty() ? "any one node" : "any one of the other nodes";
      out.println(AtRiskCommand.sentence(any, AtRiskCommand.outcome(harmless.getFirst())));
    }
  }

  private static boolean isHarmless(AtRisk loss) {
    return loss.lost().isEmpty() && !loss.readOnly();
  }

  /** Prints a progress bar if the secondary is catching up. */
  private static void printCatchUp(
      ClusterView.NodeView node, @Nullable Long last, PrintWriter out) {
    Long reached = node.lastSequence();
    if ("CATCHING_UP".equals(node.state()) && reached != null && last != null && last > 0) {
      out.printf(
          "%s is catching up  %s  %d of %d%n",
          TerminalWriter.escapeLine(out, node.node()),
          ProgressBar.of((double) reached / last),
          reached,
          last);
    }
  }

  private static String or(@Nullable Object value) {
    return value == null ? "-" : value.toString();
  }
}
