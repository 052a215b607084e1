package io.replog.node.health;

import io.replog.config.NodeSettings;
import io.replog.core.Condition;
import io.replog.core.Condition.Kind;
import io.replog.replication.PeerMessage.HealthReport;
import io.replog.storage.log.FsyncTimes.Reading;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What one node knows about who can work: its own conditions, and the reports of the others.
 * Takeovers, handovers, forecasts and views ask here. A node without a report counts as well,
 * because healthy nodes send none. No safety rule depends on this class. On the node's thread only.
 */
public final class Health {
  private static final Logger LOG = LoggerFactory.getLogger(Health.class);

  /** The copied sequence of a node that cannot take over. */
  public static final long NO_CANDIDATE = -1;

  /** A standby that lacks more entries than this is far behind. */
  public static final long FAR_BEHIND = 1000;

  /** A node repeats the report of its recovery so often, in case one is lost. */
  private static final int REPORTS_OF_RECOVERY = 4;

  /** Enough heartbeats for other nodes to elect a master. */
  private static final int HEARTBEATS_TO_STAND_BACK = 40;

  /** Reports of further nodes are ignored. */
  private static final int MAX_REPORTS = 1000;

  private static final int MAX_DETAIL_CHARS = 300;

  /** A standby that is better off than this master, which has this condition. */
  public record Successor(String node, Kind reason) {}

  private record Heard(HealthReport report, boolean isMaster, long atNanos) {}

  private final String id;
  private final NodeSettings.Detection detection;
  private final LongSupplier clock;
  private final Supplier<Reading> fsyncs;
  private final Map<Kind, Long> signsSinceNanos = new EnumMap<>(Kind.class);
  private final Map<String, Heard> others = new TreeMap<>();
  private List<Condition> own = List.of();
  private List<Condition> logged = List.of();
  private @Nullable HealthReport lastReport;
  private boolean isLow;
  private long lateMillis;
  private int reportsDue;
  private int heartbeatsToStandBack;
  private long slowHandovers;
  private long slowHandoverNanos;

  public Health(
      String id,
      NodeSettings.Detection detection,
      LongSupplier nanoClock,
      Supplier<Reading> fsyncs) {
    this.id = id;
    this.detection = detection;
    this.clock = nanoClock;
    this.fsyncs = fsyncs;
    this.slowHandoverNanos = nanoClock.getAsLong();
  }

  /**
   * Called at every heartbeat.
   *
   * @param late see {@link Silences}; 0 on a secondary
   */
  public void examine(Symptoms disk, long late) {
    long now = clock.getAsLong();
    others
        .values()
        .removeIf(
            heard ->
                now - heard.atNanos()
                    > detection
                        .unhealthy()
                        .plus(Diagnosis.allowance(heard.report().fsyncMillis()))
                        .toNanos());
    isLow = disk.isLow();
    lateMillis = late;
    heartbeatsToStandBack = Math.max(0, heartbeatsToStandBack - 1);
    Map<Kind, String> signs =
        Diagnosis.signsOf(
            disk,
            late,
            masters().mapToLong(HealthReport::lateMillis).min().orElse(late),
            signsSinceNanos.containsKey(Kind.SLOW));
    signsSinceNanos.keySet().retainAll(signs.keySet());
    List<Condition> found = new ArrayList<>();
    signs.forEach(
        (kind, detail) -> {
          long age = now - signsSinceNanos.computeIfAbsent(kind, _ -> now);
          if (age >= Diagnosis.onsetOf(kind).toNanos()) {
            found.add(
                new Condition(
                    id,
                    kind,
                    age / 1_000_000,
                    detail.substring(0, Math.min(detail.length(), MAX_DETAIL_CHARS))));
          }
        });
    own = List.copyOf(found);
    logChanges();
  }

