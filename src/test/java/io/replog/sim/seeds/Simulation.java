package io.replog.sim.seeds;

import io.replog.config.CompactionMode;
import io.replog.core.Membership;
import io.replog.node.NodeProbe;
import io.replog.node.membership.ClusterEnvironment;
import io.replog.sim.compaction.Rollouts;
import io.replog.sim.feed.FeedClients;
import io.replog.sim.harness.History;
import io.replog.sim.harness.KeyedImports;
import io.replog.sim.harness.NetworkConditions;
import io.replog.sim.harness.Operation;
import io.replog.sim.harness.PlantedPortBug;
import io.replog.sim.harness.SimClients;
import io.replog.sim.harness.SimClock;
import io.replog.sim.harness.SimCluster;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Trace;
import io.replog.sim.harness.Violation;
import io.replog.sim.health.LivenessPhase;
import io.replog.sim.membership.OperatorRun;
import io.replog.sim.membership.VacantSeats;
import io.replog.sim.replication.Invariants;
import io.replog.sim.replication.JumpRun;
import io.replog.sim.replication.Linearizability;
import io.replog.sim.retention.IdleRun;
import io.replog.sim.retention.WeeksRun;
import io.replog.sim.security.ByzantineRun;
import io.replog.sim.storage.OldDamage;
import io.replog.sim.streams.JobClients;
import io.replog.sim.streams.KeyFlood;
import io.replog.sim.streams.LifetimeClients;
import io.replog.sim.streams.StreamClients;
import io.replog.sim.streams.TransferClients;
import io.replog.sim.streams.WatchClients;
import io.replog.storage.kept.Catalog;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.random.RandomGenerator.SplittableGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One run of a whole cluster of real nodes over simulated disks, network and clocks. The seed
 * determines everything that is random, so one seed has one history.
 */
public final class Simulation {
  private static final long EVENT_LIMIT = 200_000;
  private static final Duration AFTERMATH = Duration.ofSeconds(90);

  /**
   * The result of a run.
   *
   * @param historyHash a hash over everything that happened
   * @param configurations how often the members changed
   * @param lies detected contradictions, if nodes lie
   * @param streams how often the clients of streams saw each kind of answer. In the swarm, it also
   *     has the name of each hazard that has had an effect
   * @param violation the violated property, null if there is none
   */
  public record Outcome(
      long seed,
      String profile,
      long historyHash,
      long events,
      long committed,
      long answered,
      long activations,
      long configurations,
      long lostDisks,
      Lies lies,
      Map<String, Long> streams,
      @Nullable Violation violation,
      List<String> trace) {}

  /**
   * The results for nodes that lie with signatures.
   *
   * @param equivocations nodes that signed a contradiction whose two parts reached honest nodes
   * @param proofs those nodes against which every honest node has a proof at the end
   */
  public record Lies(long equivocations, long proofs) {
    public static final Lies NONE = new Lies(0, 0);
  }

  private final long seed;
  private final Profile profile;
  private final Trace trace;
  private final SimClock clock;
  private final History history = new History();
  private final Invariants invariants;
  private final SimCluster cluster;
  private final SimClients clients;
  private final StreamClients streams;
  private final Nemesis nemesis;
  private final @Nullable LivenessPhase liveness;
  private final @Nullable SwarmFeatures swarm;
  private final @Nullable LifetimeClients lifetimes;
  private final @Nullable WatchClients watchers;
  private final @Nullable KeyedImports imports;
  private final @Nullable JobClients jobs;
  private final @Nullable TransferClients transfers;
  private final @Nullable FeedClients consumers;
  private final int clientCount;
  private final boolean steady;
  private long eventLimit;

