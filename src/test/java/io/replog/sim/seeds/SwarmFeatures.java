package io.replog.sim.seeds;

import io.replog.config.CompactionMode;
import io.replog.core.Entry;
import io.replog.core.Seat;
import io.replog.history.WholeLog;
import io.replog.node.api.CompactionApi;
import io.replog.sim.compaction.FollowerInvariants;
import io.replog.sim.compaction.ForgettingChecks;
import io.replog.sim.compaction.ForgettingClients;
import io.replog.sim.compaction.ForgettingInvariants;
import io.replog.sim.compaction.ForgettingModel;
import io.replog.sim.compaction.ForgettingModel.Plain;
import io.replog.sim.harness.SimArchive;
import io.replog.sim.harness.SimClock;
import io.replog.sim.harness.SimCluster;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Trace;
import io.replog.sim.harness.Violation;
import io.replog.sim.replication.Invariants;
import io.replog.sim.streams.JobInvariants;
import io.replog.sim.streams.LifetimeInvariants;
import io.replog.sim.streams.StreamText;
import io.replog.sim.streams.TransferInvariants;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * What a {@link Simulation} has only in the {@link Swarm}: the {@link ForgettingClients} with their
 * checks, followers of messages, erasures, the archive, and an operator who turns compaction on
 * late.
 */
final class SwarmFeatures {
  /**
   * A simulated step adds half as many bytes as a segment has, and a real one a thousandth. With
   * less retention, the steps and the anchors of the swarm's streams would push each other out.
   */
  static final long RETAINED_BYTES = 20_000;

  private static final long SECOND = 1_000_000_000L;

  private final Profile profile;
  private final SimClock clock;
  private final SimCluster cluster;
  private final Trace trace;
  private final SplittableRandom random;
  private final ForgettingModel model;
  private final SimArchive archive;
  private final ForgettingClients clients;
  private final ForgettingChecks checks;
  private final ForgettingInvariants invariants;
  private final FollowerInvariants followers;
  private final Set<Hazard> occurred = EnumSet.noneOf(Hazard.class);
  private List<Seat> seats = List.of();
  private long epoch = 1;
  private int checked;
  private long searchedSeal;
  private boolean hasFaults = true;
  private boolean hasClients = true;

  SwarmFeatures(
      Profile profile,
      SimClock clock,
      SimCluster cluster,
      Invariants others,
      Trace trace,
      SplittableRandom random) {
    this.profile = profile;
    this.clock = clock;
    this.cluster = cluster;
    this.trace = trace;
    this.random = random;
    this.model = others.log().forgetting();
    this.archive = new SimArchive(clock, random);
    this.clients =
        new ForgettingClients(clock, model, random, profile.hazards(), 30 << random.nextInt(4));
    clients.setLongevity(random.nextBoolean() ? 1 : 10);
    this.checks = new ForgettingChecks(model, archive.store, random.split());
    this.invariants =
        new ForgettingInvariants(
            clock, clients, checks, profile.has(Hazard.ARCHIVE) ? archive : null, this::members);
    this.followers = new FollowerInvariants(checks, profile.has(Hazard.ARCHIVE));
    archive.longestWaitNanos >>= random.nextInt(5);
    archive.store.reportsMd5 = random.nextBoolean();
    archive.losesResponses = profile.has(Hazard.ARCHIVE_OUTAGES);
    if (profile.has(Hazard.ARCHIVE)) {
      others.kept().usePacks(archive::hasPacked);
    }
    cluster
        .nodes()
        .forEach(
            node ->
                node.setCompaction(
                    profile.has(Hazard.LATE_COMPACTION)
                        ? CompactionMode.OFF
                        : CompactionMode.WITH_STREAMS));
  }

  /** Returns the features that have had an effect, and the faults of this class. */
  Set<Hazard> occurred() {
    return occurred;
  }

  Set<String> met() {
    return invariants.met;
  }

  /** Returns a node's log with a copy of the archive; null if the run has no archive. */
  @Nullable WholeLog withArchive(SimNode node) {
    return profile.has(Hazard.ARCHIVE) ? checks.wholeLog(node.directory()) : null;
  }

  void start(Nemesis nemesis) {
    alternate(nemesis, random.nextInt(4) > 0);
    repeat((SECOND / 4) << random.nextInt(3), () -> hasClients, this::writeAndRead);
    if (profile.has(Hazard.ERASURES)) {
      repeat((4 * SECOND) << random.nextInt(3), () -> hasClients, this::erase);
    }
    if (profile.has(Hazard.ARCHIVE_OUTAGES)) {
      repeat(6 * SECOND, () -> hasFaults, this::toggleArchive);
    }
    if (profile.has(Hazard.LATE_COMPACTION)) {
      clock.in(random.nextLong(3 * SECOND, 15 * SECOND), "operator", "switch", null, this::turnOn);
    }
  }

  void heal() {
    hasFaults = false;
    archive.isDown = false;
    archive.losesResponses = false;
    archive.longestWaitNanos = SECOND / 100;
    cluster.nodes().forEach(node -> node.setCompacts(true));
  }

  void stopClients() {
    hasClients = false;
  }

  void started(SimNode node) {
    invariants.started(node);
    followers.started(node);
  }

