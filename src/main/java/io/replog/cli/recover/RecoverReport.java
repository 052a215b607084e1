package io.replog.cli.recover;

import io.replog.cli.cluster.LaunchCommand;
import io.replog.cli.recover.OtherNode.Verdict;
import io.replog.cli.terminal.JsonText;
import io.replog.cli.terminal.TerminalWriter;
import io.replog.core.Configuration;
import io.replog.core.NodeRole;
import io.replog.core.NodeState;
import io.replog.core.Seat;
import io.replog.storage.recovery.LostTail;
import io.replog.storage.recovery.OfflineLog;
import java.io.PrintWriter;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The report that {@code replog recover} prints before it changes anything: the state of the log,
 * the comparison with other nodes, possible losses, and reasons to refuse the recovery.
 *
 * @param copy the log to recover
 * @param archive null if the cluster has none
 * @param named nodes of {@code --url}; the recovery is refused if a request to one of them failed
 *     or one belongs to another cluster, unless {@code evenIfBehind} is set
 * @param evenIfBehind whether to recover even if another node may have a better log or a request to
 *     a node failed
 */
record RecoverReport(
    Path directory,
    OfflineLog copy,
    List<OtherNode> others,
    @Nullable ArchivedCopy archive,
    KeptCopy kept,
    Set<URI> named,
    boolean evenIfBehind) {
  static final String ADVICE_FOR_FILES =
      "; name a running node that has the files with --url, copy them from another data directory"
          + " (all of kept/ except kept/current), recover another node, or use --even-if-behind";

  /** Returns the reasons to refuse the recovery; empty if it is allowed. */
  List<String> refusals() {
    List<String> refusals = new ArrayList<>();
    for (OtherNode other : others) {
      boolean asked = named.contains(other.url());
      boolean against =
          switch (other.verdict()) {
            case LEADS -> true;
            case MAYBE_BETTER -> !evenIfBehind;
            case UNKNOWN, FOREIGN -> asked && !evenIfBehind;
            case NOT_BETTER -> false;
          };
      if (against) {
        refusals.add(
            "%s %s%s"
                .formatted(
                    other.node() == null
                        ? other.url()
                        : TerminalWriter.escapeLineFeeds(other.node()) + " at " + other.url(),
                    other.finding(),
                    advice(other.verdict())));
      }
    }
    if (archive != null && archive.verdict() != Verdict.NOT_BETTER && !evenIfBehind) {
      refusals.add(
          "the archive %s; %s, or use --even-if-behind"
              .formatted(
                  archive.finding(),
                  archive.verdict() == Verdict.MAYBE_BETTER
                      ? "use 'replog restore' instead"
                      : "name it with --archive URL and check its credentials, leave it out with"
                          + " --archive none"));
    }
    if (!kept.losses().isEmpty() && !evenIfBehind) {
      refusals.add(
          "this directory lacks kept files, or the log that belongs to them" + ADVICE_FOR_FILES);
    }
    if (copy.isIncomplete() && !evenIfBehind) {
      refusals.add(
          "this log may lack whole streams, because the node was full or still copying a trimmed"
              + " log; recover a node that had caught up, or use --even-if-behind");
    }
    return refusals;
  }

  private static String advice(Verdict verdict) {
    return switch (verdict) {
      case LEADS ->
          "; the cluster needs no recovery. Replace each lost disk instead"
              + " (docs/operate/recovery.md#a-disk-was-lost)";
      case UNKNOWN, FOREIGN ->
          "; start that node, correct the URL or the token, or use --even-if-behind";
      case MAYBE_BETTER, NOT_BETTER ->
          "; recover the node with the newest log, or use --even-if-behind";
    };
  }

  /**
   * Returns the highest epoch that this log contains, or that a responding node of the cluster or
   * the archive knows.
   */
  long knownEpoch() {
    long known = Math.max(copy.lastEpoch(), archive == null ? 0 : archive.epoch());
    for (OtherNode other : others) {
      Long epoch = other.epoch();
      if (epoch != null && other.verdict() != Verdict.FOREIGN) {
        known = Math.max(known, epoch);
      }
    }
    return known;
  }

  /** Describes the entries that may be lost. */
  List<String> mayBeLost() {
    List<String> lost = new ArrayList<>(kept.losses());
    long last = copy.lastSequence();
    long committed = copy.mark().committedSequence();
    if (committed > last) {
      lost.add(
          "entries %d to %d were committed but are not in this log: they are certainly lost"
              .formatted(last + 1, committed));
    }
    LostTail tail = copy.lost();
    if (tail != null) {
      lost.add(
          "this node has lost the end of its log, which it had acknowledged as durable: "
              + tail.cause());
    }
    lost.add(
        "every entry above %d that another node has, even if the client got a success response"
            .formatted(last));
    if (copy.role() == NodeRole.SECONDARY) {
      lost.add("every later entry that only a lost disk had, as of a master that went on alone");
    }
    if (archive != null && archive.verdict() == Verdict.MAYBE_BETTER) {
      lost.add(
          "committed entries that the archive has; only 'replog restore --era' reaches them then");
    }
    if (copy.mark().firstSequence() > 1) {
      lost.add(
          "whole streams, if the cluster has streams and this node was still copying the trimmed"
              + " log");
    }
    if (!copy.state().everReconciled()) {
      lost.add(
          "this log was never completely reconciled with a master's, so it may also contain entries"
              + " that were never committed");
    }
    return lost;
  }

  private List<Seat> seats() {
    return copy.state().membership().inForce().stream()
        .flatMap(configuration -> configuration.seats().stream())
        .distinct()
        .toList();
  }

  void print(PrintWriter out) {
    NodeState state = copy.state();
    out.printf(
        "%s contains the log of cluster %s: node %s, role %s, store %s%n",
        directory,
        state.clusterId(),
        TerminalWriter.escapeLineFeeds(state.node()),
        word(copy.role()),
        state.store());
    line(out, "last sequence", "%d (epoch %d)".formatted(copy.lastSequence(), copy.lastEpoch()));
    line(out, "durable", "at least up to %d".formatted(copy.mark().durableSequence()));
    line(out, "committed", "at least up to %d".formatted(copy.mark().committedSequence()));
    line(
        out,
        "epochs",
        "promised %d to the master with store %s, last complete log sync in %d, last active in %d"
            .formatted(
                state.promisedEpoch(),
                text(state.promisedTo()),
                state.logEpoch(),
                state.incumbentEpoch()));
    line(out, "configuration", text(state.membership().committed()));
    Configuration proposed = state.membership().proposed();
    if (proposed != null) {
      line(out, "proposed", text(proposed));
    }
    out.println("Other nodes:");
    for (OtherNode other : others) {
      String node = other.node();
      out.printf(
          "  %s %s%s%n",
          other.url(),
          node == null ? "" : TerminalWriter.escapeLineFeeds(node) + " ",
          other.finding());
    }
    if (others.isEmpty()) {
      out.println("  none: the cluster configuration contains no other node, and --url is not set");
    }
    if (others.stream().anyMatch(other -> other.node() != null)) {
      out.println("The newest copy among the nodes that respond: " + newest());
    }
    if (archive != null) {
      out.println("The archive " + archive.finding());
    }
    if (kept.filesToFetch() > 0) {
      out.println("Kept files that the recovery fetches first: " + kept.filesToFetch());
    }
    out.println("May be lost:");
    mayBeLost().forEach(loss -> out.println("  " + loss));
    out.printf("Seats to be removed from the configuration: %s%n", names(seats()));
  }

  /** Among several better logs, the longest one; a recovery of that one compares them again. */
  private String newest() {
    return TerminalWriter.escapeLineFeeds(
        others.stream()
            .filter(other -> Set.of(Verdict.MAYBE_BETTER, Verdict.LEADS).contains(other.verdict()))
            .max(
                Comparator.comparing(other -> Objects.requireNonNullElse(other.lastSequence(), 0L)))
            .map(OtherNode::node)
            .orElse(copy.state().node() + ", which is this one"));
  }

  private static void line(PrintWriter out, String name, String value) {
    out.printf("  %-14s %s%n", name, value);
  }

  void printDone(PrintWriter out, NodeState forced) {
    Configuration configuration = forced.membership().committed();
    if (forced.role() == NodeRole.SECONDARY) {
      out.printf(
          """
          Recovered: configuration version %d of epoch %d, in which only %s votes.
          Start this secondary first, and then masters with empty data directories. One of them
          takes this log over, and gives the other secondaries their votes again. If the status of a
          secondary becomes DIVERGED, delete its data directory and start it again.
          Do not recover a second node of this cluster.
          """,
          configuration.version(), configuration.epoch(), names(configuration.seats()));
      return;
    }
    out.printf(
        """
        Recovered: configuration version %d of epoch %d, without seats.
        This node is now the master %s, store %s. Start it with
          ./replog master --data %s
        and the other options of your masters. Until secondaries have joined, it has the only
        replica of the log, and w=majority and w=all wait for this master only.
        You can start the secondaries with their old data directories. If the status of a secondary
        becomes DIVERGED, delete its data directory and start it again.
        Do not recover a second node of this cluster.
        """,
        configuration.version(),
        configuration.epoch(),
        forced.node(),
        forced.store(),
        LaunchCommand.shellQuote(List.of(directory.toString())));
  }

  /**
   * Returns the report as a JSON object.
   *
   * @param accepted whether the user gave {@code --accept-data-loss}
   * @param forced state of the node after the recovery, null if nothing was changed
   */
  String json(boolean accepted, @Nullable NodeState forced) {
    Map<String, @Nullable Object> log = json(copy.state());
    log.put("lastSequence", copy.lastSequence());
    log.put("lastEpoch", copy.lastEpoch());
    log.put("lastHash", String.valueOf(copy.lastHash()));
    log.put("durableSequence", copy.mark().durableSequence());
    log.put("committedSequence", copy.mark().committedSequence());
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("directory", directory.toString());
    json.put("accepted", accepted);
    json.put("recovered", forced != null);
    json.put("copy", log);
    json.put("others", others.stream().map(OtherNode::json).toList());
    if (archive != null) {
      json.put("archive", Map.of("verdict", archive.verdict().name(), "says", archive.finding()));
    }
    json.put("mayBeLost", mayBeLost());
    json.put("droppedSeats", seats().stream().map(Seat::node).distinct().toList());
    json.put("refusals", refusals());
    if (forced != null) {
      json.put("forced", json(forced));
    }
    return JsonText.of(json);
  }

  private Map<String, @Nullable Object> json(NodeState state) {
    NodeRole role = state.role();
    Configuration proposed = state.membership().proposed();
    Map<String, @Nullable Object> json = new LinkedHashMap<>();
    json.put("node", state.node());
    json.put("role", (role == null ? copy.role() : role).name());
    json.put("store", state.store().toString());
    json.put("clusterId", String.valueOf(state.clusterId()));
    json.put("promisedEpoch", state.promisedEpoch());
    json.put("logEpoch", state.logEpoch());
    json.put("incumbentEpoch", state.incumbentEpoch());
    json.put("configuration", json(state.membership().committed()));
    json.put("proposed", proposed == null ? null : json(proposed));
    return json;
  }

  private static Map<String, Object> json(Configuration configuration) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("epoch", configuration.epoch());
    json.put("version", configuration.version());
    json.put("seats", configuration.seats().stream().map(RecoverReport::json).toList());
    return json;
  }

  private static Map<String, @Nullable Object> json(Seat seat) {
    Map<String, @Nullable Object> json = new LinkedHashMap<>();
    json.put("node", seat.node());
    json.put("store", seat.store() == null ? null : seat.store().toString());
    json.put("url", seat.url());
    return json;
  }

  private static String text(Configuration configuration) {
    return "version %d of epoch %d: %s"
        .formatted(configuration.version(), configuration.epoch(), names(configuration.seats()));
  }

  private static String names(List<Seat> seats) {
    return seats.isEmpty()
        ? "no seats"
        : seats.stream()
            .map(
                seat ->
                    TerminalWriter.escapeLineFeeds(seat.node())
                        + (seat.store() == null ? " (vacant)" : ""))
            .distinct()
            .collect(Collectors.joining(", "));
  }

  private static String text(@Nullable UUID store) {
    return store == null ? "-" : store.toString();
  }

  private static String word(NodeRole role) {
    return role.name().toLowerCase(Locale.ROOT);
  }
}