  private Simulation(long seed, Profile profile, PlantedPortBug portBug, Trace trace) {
    this.seed = seed;
    this.profile = profile;
    this.trace = trace;
    this.clock = new SimClock(trace);
    SplittableGenerator random = new SplittableRandom(seed);
    SplittableGenerator shapes = random.split();
    boolean small =
        shapes.nextBoolean() && !profile.has(Hazard.MEMBERS) && !profile.has(Hazard.VACANCIES);
    int most = profile.secondaries();
    int fewest =
        Stream.of(Hazard.ABSENCES, Hazard.OLD_DAMAGE, Hazard.VACANCIES, Hazard.ROLLOUTS)
                .anyMatch(profile::has)
            ? 2
            : 1;
    int secondaries =
        profile.has(Hazard.CHURN) ? most : small ? 2 : fewest + shapes.nextInt(most - fewest + 1);
    int masters = profile.masters() == 1 ? 1 : 2 + shapes.nextInt(profile.masters() - 1);
    boolean declared =
        profile.has(Hazard.MEMBERS) ? shapes.nextInt(3) == 0 : masters > 1 || shapes.nextInt(3) > 0;
    boolean repeats =
        profile.has(Hazard.CLOCKS)
            || profile.has(Hazard.COMPACTION)
            || profile.has(Hazard.TRIMS)
            || (profile.has(Hazard.OLD_DAMAGE) && shapes.nextBoolean());
    var shape =
        new SimCluster.Shape(
            masters,
            secondaries,
            declared,
            repeats ? 2L << shapes.nextInt(5) : 10_000,
            randomConditions(shapes),
            slowestSync(shapes),
            (profile.has(Hazard.TRIMS) || profile.has(Hazard.ARCHIVE)) && shapes.nextBoolean()
                ? Long.valueOf(profile.has(Hazard.SWARM) ? SwarmFeatures.RETAINED_BYTES : 5000)
                : null);
    if (profile.has(Hazard.CLOCKS)) {
      shape = shape.withAges(seconds(shapes, 6), seconds(shapes, 10));
    }
    if (profile.has(Hazard.ABSENCES)) {
      shape = shape.withAbsentAfter(seconds(shapes, 2));
    }
    boolean checksLiveness = profile.has(Hazard.LASTING_FAULTS);
    if (checksLiveness) {
      shape = LivenessPhase.reshape(shape, profile, shapes);
    }
    this.invariants = new Watcher(shape);
    ClusterEnvironment outside =
        new ClusterEnvironment(
            ClusterEnvironment.NONE.records(),
            null,
            profile.has(Hazard.ROLLOUTS),
            Long.MAX_VALUE,
            false);
    this.cluster =
        new SimCluster(shape, clock, trace, random.split(), invariants, portBug, _ -> outside);
    invariants.watch(cluster);

    if (profile.has(Hazard.COMPACTION)) {
      boolean isAlwaysOn = profile.isCalm() || profile.has(Hazard.ROLLOUTS);
      cluster
          .nodes()
          .forEach(
              node ->
                  node.setCompaction(
                      isAlwaysOn || shapes.nextInt(8) > 0
                          ? CompactionMode.WITH_STREAMS
                          : CompactionMode.OFF));
    }
    cluster.masters().forEach(node -> node.holdBackfill(profile.has(Hazard.ROLLOUTS)));
    if (Stream.of(Hazard.CLOCKS, Hazard.TRIMS, Hazard.COMMANDS).noneMatch(profile::has)) {
      invariants.kept().keepAllMessages();
    }
    this.eventLimit = EVENT_LIMIT * Math.ceilDiv(masters, 3) * (profile.has(Hazard.SWARM) ? 8 : 1);
    this.clientCount = 1 + shapes.nextInt(5);
    this.clients =
        new SimClients(
            clock,
            cluster,
            invariants,
            history,
            random.split(),
            60 + shapes.nextInt(200),
            Duration.ofMillis(1 + shapes.nextInt(profile.has(Hazard.CLOCKS) ? 1500 : 300)),
            repeats);
    // interleaved turns slow compaction down, so the swarm has them less often
    boolean interleaved =
        shapes.nextInt(3) > (profile.has(Hazard.SWARM) ? 1 : 0) && !checksLiveness;
    // a turn that takes a second has the same effect as a pause
    this.steady = profile.isCalm() && !interleaved;
    if (KeyFlood.isIn(profile, seed)) { // a pause after each response would take the whole run
      KeyFlood.equip(cluster);
      eventLimit *= 4;
    } else if (interleaved) {
      cluster.nodes().forEach(SimNode::interleave);
    }
    this.nemesis = new Nemesis(profile, clock, cluster, trace, random.split());
    this.streams = new StreamClients(clock, cluster, invariants, trace, random.split());
    this.liveness =
        checksLiveness
            ? new LivenessPhase(profile, clock, cluster, invariants, trace, random.split())
            : null;
    if (profile.has(Hazard.OLD_DAMAGE)) {
      OldDamage.equip(cluster, shapes, streams.counts());
    }
    this.swarm =
        profile.has(Hazard.SWARM)
            ? new SwarmFeatures(
                profile, clock, cluster, invariants, trace, new SplittableRandom(random.nextLong()))
            : null;
    this.lifetimes =
        profile.has(Hazard.LIFETIMES)
            ? new LifetimeClients(
                clock, cluster, invariants.log(), random.split(), streams.counts())
            : null;
    this.watchers =
        profile.has(Hazard.WATCHES)
            ? new WatchClients(clock, cluster, streams.counts(), random.split())
            : null;
    this.imports =
        profile.has(Hazard.KEYED_IMPORTS)
            ? new KeyedImports(
                clock, cluster, invariants, history, streams.counts(), random.split())
            : null;
    this.jobs =
        profile.has(Hazard.JOBS)
            ? new JobClients(clock, cluster, invariants.log(), random.split(), streams.counts())
            : null;
    this.transfers =
        profile.has(Hazard.COMMITS)
            ? new TransferClients(
                clock, cluster, invariants.log(), random.split(), streams.counts())
            : null;
    this.consumers =
        profile.has(Hazard.FEEDS)
            ? new FeedClients(
                clock,
                cluster,
                invariants.log(),
                swarm == null ? _ -> null : swarm::withArchive,
                streams.counts(),
                random.split())
            : null;
    trace.note("seed " + seed + " " + profile + " " + shape);
  }