  /** Returns this node's report, unless nobody needs it. */
  public Optional<HealthReport> report(long copiedSequence) {
    lastReport = reportWith(copiedSequence);
    boolean isNeeded =
        !own.isEmpty()
            || lateMillis >= Diagnosis.LATE_MILLIS
            || signsSinceNanos.containsKey(Kind.SLOW)
            || allowanceFor(id).isPositive()
            || masters().anyMatch(Health::isUnwell);
    reportsDue = isNeeded ? REPORTS_OF_RECOVERY + 1 : Math.max(0, reportsDue - 1);
    if (reportsDue == 0) {
      return Optional.empty();
    }
    return Optional.of(sparesSlowMaster() ? reportWith(NO_CANDIDATE) : lastReport);
  }

  /**
   * Takes note of another node's report.
   *
   * @param isBetweenMasters whether both that node and this one are master-capable
   */
  public void onReport(HealthReport report, boolean isBetweenMasters) {
    Heard known = others.get(report.node());
    boolean isNews =
        known == null ? others.size() < MAX_REPORTS : report.serial() - known.report().serial() > 0;
    if (isNews && !report.node().equals(id)) {
      others.put(report.node(), new Heard(report, isBetweenMasters, clock.getAsLong()));
      countSlowHandovers(report.slowHandovers(), report.restedMillis());
    }
  }

  /**
   * Forgets a node's report, because the process that sent it may have ended. A process that still
   * runs repeats it, but a healthy successor would send none.
   *
   * @return a report that replaces the forgotten one at the nodes to which that was forwarded
   */
  public Optional<HealthReport> endReportOf(String node) {
    return Optional.ofNullable(others.remove(node))
        .map(Heard::report)
        .map(
            last ->
                new HealthReport(
                    node,
                    last.serial() + 1,
                    List.of(),
                    0,
                    last.lateMillis(),
                    NO_CANDIDATE,
                    false,
                    0,
                    0));
  }

  /** Returns whether a node has missed several heartbeats since its last report. */
  public boolean hasStaleReportOf(String node) {
    Heard heard = others.get(node);
    return heard != null && clock.getAsLong() - heard.atNanos() > detection.suspected().toNanos();
  }

  /** Returns the conditions of this node and of those that it hears, ordered by node id. */
  public List<Condition> conditions() {
    return Stream.concat(
            own.stream(),
            others.values().stream().flatMap(heard -> heard.report().conditions().stream()))
        .sorted(Comparator.comparing(Condition::node))
        .toList();
  }

  public List<Condition> conditionsOf(String node) {
    Heard heard = others.get(node);
    return node.equals(id) ? own : heard == null ? List.of() : heard.report().conditions();
  }

  public boolean has(String node, Kind kind) {
    return conditionsOf(node).stream().anyMatch(one -> one.condition() == kind);
  }

  private boolean hasReportOf(String node) {
    return others.containsKey(node);
  }

  /** Returns whether a node stores entries durably, however slowly. */
  public boolean canWork(String node) {
    return conditionsOf(node).stream().noneMatch(one -> one.condition().stopsWork());
  }

  public static boolean canWork(HealthReport report) {
    return report.conditions().stream().noneMatch(one -> one.condition().stopsWork());
  }

  /** Returns whether a node's fsyncs end. A full disk still saves a vote. */
  public boolean canSave(String node) {
    return conditionsOf(node).stream()
        .map(Condition::condition)
        .noneMatch(kind -> kind == Kind.DISK_STALLED || kind == Kind.DISK_FAILED);
  }

  /** Returns how much longer than usual a node may be silent, because of its saves. */
  public Duration allowanceOf(@Nullable String node) {
    Heard heard = node == null ? null : others.get(node);
    return Diagnosis.allowance(
        id.equals(node)
            ? Diagnosis.expectedMillis(fsyncs.get())
            : heard == null ? 0 : heard.report().fsyncMillis());
  }

  public static Duration allowanceOf(HealthReport report) {
    return Diagnosis.allowance(report.fsyncMillis());
  }

  /** Returns the time to add to a wait for a node, for the saves of that node or of this one. */
  public Duration allowanceFor(@Nullable String node) {
    return Collections.max(List.of(allowanceOf(id), allowanceOf(node)));
  }