  void afterTurn(SimNode node) {
    if (node.activeEpoch() >= epoch) {
      epoch = node.activeEpoch();
      seats = node.state().membership().committed().seats();
      followers.afterTurnOfLeader(node);
    }
    model.trimmedBefore = Math.max(model.trimmedBefore, node.askedTrim());
    while (checked < model.committed.size()) {
      Entry entry = model.committed.get(checked++);
      invariants.onCommitted(entry);
      followers.onCommitted(entry);
      if (ForgettingModel.concerns(entry) && hasClients) {
        noteFeatures(StreamText.of(entry));
      }
    }
    if (node.activeEpoch() > 0 && invariants.erasure().erased() > searchedSeal) {
      searchStandbys(node.node().compaction());
    }
  }

  /** An erasure may leave out a standby only if its report names that standby as not checked. */
  private void searchStandbys(CompactionApi.Status leaders) {
    long seal = invariants.erasure().erased();
    CompactionApi.Progress progress = leaders == null ? null : leaders.progress();
    if (progress != null && progress.erasure().erasedBefore() == seal) {
      searchedSeal = seal;
      cluster.masters().stream()
          .filter(node -> !progress.erasure().unchecked().contains(node.id()) && !node.hasOldCopy())
          .forEach(node -> invariants.checkErased(node, seal));
    }
  }

  /** Call when all nodes are up to date, have all files, and the steps have ceased. */
  void checkEnd() {
    invariants.met.remove("file missing");
    cluster.nodes().forEach(node -> invariants.checkReads(node, model.now().keySet()));
    if (invariants.met.contains("file missing")) {
      throw new Violation("F1", "a node cannot read all streams after the faults");
    }
    cluster.nodes().forEach(followers::read);
    invariants.checkAges();
    if (searchedSeal > 0) {
      cluster.masters().forEach(node -> invariants.checkErased(node, searchedSeal));
    }
    if (archive.inForce != null) {
      checks.checkRestore(archive.inForce.start());
    }
  }

  private void alternate(Nemesis nemesis, boolean isLull) {
    nemesis.setLull(isLull);
    trace.note(isLull ? "a lull begins" : "a wave of faults begins");
    long nanos = isLull ? random.nextLong(5 * SECOND, 15 * SECOND) : random.nextLong(8 * SECOND);
    if (hasFaults) {
      clock.in(nanos, "swarm", "wave", null, () -> alternate(nemesis, !isLull));
    }
  }

  private void noteFeatures(StreamText text) {
    if (text.name().startsWith(LifetimeInvariants.PREFIX)
        || text.name().startsWith(JobInvariants.PREFIX)
        || text.name().startsWith(TransferInvariants.PREFIX)) {
      return;
    }
    Plain stream = model.at(text.entry().sequence()).get(text.name());
    note(Hazard.FORKS, text.has("fork"));
    note(Hazard.PRODUCERS, text.has("producer"));
    note(Hazard.CUTS, invariants.met.contains("cut"));
    note(Hazard.CAPS, stream != null && stream.isCapped());
    note(
        Hazard.EXPIRY, stream == null && profile.has(Hazard.EXPIRY) && clients.isIdle(text.name()));
    note(Hazard.ERASURES, invariants.erasure().requested() > 0 && profile.has(Hazard.ERASURES));
    note(Hazard.ARCHIVE, !archive.store.objects.isEmpty());
  }

  private void note(Hazard hazard, boolean hasOccurred) {
    if (hasOccurred) {
      occurred.add(hazard);
    }
  }

  /** An erasure does not reach a secondary that has left, nor an old copy of a disk. */
  private List<SimNode> members() {
    return cluster.nodes().stream()
        .filter(
            node ->
                node.activeEpoch() > 0
                    || seats.stream()
                        .anyMatch(seat -> seat.node().equals(node.id()) && seat.store() != null))
        .filter(node -> !node.hasOldCopy())
        .toList();
  }

  private void writeAndRead() {
    leaders().forEach(node -> clients.burst(node, archive.thread(node)));
    SimNode reader = cluster.nodes().get(random.nextInt(cluster.nodes().size()));
    if (!reader.busy()) {
      invariants.checkReads(reader, List.of(clients.name(), clients.name(), clients.name()));
      followers.read(reader);
    }
  }

  private void erase() {
    for (SimNode node : leaders()) {
      trace.note(node.id() + " is asked for an erasure");
      node.node().erase(true, _ -> {});
    }
  }

  private void toggleArchive() {
    archive.isDown = !archive.isDown;
    occurred.add(Hazard.ARCHIVE_OUTAGES);
    trace.note(archive.isDown ? "the archive is down" : "the archive is up");
  }

  private void turnOn() {
    trace.note("the operator turns compaction on");
    occurred.add(Hazard.LATE_COMPACTION);
    cluster.nodes().forEach(node -> node.setCompacts(true));
    for (SimNode node : cluster.masters()) {
      if (node.up() && !cluster.isQuiet()) {
        node.kill();
        clock.in(random.nextLong(SECOND), node.id(), "start", null, node::start);
      }
    }
  }

  private List<SimNode> leaders() {
    return cluster.masters().stream().filter(node -> node.activeEpoch() > 0).toList();
  }

  private void repeat(long mostNanos, BooleanSupplier goesOn, Runnable task) {
    clock.in(
        random.nextLong(mostNanos),
        "swarm",
        "acts",
        null,
        () -> {
          if (goesOn.getAsBoolean()) {
            task.run();
            repeat(mostNanos, goesOn, task);
          }
        });
  }
}