  private NetworkConditions randomConditions(RandomGenerator random) {
    if (!profile.has(Hazard.FAULTS) || random.nextBoolean()) {
      return NetworkConditions.FINE;
    }
    long slowest = 1_000_000L << random.nextInt(8);
    return new NetworkConditions(slowest / 10, slowest, 0, 0, 0, 1);
  }

  private static Duration seconds(RandomGenerator random, int most) {
    return Duration.ofMillis(1000 + random.nextInt(1000 * (most - 1)));
  }

  private long slowestSync(RandomGenerator random) {
    return 1_000_000L << random.nextInt(profile.has(Hazard.SWARM) ? 6 : 8);
  }

  /** Lets the nemesis act after the checks of a turn. */
  private final class Watcher extends Invariants {
    private long newestEpoch;

    Watcher(SimCluster.Shape shape) {
      super(clock, trace, history, shape);
    }

    @Override
    public void started(SimNode node) {
      super.started(node);
      if (swarm != null) {
        swarm.started(node);
      }
      if (lifetimes != null) {
        lifetimes.started(node);
      }
      if (watchers != null) {
        watchers.started(node);
      }
      if (consumers != null) {
        consumers.started(node);
      }
    }

    @Override
    public void afterTurn(SimNode node) {
      super.afterTurn(node);
      if (swarm != null) {
        swarm.afterTurn(node);
      }
      if (lifetimes != null) {
        lifetimes.afterTurn(node);
      }
      if (jobs != null) {
        jobs.afterTurn();
      }
      if (transfers != null) {
        transfers.afterTurn(node);
      }
      nemesis.afterTurn(node);
      lookForTakeover(node);
    }

    private void lookForTakeover(SimNode node) {
      long epoch = node.activeEpoch();
      if (epoch > newestEpoch) {
        newestEpoch = epoch;
        if (cluster.masters().stream().anyMatch(m -> m != node && m.activeEpoch() > 0)) {
          clients.tookOver(node);
        }
        if (profile.has(Hazard.STREAMS)) {
          streams.tookOver(node);
        }
      }
    }

    @Override
    public void inTheMiddle(SimNode node) {
      super.inTheMiddle(node);
      nemesis.duringTurn(node);
    }

    @Override
    public void crashed(SimNode node) {
      nemesis.restart(node);
    }
  }