  /**
   * Returns the time that a secondary adds to its wait for a master, before it votes for a standby.
   *
   * @param committed the secondary's committed sequence
   */
  public Duration allowanceAgainst(
      @Nullable String standby, @Nullable String master, long committed) {
    Heard ofStandby = standby == null ? null : others.get(standby);
    Heard ofMaster = master == null ? null : others.get(master);
    boolean mayInterrupt =
        detection.handsOverWhenSlow()
            && ofStandby != null
            && ofMaster != null
            && Succession.mayInterruptSaves(ofStandby.report(), ofMaster.report(), committed);
    return mayInterrupt ? allowanceOf(id) : allowanceFor(master);
  }

  // ---- for masters

  /** See {@link Succession#isQuick}. */
  public boolean isQuick(String node) {
    Heard heard = others.get(node);
    return heard == null || Succession.isQuick(heard.report());
  }

  /** A disk error has ended this node's role. */
  public void onDiskError() {
    heartbeatsToStandBack = HEARTBEATS_TO_STAND_BACK;
  }

  /** Returns whether a disk error has lately ended this node's role. */
  public boolean hadDiskError() {
    return heartbeatsToStandBack > 0;
  }

  /** Returns this node's report of the last heartbeat, even if nobody has needed it. */
  public @Nullable HealthReport ownReport() {
    return lastReport;
  }

  public List<HealthReport> reportsOfMasters() {
    return masters().toList();
  }

  /** Returns whether this standby cannot work, while the active master has said that it can. */
  public boolean shouldLeaveClientsTo(String active) {
    return !canWork(id) && hasReportOf(active) && canWork(active);
  }

  /** Returns a standby that is better off than this master, and has the log up to a sequence. */
  public Optional<Successor> successor(
      List<String> standbys, long neededSequence, boolean takesNothing) {
    boolean mayBeSlow =
        detection.handsOverWhenSlow()
            && clock.getAsLong() - slowHandoverNanos
                >= Succession.restAfter(slowHandovers).toNanos();
    return own.stream()
        .map(Condition::condition)
        .filter(kind -> kind.stopsWork() || mayBeSlow)
        .flatMap(
            kind ->
                masters()
                    .filter(
                        one ->
                            standbys.contains(one.node()) && one.copiedSequence() >= neededSequence)
                    .filter(one -> Succession.isBetterOff(one, kind, fsyncs.get(), takesNothing))
                    .map(one -> new Successor(one.node(), kind)))
        .findFirst();
  }

  /** This master begins a handover. */
  public void onHandover(Kind reason) {
    if (!reason.stopsWork()) {
      countSlowHandovers(slowHandovers + 1, 0);
    }
  }

  private HealthReport reportWith(long copiedSequence) {
    return new HealthReport(
        id,
        clock.getAsLong(),
        own,
        Diagnosis.expectedMillis(fsyncs.get()),
        lateMillis,
        copiedSequence,
        isLow,
        slowHandovers,
        (clock.getAsLong() - slowHandoverNanos) / 1_000_000);
  }

  /** The secondaries need not have the setting, so this node does not offer itself to them. */
  private boolean sparesSlowMaster() {
    return !detection.handsOverWhenSlow()
        && masters().anyMatch(one -> allowanceOf(one).isPositive())
        && masters().allMatch(Health::canWork);
  }

  private void countSlowHandovers(long count, long ageMillis) {
    if (count > slowHandovers) {
      slowHandovers = count;
      slowHandoverNanos = clock.getAsLong() - ageMillis * 1_000_000;
    }
  }

  private Stream<HealthReport> masters() {
    return others.values().stream().filter(Heard::isMaster).map(Heard::report);
  }

  private static boolean isUnwell(HealthReport report) {
    return !report.conditions().isEmpty() || report.lateMillis() > 0 || !Succession.isQuick(report);
  }

  private void logChanges() {
    List<Condition> now = own.stream().map(Condition::withoutMeasurements).toList();
    for (Condition one : own) {
      if (!logged.contains(one.withoutMeasurements())) {
        LOG.warn(
            "a node is sick node={} condition={} detail={}", id, one.condition(), one.detail());
      }
    }
    for (Condition one : logged) {
      if (!now.contains(one)) {
        LOG.info("a node has recovered node={} condition={}", id, one.condition());
      }
    }
    logged = now;
  }
}
