package io.replog.http.admin;

import static io.replog.http.admin.ClusterProblem.Severity.CRITICAL;
import static io.replog.http.admin.ClusterProblem.Severity.WARNING;

import io.replog.core.Condition;
import io.replog.core.Configuration;
import io.replog.core.NodeRole;
import io.replog.core.NodeStatus;
import io.replog.core.Placement;
import io.replog.core.ReplicationState;
import io.replog.core.Seat;
import io.replog.http.admin.ClusterDocument.ArchiveState;
import io.replog.http.admin.ClusterDocument.Compaction;
import io.replog.http.admin.ClusterDocument.ExpiringCertificate;
import io.replog.http.admin.ClusterDocument.Storage;
import io.replog.http.admin.ClusterDocument.Streams;
import io.replog.http.admin.ClusterProblem.Kind;
import io.replog.node.api.ClusterView;
import io.replog.node.api.ClusterView.ReadOnlyReason;
import io.replog.node.api.Stalls;
import io.replog.replication.http.OldPeers;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Turns the facts of {@code GET /cluster} into its list of problems. The active master lists those
 * of the cluster, and every node lists its own. One cause makes one problem: a rule skips the nodes
 * that an earlier rule has explained, and refused or waiting appends join the problem that causes
 * them.
 *
 * <p>To add a problem, add a {@link Kind}, a rule, and its call in {@link #find}. A remedy names a
 * step, and never says only to wait: a rule cannot know that waiting ends the state.
 */
final class ProblemRules {
  private static final Pattern FORBIDDEN = Pattern.compile("(^|\\s)403\\b");
  private static final double MIB = 1 << 20;
  private static final int MAX_NAMES = 2;
  private static final int MAX_DETAILS = 5;

  /** The alert {@code ReplogStreamTableFillsUp} has the same threshold. */
  private static final double FULL_TABLE = 0.9;

  /** The problems that can keep a node from storing entries. */
  private static final Set<Kind> BLOCKING =
      EnumSet.of(
          Kind.DISKS_LOST,
          Kind.NODE_SILENT,
          Kind.DISK_SPACE,
          Kind.NODE_SICK,
          Kind.OTHER_CLUSTER,
          Kind.OLD_PEER,
          Kind.DIVERGED);

  /**
   * @param masters the other masters that still belong to the cluster
   * @param keptObstacle why this node cannot get a kept file that it lacks
   * @param oldPeers see {@link OldPeers#current}
   */
  record Facts(
      ClusterView view,
      List<ClusterView.Master> masters,
      Stalls stalls,
      Storage storage,
      @Nullable Streams streams,
      @Nullable Compaction compaction,
      @Nullable String keptObstacle,
      @Nullable ArchiveState archive,
      @Nullable ExpiringCertificate certificate,
      @Nullable List<LimitMetrics.Near> nearLimits,
      List<String> oldPeers,
      InjectedFaults faults) {}

  private final Facts facts;
  private final ClusterView view;
  private final boolean leads;
  private final List<String> self;
  private final List<ClusterProblem> found = new ArrayList<>();

  private ProblemRules(Facts facts) {
    this.facts = facts;
    this.view = facts.view();
    this.leads = view.role() == NodeRole.MASTER;
    this.self = List.of(view.node());
  }

  /** Returns the problems, the critical ones first. */
  static List<ClusterProblem> find(Facts facts) {
    ProblemRules rules = new ProblemRules(facts);
    rules.injectedFaults();
    rules.oldPeers();
    rules.noMaster();
    rules.lostDisks();
    rules.diskSpace();
    rules.sickNodes();
    rules.damagedLog();
    rules.discovery();
    if (rules.leads) {
      rules.silentNodes();
      rules.foreignLogs();
      rules.refusedAppends();
      rules.waitingAppends();
      rules.stalledSecondaries();
      rules.streamTable();
      rules.archive();
    }
    rules.keptFiles();
    if (rules.leads) {
      rules.heldSpace();
      rules.placement();
    }
    rules.limits();
    rules.certificate();
    rules.eviction();
    return rules.found.stream().sorted(Comparator.comparing(ClusterProblem::severity)).toList();
  }

  /** Only the node knows its faults, so {@code status} and the dashboard join them to effects. */
  private void injectedFaults() {
    ClusterProblem fault = facts.faults().problem(view.node(), leads);
    if (fault != null) {
      found.add(fault);
    }
  }

  private void oldPeers() {
    List<String> peers = facts.oldPeers().stream().map(this::nodeAt).toList();
    if (!peers.isEmpty()) {
      found.add(
          Kind.OLD_PEER.of(
              WARNING,
              peers,
              names(peers) + ": too old a version",
              "%s refuses each peer that %s: %s"
                  .formatted(view.node(), OldPeers.CAUSE, String.join(", ", peers)),
              OldPeers.REMEDY));
    }
  }

  /** Returns the id of the secondary with this URL, or else the URL. */
  private String nodeAt(String url) {
    return view.nodes().stream()
        .filter(one -> one.url().equals(url))
        .map(ClusterView.Secondary::node)
        .findFirst()
        .orElse(url);
  }

  private void noMaster() {
    if (view.role() != NodeRole.STANDBY || view.active() != null) {
      return;
    }
    ClusterProblem problem =
        Kind.NO_MASTER.of(
            CRITICAL,
            List.of(),
            "No master leads",
            Objects.requireNonNullElse(view.readOnlyDetail(), "no master has taken over yet"),
            lostVotes(Configuration::takeoverQuorum) == null
                ? unlessCutOff(
                    view.nodes().stream().map(ClusterView.Secondary::node).toList(),
                    start("the nodes that are down") + ". They need the data that they had")
                : start("the secondaries that are down and the master that led last")
                    + ". Only if their data is gone, run 'replog recover' on the newest copy of"
                    + " the log");
    // the master that led last needs only a write quorum
    ClusterProblem lost = lostVotes(Configuration::writeQuorum);
    ClusterProblem cause = lost == null ? first(one -> one.kind() == Kind.OLD_PEER) : lost;
    found.add(cause == null ? problem : problem.causedBy(cause));
  }

  private void lostDisks() {
    ClusterProblem lost = leads ? lostVotes(Configuration::writeQuorum) : null;
    if (lost != null) {
      found.add(lost);
    }
  }

  /**
   * Returns a problem if so many voters answer with another store that the other voters are no
   * quorum. A silent voter may still return with its data.
   */
  private @Nullable ClusterProblem lostVotes(ToIntFunction<Configuration> quorum) {
    for (Configuration configuration : view.membership().inForce()) {
      List<Seat> voters =
          configuration.seats().stream().filter(one -> one.store() != null).toList();
      List<String> lost = voters.stream().filter(this::hasAnotherStore).map(Seat::node).toList();
      int left = voters.size() - lost.size();
      if (!lost.isEmpty() && left < quorum.applyAsInt(configuration)) {
        return Kind.DISKS_LOST.of(
            CRITICAL,
            lost,
            names(lost) + (lost.size() == 1 ? " has lost its data" : " have lost their data"),
            "%s came back with an empty or damaged disk, and so without a vote. Too few votes are left to give out new ones"
                .formatted(String.join(", ", lost)),
            "waiting does not help. Put the old disks back if they still exist. Otherwise run"
                + " 'replog recover' on the newest copy of the log");
      }
    }
    return null;
  }

  private boolean hasAnotherStore(Seat seat) {
    return view.nodes().stream()
        .anyMatch(
            one ->
                one.node().equals(seat.node()) && one.store() != null && !seat.heldBy(one.store()));
  }

  private void discovery() {
    ClusterView.Discovery discovery = view.discovery();
    if (discovery == null) {
      return;
    }
    if (discovery.status() == ClusterView.Reachable.DOWN) {
      String detail = Objects.requireNonNullElse(discovery.detail(), "no response");
      found.add(
          Kind.DISCOVERY_DOWN.of(
              WARNING,
              self,
              view.node() + " cannot read the Kubernetes API",
              detail + ". Until it can, no secondary joins, leaves or moves",
              FORBIDDEN.matcher(detail).find()
                  ? "restore the masters' Role and RoleBinding, as 'helm upgrade --reuse-values'"
                      + " does. No restart is needed"
                  : "check the API server, the masters' network to it, and that the StatefulSet of"
                      + " the secondaries exists"));
    }
    if (discovery.warning() != null) {
      String[] parts = discovery.warning().split("\\. ", 2);
      found.add(
          Kind.ONLY_COPY.of(
              WARNING,
              self,
              "The log ends with the pod of " + view.node(),
              parts[0],
              parts.length == 2 ? parts[1] : "add secondaries"));
    }
  }

  private void placement() {
    ClusterView.Discovery discovery = view.discovery();
    ClusterView.Quorum quorum = view.quorum();
    if (discovery == null || quorum == null) {
      return;
    }
    Placement placement = new Placement(discovery.machines());
    List<String> voters =
        Stream.concat(self.stream(), secondaries(ClusterView.Secondary::voting).stream()).toList();
    placement
        .ofMajority(voters, quorum.majority(), quorum.copies())
        .map(
            cause ->
                Kind.SHARED_MACHINE.of(
                    WARNING,
                    List.of(),
                    "One machine has a majority of the copies",
                    cause,
                    "unless this is a trial, add machines, and spread the pods with the value"
                        + " antiAffinity"))
        .ifPresent(found::add);
    placement
        .ofAllMasters(
            Stream.concat(self.stream(), facts.masters().stream().map(ClusterView.Master::node))
                .toList())
        .map(
            cause ->
                Kind.SHARED_MACHINE.of(
                    WARNING,
                    List.of(),
                    "One machine has all masters",
                    cause,
                    "once another machine is free, delete a standby's pod"))
        .ifPresent(found::add);
  }

  private void diskSpace() {
    Map<String, String> details = new TreeMap<>();
    Streams streams = facts.streams();
    for (var disk : streams == null ? List.<ClusterDocument.LowDisk>of() : streams.lowDisks()) {
      details.put(
          disk.node(),
          String.format(
              Locale.ROOT,
              "%.1f MiB free, with a reserve of %.1f MiB for deletions",
              disk.freeBytes() / MIB,
              disk.reserveBytes() / MIB));
    }
    List<Condition> full = conditions().filter(ProblemRules::isFull).toList();
    full.stream()
        .filter(one -> one.rejectsEntries() || !details.containsKey(one.node()))
        .forEach(one -> details.put(one.node(), one.detail()));

    if (details.isEmpty()) {
      return;
    }
    List<String> nodes = List.copyOf(details.keySet());
    boolean isFull = !full.isEmpty() || isRefusedFor(ReadOnlyReason.DISK_FULL);
    String state = isFull ? "full" : "nearly full";
    found.add(
        Kind.DISK_SPACE.of(
            isFull ? CRITICAL : WARNING,
            nodes,
            nodes.size() > MAX_NAMES
                ? "%d disks are %s".formatted(nodes.size(), state)
                : (nodes.size() == 1 ? "The disk of %s is %s" : "The disks of %s are %s")
                    .formatted(names(nodes), state),
            byNode(details),
            full.stream().anyMatch(one -> one.detail().contains("no free inodes"))
                ? "make room: delete other files on this file system, or give it more inodes (df"
                    + " -i)"
                : "enlarge the disk, or remove any other files from it. Only if neither"
                    + " helps, delete streams and trim the log, which deletes data on all nodes"));
  }

  /** The alert {@code ReplogDiskFillsUp} has the same threshold: 20 % of the file system. */
  private void eviction() {
    Long free = facts.storage().freeBytes();
    Long threshold = facts.storage().evictionBytes();
    Compaction compaction = facts.compaction();
    long toFetch =
        compaction == null || compaction.backfill() == null ? 0 : compaction.backfill().bytes();
    if (free != null && threshold != null && free - toFetch < threshold / 3 * 4) {
      found.add(
          Kind.DISK_SPACE.of(
              WARNING,
              self,
              "Kubernetes may evict " + view.node(),
              String.format(
                  Locale.ROOT,
                  "its emptyDir has %.0f MiB free%s, and the kubelet may evict pods below %.0f MiB",
                  free / MIB,
                  toFetch == 0 ? "" : ", with %d MiB still to fetch".formatted(toFetch >> 20),
                  threshold / MIB),
              "make room on the machine's disk, raise a limit for ephemeral-storage in the Helm"
                  + " value master.resources, or give the masters volumes with"
                  + " master.ephemeralVolume.enabled"));
    }
  }

  private void sickNodes() {
    conditions()
        .filter(one -> !isFull(one))
        .collect(Collectors.groupingBy(Condition::condition, TreeMap::new, Collectors.toList()))
        .forEach(
            (kind, all) -> {
              Map<String, String> details = new TreeMap<>();
              all.forEach(one -> details.put(one.node(), one.detail()));
              List<String> nodes = List.copyOf(details.keySet());
              found.add(
                  Kind.NODE_SICK.of(
                      kind.stopsWork() ? CRITICAL : WARNING,
                      nodes,
                      names(nodes) + ": " + words(kind),
                      byNode(details),
                      remedy(kind)));
            });
  }

  private static String remedy(Condition.Kind kind) {
    return switch (kind) {
      case DISK_FULL, DISK_FAILED -> "check the disk, then restart the node";
      case DISK_STALLED -> "check the volume and the kernel's log; w=majority can avoid this disk";
      case DISK_SLOW -> "stop other users of the disk, or give the volume more IOPS";
      case SLOW -> "give the node more CPU time, or repair its network";
    };
  }

  private void damagedLog() {
    if (view.readOnlyReason() == ReadOnlyReason.LOG_DAMAGED) {
      found.add(
          Kind.LOG_DAMAGED.of(
              WARNING,
              self,
              view.node() + " repairs its log",
              "the node has found damage, and does not count as a copy until the repair ends",
              "keep the other nodes running, because the repair copies from them. Then check the"
                  + " disk"));
    }
  }

  private void silentNodes() {
    List<String> silent = new ArrayList<>();
    facts.masters().stream()
        .filter(master -> master.status() == NodeStatus.UNHEALTHY)
        .forEach(master -> silent.add(master.node()));
    silent.addAll(secondaries(one -> one.status() == NodeStatus.UNHEALTHY));
    silent.removeAll(facts.oldPeers().stream().map(this::nodeAt).toList());
    if (!silent.isEmpty()) {
      found.add(
          Kind.NODE_SILENT.of(
              WARNING,
              silent,
              names(silent) + (silent.size() == 1 ? " does not answer" : " do not answer"),
              "%s hears nothing from %s".formatted(view.node(), String.join(", ", silent)),
              unlessCutOff(
                  silent,
                  start("each node that is down")
                      + ". If it runs, "
                      // a node that a fault cuts off is not asked for its problems
                      + (facts.faults().areEnabled() ? "end its injected faults, or " : "")
                      + "repair its network")));
    }
  }

  private String unlessCutOff(List<String> nodes, String remedy) {
    return facts.faults().cutsOff(nodes)
        ? "end the injected fault of " + view.node() + ", which drops its messages"
        : remedy;
  }

  private void foreignLogs() {
    List<String> foreign = secondaries(one -> one.state() == ReplicationState.OTHER_CLUSTER);
    if (!foreign.isEmpty()) {
      found.add(
          Kind.OTHER_CLUSTER.of(
              WARNING,
              foreign,
              names(foreign) + ": of another cluster",
              "the secondary's log has another cluster id than that of " + view.node(),
              "check whether the master has begun a new log on an empty directory"));
    }
    List<String> diverged = secondaries(one -> one.state() == ReplicationState.DIVERGED);
    if (!diverged.isEmpty()) {
      found.add(
          Kind.DIVERGED.of(
              CRITICAL,
              diverged,
              names(diverged) + ": diverged",
              "the secondary's log contradicts the master's, and no longer counts as a copy",
              "save the secondary's data directory soon, and then replace its disk"));
    }
  }

  private void refusedAppends() {
    ReadOnlyReason reason = view.readOnlyReason();
    if (reason == null) {
      return;
    }
    List<String> secondaries = secondaries(_ -> true);
    ClusterProblem cause =
        switch (reason) {
          case DISK_FULL -> first(one -> one.kind() == Kind.DISK_SPACE);
          case NO_QUORUM -> blocking(secondaries);
          case DISK_FAILED, NOT_ACTIVE, LOG_DAMAGED -> blocking(self);
        };
    String detail = view.readOnlyDetail();
    if (cause == null) {
      found.add(
          Kind.APPENDS_REFUSED.of(
              CRITICAL,
              self,
              "Appends have stopped: " + words(reason),
              Objects.requireNonNullElse(detail, view.node() + " refuses appends"),
              reason == ReadOnlyReason.NO_QUORUM
                  ? start("the secondaries that are down")
                      + ". If all run, see whether they still catch up, and read their logs"
                  : "repeat the appends. If this lasts, read the log of "
                      + view.node()
                      + ", and "
                      + start("the secondaries that are down")));
    } else {
      replace(
          cause,
          "Appends have stopped: " + cause.summary().replaceFirst("^The ", "the "),
          detail == null || cause.kind() == Kind.DISKS_LOST
              ? cause.cause()
              : cause.cause() + "; " + detail);
    }
  }

  private void waitingAppends() {
    Stalls.Appends late = facts.stalls().appends();
    if (late == null) {
      return;
    }
    List<String> awaited = late.awaited();
    String waited =
        (late.count() == 1 ? "1 append has waited " : late.count() + " appends have waited up to ")
            + time(late.longestMs());
    String summary = waited + " for " + (awaited.isEmpty() ? "signatures" : names(awaited));
    ClusterProblem cause = blocking(awaited);
    if (cause != null && cause.nodes().containsAll(awaited)) {
      replace(cause, cause.summary() + ", and " + waited, cause.cause());
    } else if (awaited.isEmpty()) {
      found.add(
          Kind.APPENDS_WAIT.of(
              CRITICAL,
              awaited,
              summary,
              "all nodes have the append, but too few have signed it",
              "check that the nodes have their keys, and the same ring of public keys"));
    } else {
      Map<String, String> details = new TreeMap<>();
      awaited.forEach(node -> details.put(node, progress(node)));
      found.add(
          Kind.APPENDS_WAIT.of(CRITICAL, awaited, summary, byNode(details), stallRemedy(awaited)));
    }
  }

  private void stalledSecondaries() {
    Map<String, String> details = new TreeMap<>();
    for (String node : facts.stalls().secondariesMs().keySet()) {
      if (blocking(List.of(node)) == null
          && first(one -> one.kind() == Kind.APPENDS_WAIT && one.nodes().contains(node)) == null) {
        details.put(node, progress(node));
      }
    }
    if (!details.isEmpty()) {
      List<String> nodes = List.copyOf(details.keySet());
      found.add(
          Kind.STORES_NOTHING.of(
              WARNING,
              nodes,
              names(nodes) + (nodes.size() == 1 ? " stores nothing" : " store nothing"),
              byNode(details),
              stallRemedy(nodes)));
    }
  }

  /** Every append waits for the master, and {@code w=majority} needs enough other voters. */
  private String stallRemedy(List<String> stalled) {
    if (stalled.contains(view.node())) {
      if (facts.faults().hasDelay()) {
        return InjectedFaults.REMEDY;
      }
      return facts.faults().now().delay().isPositive()
          ? "restart " + view.node() + " without its delay (DELAY_MS or --delay)"
          : "check the disk of " + view.node() + ", read its log, and then restart it";
    }
    List<String> storing =
        secondaries(
            one ->
                one.voting()
                    && !stalled.contains(one.node())
                    && !facts.stalls().secondariesMs().containsKey(one.node())
                    && blocking(List.of(one.node())) == null);
    ClusterView.Quorum quorum = view.quorum();
    return "remove the node's delay if it has one. Otherwise read its log, and then restart it"
        + (quorum != null && 1 + storing.size() >= quorum.majority()
            ? ". Until then, append with w=majority"
            : "");
  }

  private String progress(String node) {
    ClusterProblem known = blocking(List.of(node));
    Long stalledMs = facts.stalls().secondariesMs().get(node);
    if (known != null) {
      return "it has another problem (" + known.summary() + ")";
    }
    if (node.equals(view.node())) {
      long delayMs = facts.faults().now().delay().toMillis();
      return delayMs > 0
          ? "it delays every append by " + delayMs + " ms"
          : "it has not finished an fsync";
    }
    return stalledMs == null
        ? "it has not caught up yet"
        : "it answers, but has stored nothing for " + time(stalledMs);
  }

  private void streamTable() {
    Streams streams = facts.streams();
    if (streams != null && streams.memoryBytes() > FULL_TABLE * streams.memoryLimitBytes()) {
      found.add(
          Kind.STREAM_TABLE_FULL.of(
              WARNING,
              List.of(),
              "The memory for streams is nearly full",
              "%d streams use %d %% of replog.streams.memory; at the limit, new ones get 507"
                  .formatted(
                      streams.count(),
                      100 * streams.memoryBytes() / Math.max(1, streams.memoryLimitBytes())),
              (streams.producerBytes() > streams.memoryBytes() / 2
                      ? "producers and keys take most of it, so set or lower"
                          + " replog.streams.producer-age. Or "
                      : "")
                  + "raise replog.streams.memory and the heap of every node, or delete streams"));
    }
  }

  private void archive() {
    ArchiveState archive = facts.archive();
    String error = archive == null ? null : archive.lastError();
    if (archive != null && archive.gaps() != null) {
      found.add(
          Kind.ARCHIVE_HAS_GAP.of(
              CRITICAL,
              List.of(),
              "The archive has a gap",
              Objects.requireNonNullElse(error, "it lacks entries"),
              "copy the missing objects back from a backup. Accept the gap only if no copy"
                  + " exists"));
    } else if (error != null) {
      found.add(
          Kind.ARCHIVE_FAILS.of(
              CRITICAL,
              List.of(),
              "The archive has a problem",
              error,
              "check the object storage, and the master's access to it"));
    }
  }

  /** A full disk or an absent node makes retention and compaction wait, so it explains them. */
  private void heldSpace() {
    Compaction compaction = facts.compaction();
    String refused = compaction == null ? null : compaction.refusedStep();
    if (refused != null) {
      found.add(
          Kind.STEP_REFUSED.of(
              CRITICAL,
              List.of(),
              "Compaction has a bug",
              refused + ". Nothing is lost, but trims and erasures may wait, and the disks grow",
              "save the master's log lines, and report the bug. Then restart the active master,"
                  + " and enlarge the disks if the refusals go on"));
    }
    boolean isFull = first(one -> one.kind() == Kind.DISK_SPACE) != null;
    boolean isExplained =
        isFull
            || refused != null
            || blocking(secondaries(_ -> true)) != null
            || !facts.stalls().secondariesMs().isEmpty();
    String heldBy = compaction == null ? null : compaction.heldBy();
    String erasure = compaction == null ? null : compaction.erasureWaitsFor();
    if (erasure != null && !erasure.equals(refused)) {
      // an erasure waits for whatever holds compaction, which has a problem of its own
      boolean isHeld = erasure.equals(heldBy) && !isExplained;
      found.add(
          warning(
              Kind.ERASURE_WAITS,
              List.of(),
              "An erasure is unfinished",
              isHeld ? "it needs compaction; remove what holds compaction back" : erasure,
              "if the cause stays the same for minutes, remove it. The erasure then goes on by"
                  + " itself"));
    }
    boolean lacksFiles =
        first(one -> one.kind() == Kind.KEPT_FILES_MISSING) != null && heldByOwnFiles() != null;
    if (heldBy != null && !isExplained && !lacksFiles) {
      found.add(
          warning(
              Kind.COMPACTION_WAITS,
              List.of(),
              "Compaction waits",
              heldBy,
              "if the cause stays the same for minutes, remove it. Compaction then goes on by"
                  + " itself"));
    }
    ClusterDocument.Oldest oldest = facts.storage().oldest();
    if (oldest != null
        && (oldest.reason().equals("STREAM")
            ? !isFull
            : oldest.reason().equals("SECONDARY") && oldest.stuck() && !isExplained)) {
      found.add(
          Kind.RETENTION_WAITS.of(
              WARNING, List.of(), "Retention waits", oldest.heldBy(), oldest.remedy()));
    }
  }

  private void keptFiles() {
    Compaction compaction = facts.compaction();
    if (compaction != null && compaction.backfill() != null) {
      backfill(compaction.backfill());
    } else if (compaction != null && compaction.missingFiles() > 0) {
      found.add(
          warning(
              Kind.KEPT_FILES_MISSING,
              self,
              view.node() + " lacks kept files",
              Stream.of(heldByOwnFiles(), facts.keptObstacle())
                  .filter(Objects::nonNull)
                  .findFirst()
                  .orElse("it still has to fetch %d of them".formatted(compaction.missingFiles())),
              "if the node does not get them, start a node that has them. If none has, copy them"
                  + " from a backup, or run 'replog give-up-file'"));
    }
  }

  /**
   * Returns why this node lacks a kept file, if that holds compaction. The text then also says why
   * a rebuild of the catalog has failed.
   */
  private @Nullable String heldByOwnFiles() {
    Compaction compaction = facts.compaction();
    String heldBy = compaction == null ? null : compaction.heldBy();
    String own = facts.keptObstacle();
    return heldBy != null && own != null && heldBy.contains(own)
        ? heldBy.substring(heldBy.indexOf(own))
        : null;
  }

  /** A backfill that has a source and holds nothing up is usual after a rollout. */
  private void backfill(ClusterDocument.Backfill backfill) {
    if (!backfill.hasSource() || backfill.awaitedBy() != null) {
      found.add(
          Kind.BACKFILL_WAITS.of(
              WARNING,
              self,
              view.node() + " still fetches kept files",
              backfill.hasSource()
                  ? backfill.awaitedBy() + " waits for them"
                  : "no secondary with all of them answers",
              backfill.hasSource()
                  ? "stop no secondary until the backfill has ended"
                  : start("the secondaries that are down")
                      + ". If none has the files, copy them from a backup, or give them up"));
    }
  }

  private void limits() {
    for (var near : Objects.requireNonNullElse(facts.nearLimits(), List.<LimitMetrics.Near>of())) {
      boolean isReached = near.usedPercent() >= 100;
      found.add(
          Kind.LIMIT_NEAR.of(
              isReached ? CRITICAL : WARNING,
              self,
              "%s %s its limit of %s"
                  .formatted(view.node(), isReached ? "has reached" : "nears", near.limit()),
              "%s uses %d %% of its limit of %s. At the limit, clients get 503, wait or are disconnected"
                  .formatted(view.node(), near.usedPercent(), near.limit()),
              "find the client that uses the most, and stop it if it has a defect. Otherwise"
                  + " spread the clients over more nodes, or raise the limit"));
    }
  }

  private void certificate() {
    ExpiringCertificate certificate = facts.certificate();
    if (certificate != null) {
      found.add(
          Kind.CERTIFICATE_EXPIRES.of(
              WARNING,
              self,
              "A certificate of " + view.node() + " expires",
              "%s needs a new certificate: %s is valid only until %s"
                  .formatted(view.node(), certificate.subject(), certificate.notAfter()),
              "replace the file; no restart is needed"));
    }
  }

  /** Nobody starts a node on Kubernetes, where the pod's events say why it does not run. */
  private String start(String nodes) {
    return view.discovery() == null
        ? "start " + nodes
        : "run 'kubectl describe pod NAME' for " + nodes;
  }

  /** Splits a text that other parts have worded as "cause; remedy", or as the cause alone. */
  private static ClusterProblem warning(
      Kind kind, List<String> nodes, String summary, String text, String usualRemedy) {
    String[] parts = text.split("; ", 2);
    return kind.of(WARNING, nodes, summary, parts[0], parts.length == 2 ? parts[1] : usualRemedy);
  }

  /** Returns the conditions that this node lists: while another master leads, only its own. */
  private Stream<Condition> conditions() {
    return view.conditions().stream()
        .filter(one -> leads || view.active() == null || one.node().equals(view.node()));
  }

  private static boolean isFull(Condition one) {
    return one.condition() == Condition.Kind.DISK_FULL;
  }

  private boolean isRefusedFor(ReadOnlyReason reason) {
    return leads && view.readOnlyReason() == reason;
  }

  /** Returns none unless this node leads, because a standby only estimates their states. */
  private List<String> secondaries(Predicate<ClusterView.Secondary> which) {
    return view.nodes().stream()
        .filter(one -> leads && which.test(one))
        .map(ClusterView.Secondary::node)
        .toList();
  }

  /** Returns a problem that keeps one of these nodes from storing entries; null without one. */
  private @Nullable ClusterProblem blocking(List<String> nodes) {
    return first(
        one ->
            BLOCKING.contains(one.kind())
                // a disk that is only low or slow still stores entries
                && (one.severity() == CRITICAL
                    || (one.kind() != Kind.DISK_SPACE && one.kind() != Kind.NODE_SICK))
                && one.nodes().stream().anyMatch(nodes::contains));
  }

  private @Nullable ClusterProblem first(Predicate<ClusterProblem> which) {
    return found.stream().filter(which).findFirst().orElse(null);
  }

  private void replace(ClusterProblem problem, String summary, String cause) {
    found.set(found.indexOf(problem), problem.withEffect(summary, cause));
  }

  static String names(List<String> nodes) {
    return nodes.size() > MAX_NAMES ? nodes.size() + " nodes" : String.join(" and ", nodes);
  }

  /** Names the nodes that have the same detail together. */
  private static String byNode(Map<String, String> details) {
    Map<String, List<String>> nodes = new LinkedHashMap<>();
    details.forEach((node, text) -> nodes.computeIfAbsent(text, _ -> new ArrayList<>()).add(node));
    return nodes.entrySet().stream()
            .limit(MAX_DETAILS)
            .map(same -> String.join(", ", same.getValue()) + ": " + same.getKey())
            .collect(Collectors.joining("; "))
        + (nodes.size() > MAX_DETAILS ? "; and more" : "");
  }

  private static String words(Enum<?> name) {
    return name.name().toLowerCase(Locale.ROOT).replace('_', ' ');
  }

  private static String time(long ms) {
    return ms < 120_000 ? ms / 1000 + " s" : ms / 60_000 + " min";
  }
}