  /** Runs one seed until its end, or until the first violation. */
  public static Outcome run(long seed, Profile profile, PlantedPortBug portBug) {
    return run(seed, profile, portBug, Trace.off());
  }

  /** Runs one seed, and returns the last lines of its trace too. */
  public static Outcome traced(long seed, Profile profile, PlantedPortBug portBug, int lines) {
    return run(seed, profile, portBug, Trace.ofLast(lines));
  }

  private static Outcome run(long seed, Profile profile, PlantedPortBug portBug, Trace trace) {
    if (profile.equals(Swarm.PROFILE)) {
      return run(seed, Swarm.drawnFor(seed), portBug, trace);
    }
    if (Profile.MISHAPS.contains(profile)) {
      return MishapRun.run(seed, profile, portBug, trace);
    }
    if (profile.has(Hazard.WEEKS)) {
      return WeeksRun.run(seed, profile, trace);
    }
    if (profile.has(Hazard.IDLE)) {
      return IdleRun.run(seed, profile, trace);
    }
    if (profile.has(Hazard.JUMPS)) {
      return JumpRun.run(seed, profile, trace);
    }
    if (profile.has(Hazard.OPERATOR)) {
      return OperatorRun.run(seed, profile, portBug, trace);
    }
    return profile.has(Hazard.LYING_NODES)
        ? ByzantineRun.run(seed, profile, trace)
        : new Simulation(seed, profile, portBug, trace).run();
  }

  private Outcome run() {
    Violation violation = null;
    try {
      runToEnd();
    } catch (Violation found) {
      violation = found;
    } catch (RuntimeException | Error broken) {
      violation = new Violation("invariant", String.valueOf(broken), broken);
    }
    occurred().forEach(hazard -> streams.counts().put(hazard.name(), 1L));
    return new Outcome(
        seed,
        profile.name(),
        clock.historyHash(),
        clock.events(),
        invariants.log().last(),
        invariants.answered(),
        invariants.log().activations(),
        cluster.nodes().stream()
            .filter(SimNode::up)
            .mapToLong(node -> node.state().membership().committed().version())
            .max()
            .orElse(0),
        cluster.nodes().stream().mapToLong(SimNode::lostDisks).sum(),
        Lies.NONE,
        streams.counts(),
        violation,
        trace.lines());
  }

  private Set<Hazard> occurred() {
    Set<Hazard> all = EnumSet.noneOf(Hazard.class);
    if (swarm != null) {
      all.addAll(nemesis.occurred());
      all.addAll(swarm.occurred());
      if (liveness != null) {
        all.add(Hazard.LASTING_FAULTS);
      }
    }
    return all;
  }

  private void runToEnd() {
    cluster.start();
    if (profile.has(Hazard.ROLLOUTS)) {
      clients.sendLongMessages();
    }
    clients.start(clientCount);
    if (profile.has(Hazard.STREAMS)) {
      clients.poseAsStreams();
      if (profile.has(Hazard.SHARED_WRITES)) {
        streams.shareRequests();
      }
      streams.start(profile.length());
      if (KeyFlood.isIn(profile, seed)) {
        streams.flood(profile.length());
      }
    }
    nemesis.start();
    if (swarm != null) {
      swarm.start(nemesis);
    }
    if (lifetimes != null) {
      lifetimes.start(profile.length());
    }
    if (watchers != null) {
      watchers.start(profile.length());
    }
    if (imports != null) {
      imports.start(profile.length());
    }
    if (jobs != null) {
      jobs.start(profile.length());
    }
    if (transfers != null) {
      transfers.start(profile.length());
    }
    if (consumers != null) {
      consumers.start(profile.length());
    }
    until(profile.length().toNanos());
    nemesis.heal();
    if (swarm != null) {
      swarm.heal();
      if (profile.has(Hazard.SLOW_CORE)) {
        swarm.stopClients(); // their bursts would fill the master's few places for waiting
        awaitMastersLogs();
      }
    }
    if (liveness != null) {
      liveness.run(clients, streams);
      eventLimit += clock.events();
      nemesis.heal();
    }
    clients.stop();
    streams.stop();
    if (swarm != null) {
      swarm.stopClients();
    }
    if (profile.has(Hazard.CHURN)) {
      // the faults may exceed what a cluster survives, so the run checks only the safety properties
      until(clock.nowNanos() + AFTERMATH.toNanos() / 9);
      Linearizability.check(history, invariants.log());
      return;
    }
    if (profile.has(Hazard.OLD_DAMAGE)) { // a master repairs a kept file by its backfill
      cluster.masters().stream()
          .filter(node -> node.holdsBackfill() && !node.repairs().sectors().isRepaired())
          .forEach(node -> node.holdBackfill(false));
    }
    if (profile.has(Hazard.OLD_DAMAGE)
        && !clock.until(AFTERMATH, () -> OldDamage.isRepaired(cluster))) {
      throw new Violation("7", "damage stays in a log that nobody reads");
    }
    if (jobs != null) {
      jobs.finish();
    }
    if (lifetimes != null) {
      lifetimes.finish(); // before the outage, after which a new master scans for expiries anyway
    }
    settle();
    if (watchers != null) {
      watchers.checkEnd();
    }
    if (steady && invariants.log().activations() != 1) {
      throw new Violation("10", "a working master was deposed");
    }
    if (profile.has(Hazard.VACANCIES)) {
      if (swarm != null) { // a disk counts as harmed until its node's next start
        outage();
        settle();
      }
      VacantSeats.checkTakeover(clock, cluster);
      settle();
    }
    outage();
    settle();
    if (profile.has(Hazard.ROLLOUTS)) {
      checkMastersWithoutFiles();
    }
    if (profile.has(Hazard.ERASURES)) {
      Rollouts.awaitErasure(clock, cluster);
    }
    if (profile.has(Hazard.COMPACTION)) {
      awaitLastStep();
      checkDisks();
    }
    if (swarm != null) {
      swarm.checkEnd();
      swarm.met().forEach(what -> streams.counts().put(what, 1L));
    }
    if (consumers != null) {
      consumers.checkEnd();
    }
    if (profile.has(Hazard.ABSENCES)) {
      streams.counts().put("trim without a seat", invariants.trimsWithoutSeat());
    }
    Linearizability.check(history, invariants.log());
  }

  /** Checks the masters while they still lack kept files, and then lets them fetch the rest. */
  private void checkMastersWithoutFiles() {
    Rollouts.awaitErasure(clock, cluster);
    awaitLastStep();
    settle();
    for (SimNode master : cluster.masters()) {
      invariants.kept().checkTail(master, cluster.shape().deduplicationEntries());
      streams.requirePages(master);
    }
    streams.counts().putAll(invariants.kept().withoutFiles());
    cluster.masters().forEach(node -> node.holdBackfill(false));
  }

  /** The bound for a slow core has no time for an empty master's copy of a long log. */
  private void awaitMastersLogs() {
    long end = invariants.log().last();
    if (!clock.until(
        AFTERMATH,
        () -> cluster.masters().stream().allMatch(m -> m.up() && m.committed() >= end))) {
      throw new Violation("10", "a master does not catch up after the faults");
    }
  }

  /**
   * Checks that steps cease. A backlog takes time for each segment, so the time limit begins anew
   * whenever the boundary advances among the entries that the log had at first.
   */
  private void awaitLastStep() {
    long patience = (swarm == null ? 2 : 7) * AFTERMATH.toNanos();
    long end = clock.nowNanos() + patience;
    long backlog = invariants.log().last();
    long compacted = boundary();
    for (long last = 0; last < invariants.log().last(); ) {
      if (compacted < boundary() && boundary() <= backlog) {
        compacted = boundary();
        end = clock.nowNanos() + patience;
      }
      if (clock.nowNanos() > end) {
        throw new Violation("C4", "the steps do not cease");
      }
      last = invariants.log().last();
      until(clock.nowNanos() + 11_000_000_000L);
    }
  }

  private long boundary() {
    Catalog catalog = invariants.kept().catalog();
    return catalog == null ? 0 : catalog.boundary().sequence();
  }

  /** Checks that every disk has all files and little else. */
  private void checkDisks() {
    long last = invariants.log().last();
    // a backfill rests between its files; checkBound reports one that does not end
    var _ =
        clock.until(AFTERMATH, () -> cluster.masters().stream().noneMatch(Rollouts::lacksFiles));
    if (invariants.log().last() > last) {
      awaitLastStep(); // a master judges only the files that it has, so a backfill can cause steps
    }
    cluster.nodes().stream()
        .filter(SimNode::up)
        .forEach(
            node -> invariants.kept().checkBound(node, cluster.shape().deduplicationEntries()));
    streams.counts().put("step", invariants.kept().steps());
    settle();
  }

  /** Waits until an append completes and all nodes are up to date. */
  private void settle() {
    Operation.Append probe = clients.probe();
    long end = clock.nowNanos() + AFTERMATH.toNanos();
    long from = clock.nowNanos() + 1_000_000_000L;
    while (clock.nowNanos() < end && !(clock.nowNanos() > from && settled(probe))) {
      until(Math.min(end, clock.nowNanos() + 250_000_000L));
    }
    if (!settled(probe)) {
      throw new Violation("10", unsettled(probe));
    }
    if (profile.has(Hazard.STREAMS)) {
      streams.audit();
      if (!clock.until(AFTERMATH, () -> settled(probe))) {
        throw new Violation("10", unsettled(probe));
      }
    }
  }

  /**
   * Cuts the power of all machines at once, and starts the last active master last: another master
   * must take over with the logs on the disks.
   */
  private void outage() {
    SimNode led =
        cluster.masters().stream().filter(node -> node.activeEpoch() > 0).findFirst().orElseThrow();
    Membership membership = led.state().membership();
    boolean filled =
        membership.proposed() == null
            && cluster.secondaries().stream()
                .allMatch(
                    node ->
                        membership.committed().votes(node.state().store())
                            // a secondary with an older configuration considers a seat vacant
                            && membership.equals(node.state().membership()));
    cluster.nodes().forEach(SimNode::powerFailure);
    cluster.nodes().stream().filter(node -> node != led).forEach(SimNode::start);
    if (filled && cluster.masters().size() > 1) {
      long end = clock.nowNanos() + AFTERMATH.toNanos();
      while (cluster.masters().stream().allMatch(node -> node.activeEpoch() == 0)) {
        if (clock.nowNanos() > end) {
          throw new Violation("10", "no master takes over from " + led.id());
        }
        until(clock.nowNanos() + 250_000_000L);
      }
    }
    led.start();
  }

  private void until(long nanos) {
    while (clock.step(nanos)) {
      if (clock.events() > eventLimit) {
        throw new Violation("10", "no end after " + clock.events() + " events");
      }
    }
  }

  /** Returns true if all appends have completed and all logs are equal. */
  private boolean settled(Operation.Append probe) {
    return unsettled(probe).isEmpty();
  }

  private String unsettled(Operation.Append probe) {
    StringBuilder why = new StringBuilder();
    if (probe.committedNanos() == Operation.NEVER) {
      why.append("an append after the faults has not completed; ");
    }
    long active = cluster.masters().stream().filter(node -> node.activeEpoch() > 0).count();
    if (active != 1) {
      why.append(active).append(" masters are active; ");
    }
    streams.unanswered().forEach(request -> why.append(request).append("; "));
    for (SimNode node : cluster.nodes()) {
      if (!node.up()) {
        why.append(node.id()).append(" is down; ");
        continue;
      }
      invariants
          .waitingAt(node)
          .forEach(w -> why.append(w.append()).append(" waits at ").append(node.id()).append("; "));
      boolean equal =
          node.committed() == invariants.log().last()
              && node.mirror().last() == invariants.log().last();
      if (!equal) {
        why.append(describe(node));
      }
    }
    return why.toString();
  }

  private String describe(SimNode node) {
    Membership membership = node.state().membership();
    return "%s %s has %d of %d committed %d promised %d log epoch %d failure %s in %s; "
        .formatted(
            node.id(),
            NodeProbe.phase(node.node()),
            node.mirror().last(),
            invariants.log().last(),
            node.committed(),
            node.state().promisedEpoch(),
            node.state().logEpoch(),
            node.directory().log().failure(),
            membership);
  }
}
