package io.replog.sim.retention;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.Records;
import io.replog.config.NodeSettings;
import io.replog.core.AppendOutcome;
import io.replog.core.Entry;
import io.replog.core.Refusal;
import io.replog.core.stream.Caps;
import io.replog.core.stream.StreamBody;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamRequest;
import io.replog.core.stream.StreamRow;
import io.replog.node.api.StreamApi;
import io.replog.node.local.NodeConfig;
import io.replog.sim.harness.NetworkConditions;
import io.replog.sim.harness.PlantedPortBug;
import io.replog.sim.harness.Scenario;
import io.replog.sim.harness.SimCluster;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Trace;
import io.replog.sim.harness.Violation;
import io.replog.sim.replication.Invariants;
import io.replog.sim.seeds.Hazard;
import io.replog.sim.seeds.Profile;
import io.replog.sim.seeds.Simulation;
import io.replog.storage.kept.ServedCatalog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Two weeks of a cluster that is mostly idle, with restarts, takeovers, sleeps and wrong clocks.
 * Nothing may end before its time (T1), everything must end within its bound (T2), and timestamps
 * must return to the wall clock (T3). docs/internals/clocks.md states the bounds.
 */
public final class WeeksRun {
  /** Long heartbeats make a day cheap. */
  static final Duration HEARTBEAT = Duration.ofMinutes(12);

  /** Enough for a takeover, or for a new epoch. */
  static final Duration TO_SETTLE = HEARTBEAT.multipliedBy(8);

  /** The master applies retention at every 40th heartbeat. */
  private static final Duration ROUND = HEARTBEAT.multipliedBy(42);

  static final PlantedPortBug LONG_TIMEOUTS =
      new PlantedPortBug() {
        @Override
        public NodeConfig configured(NodeConfig config, long incarnation) {
          Duration unhealthy = HEARTBEAT.multipliedBy(3);
          Duration election = HEARTBEAT.multipliedBy(2);
          return Records.with(
              config,
              "detection",
              new NodeSettings.Detection(HEARTBEAT, election, unhealthy, election, true),
              "replication",
              new NodeSettings.Replication(4096, Duration.ofSeconds(1), HEARTBEAT, unhealthy));
        }
      };

  /**
   * A moment of the run.
   *
   * @param nanos the simulated real time, without the sleeps of all machines
   * @param served the part of that time in which nothing disturbed a master
   * @param changes the disturbances so far, each of which may have changed the master
   */
  private record Moment(long nanos, Duration served, int changes) {}

  /** A stream with a TTL or with a cap on age, which counts from a moment. */
  private record Aging(String name, Duration limit, boolean isCap, Moment since) {}

  private final SplittableRandom random;
  private final Profile profile;
  private final Duration keyAge;
  private final Duration retained;
  private final Scenario scenario;
  private final SimCluster cluster;
  private final Trace trace;
  private final TreeMap<Long, Moment> appended = new TreeMap<>();
  private final TreeMap<String, Moment> keys = new TreeMap<>();
  private final List<Aging> streams = new ArrayList<>();
  private final Map<String, Long> counts = new TreeMap<>();
  private Duration served = Duration.ZERO;
  private int changes;
  private int names;

  private WeeksRun(long seed, Profile profile, Trace trace) {
    this.random = new SplittableRandom(seed);
    this.profile = profile;
    this.trace = trace;
    this.keyAge = hours(20, 48);
    this.retained = keyAge.plus(hours(0, 30));
    var shape =
        new SimCluster.Shape(
                1 + random.nextInt(profile.masters()),
                profile.secondaries(),
                true,
                10_000,
                NetworkConditions.FINE,
                1_000_000,
                null)
            .withAges(keyAge, retained);
    this.scenario = new Scenario(shape, seed, LONG_TIMEOUTS, trace);
    this.cluster = scenario.cluster();
    if (profile.has(Hazard.COMPACTION)) {
      cluster.nodes().forEach(node -> node.setCompacts(true));
    }
  }

  public static Simulation.Outcome run(long seed, Profile profile, Trace trace) {
    WeeksRun run = new WeeksRun(seed, profile, trace);
    return run.scenario.outcomeOf(run::live, seed, profile, trace, run.counts);
  }

  private void live() {
    cluster.start();
    settle();
    while (now().nanos() < profile.length().toNanos()) {
      if (random.nextInt(3) > 0) {
        work();
      }
      idle(hours(1, 24));
      disturb();
      settle();
      idle(hours(0, 6));
    }
    if (!profile.has(Hazard.STREAMS) && scenario.committedLog().last() != appended.size()) {
      throw new Violation("S8", "the log has an entry that no client has appended");
    }
  }

  // ---- clients

  private void work() {
    for (int i = random.nextInt(1, 4); i > 0; i--) {
      if (!append("key-" + names++)) {
        throw new Violation("4", "a new key counts as used");
      }
    }
    List.copyOf(keys.keySet()).forEach(this::retry);
    if (profile.has(Hazard.STREAMS) && streams.size() < 3 && random.nextBoolean()) {
      createStream();
    }
    if (!streams.isEmpty() && random.nextInt(3) == 0) {
      read(streams.get(random.nextInt(streams.size())));
    }
  }

  /** Returns false if the master remembers the key. */
  private boolean append(String key) {
    SimNode master = master();
    Moment sent = now();
    AtomicReference<AppendOutcome> outcome =
        scenario.appendLater(master, names++ + "x".repeat(700), key);
    await("an answer", () -> outcome.get() != null);
    if (outcome.get() instanceof AppendOutcome.Refused(Refusal.KeyReused _)) {
      return false;
    }
    if (!(outcome.get() instanceof AppendOutcome.Appended done && done.satisfied())) {
      throw new Violation("10", "an undisturbed master answers " + outcome.get());
    }
    Entry entry = master.mirror().at(done.lastSequence());
    Duration offset = Duration.ofMillis(master.wallMillis() - entry.timestamp());
    if (offset.abs().toSeconds() > 10) {
      throw new Violation("T3", "a timestamp differs from the wall clock by " + offset);
    }
    appended.put(done.lastSequence(), sent);
    keys.put(key, sent);
    return true;
  }

  /** Sends another message with a key, just after an append, from which the key's age counts. */
  private void retry(String key) {
    Moment first = keys.get(key);
    if (append(key)) {
      requireOld("the key " + key, first, keyAge);
      keys.remove(key);
      count("keys forgotten");
    } else if (isLogTimeOver(first, now(), keyAge)) {
      throw late("the key " + key, first, keyAge);
    }
  }

  private void createStream() {
    boolean isCap = profile.has(Hazard.COMPACTION) && random.nextBoolean();
    Aging stream = new Aging("s" + names++, hours(20, 72), isCap, now());
    long seconds = stream.limit().toSeconds();
    // a cap beside a long TTL, which the record of the clock must not renew
    Long ttl = isCap ? (random.nextBoolean() ? null : 100 * seconds) : Long.valueOf(seconds);
    var create =
        new StreamRequest.Create(
            "text/plain",
            isCap ? StreamBody.of("x".getBytes(UTF_8), false) : StreamBody.EMPTY,
            false,
            ttl,
            null,
            null,
            false,
            isCap ? new Caps(0, 0, seconds) : Caps.NONE);
    write(stream.name(), create, StreamOutcome.Created.class);
    streams.add(stream);
    if (isCap) {
      scenario.kept().acceptLossOf(stream.name()); // that check knows no floors
    }
  }

  private void read(Aging stream) {
    if (!stream.isCap() && row(stream.name()) != null) {
      Moment read = now();
      master().node().streams().renew(stream.name());
      scenario.pass(Duration.ofSeconds(5));
      if (row(stream.name()) != null) { // or else its deletion was on its way
        streams.set(streams.indexOf(stream), new Aging(stream.name(), stream.limit(), false, read));
      }
    }
  }

  private void write(String name, StreamRequest.Action action, Class<?> expected) {
    var request = new StreamRequest(name, action, null, null);
    StreamApi api = master().node().streams();
    StreamOutcome outcome =
        answer(onResult -> api.write(request, onResult, Runnable::run, () -> {}, Runnable::run));
    if (!expected.isInstance(outcome)) {
      throw new Violation("10", "an undisturbed master answers " + outcome);
    }
  }

  private StreamRow row(String name) {
    SimNode master = master();
    StreamApi.Lookup found =
        answer(onResult -> master.node().streams().lookUp(name, master.committed(), onResult));
    return found.row();
  }

  // ---- disturbances

  private void disturb() {
    changes++;
    SimNode master = master();
    switch (random.nextInt(9)) {
      case 0 -> restart(master, SimNode::stop);
      case 1 -> restart(master, SimNode::kill);
      case 2 -> restart(master, scenario::loseDisk);
      case 3 -> {
        cluster.nodes().forEach(SimNode::powerFailure);
        scenario.pass(hours(0, 12));
        cluster.nodes().forEach(SimNode::start);
      }
      case 4 -> {
        trace.note(master.id() + " is cut off, and believes that it leads");
        scenario.partition(master);
        goOnWithout(master);
        scenario.heal();
      }
      case 5 -> {
        trace.note(master.id() + " is paused");
        master.pause();
        goOnWithout(master);
        master.resume();
      }
      case 6 -> {
        long sleep = hours(1, 14).toMillis(); // the monotonic clocks stand still
        cluster.nodes().forEach(node -> node.jumpClock(sleep));
      }
      case 7 -> {
        long farthest = Duration.ofDays(random.nextBoolean() ? 1 : 365).toMillis();
        master.jumpClock(random.nextLong(-farthest, farthest));
      }
      default -> {
        SimNode secondary = cluster.secondaries().get(random.nextInt(profile.secondaries()));
        restart(secondary, scenario::loseDisk);
      }
    }
  }

  private void restart(SimNode node, Consumer<SimNode> end) {
    end.accept(node);
    scenario.pass(HEARTBEAT.multipliedBy(random.nextInt(8)));
    node.start();
  }

  /** A successor appends meanwhile, so the former master's time must not count a second time. */
  private void goOnWithout(SimNode former) {
    if (cluster.masters().size() == 1) {
      scenario.pass(hours(1, 12));
      return;
    }
    await("a takeover", () -> master() != former);
    settle();
    work();
    idle(hours(1, 12));
    work();
    changes++;
  }

  private void settle() {
    scenario.pass(TO_SETTLE);
    await("a master", () -> leading().filter(m -> m.node().cluster().readWrite()).isPresent());
  }

  // ---- checks

  private void idle(Duration time) {
    Duration step = Duration.ofHours(1);
    for (long left = time.dividedBy(step); left > 0; left--) {
      scenario.pass(step);
      served = served.plus(step);
      List.copyOf(streams).forEach(this::check);
    }
    // a first round may have to move anchors
    Duration toTrim = ROUND.multipliedBy(profile.has(Hazard.STREAMS) ? 2 : 1);
    if (time.compareTo(toTrim.plus(step)) >= 0 && !appended.isEmpty()) {
      checkRetention();
    }
  }

  private void check(Aging stream) {
    StreamRow row = row(stream.name());
    if (row == null || (stream.isCap() && !row.floor().isNone())) {
      requireOld(stream.name(), stream.since(), stream.limit());
      streams.remove(stream);
      count(stream.isCap() ? "caps ended" : "TTLs ended");
      if (stream.isCap()) {
        write(stream.name(), new StreamRequest.Delete(), StreamOutcome.Deleted.class);
      }
    } else if (isOver(stream.since(), now(), stream.limit(), stream.limit().dividedBy(100))) {
      throw late(stream.name(), stream.since(), stream.limit());
    }
  }

  /** {@link Invariants} checks that no entry goes early. */
  private void checkRetention() {
    Moment newest = appended.lastEntry().getValue();
    for (Map.Entry<Long, Moment> entry : appended.reversed().entrySet()) {
      if (isLogTimeOver(entry.getValue(), newest, retained)) {
        if (hasWholeFileUpTo(entry.getKey())) {
          throw late("entry " + entry.getKey(), entry.getValue(), retained);
        }
        count("checks of retention");
        return;
      }
    }
  }

  /** Retention gives up only whole segments and kept files. */
  private boolean hasWholeFileUpTo(long sequence) {
    SimNode master = master();
    ServedCatalog catalog = master.node().kept().published();
    long from = catalog == null ? 0 : catalog.messagesFrom().sequence();
    return master.node().log().view().sealedSegmentsBefore(sequence + 1).stream()
            .anyMatch(segment -> segment.last() >= from)
        || (catalog != null
            && catalog.localFiles().stream()
                .anyMatch(file -> file.last() >= from && file.last() <= sequence));
  }

  private void requireOld(String what, Moment since, Duration limit) {
    Duration age = Duration.ofNanos(now().nanos() - since.nanos());
    if (age.compareTo(limit) < 0) {
      throw new Violation("T1", "%s has ended after %s of %s".formatted(what, age, limit));
    }
  }

  private boolean isLogTimeOver(Moment since, Moment until, Duration limit) {
    return isOver(since, until, limit, keyAge.dividedBy(30));
  }

  /** Allows for the margin of a tenth, and for the heartbeats at which the master looks. */
  private static boolean isOver(Moment since, Moment until, Duration limit, Duration perChange) {
    Duration lost =
        perChange.plus(HEARTBEAT.multipliedBy(2)).multipliedBy(1L + until.changes - since.changes);
    Duration bound = limit.plus(limit.dividedBy(10)).plus(lost);
    return until.served().minus(since.served()).compareTo(bound) > 0;
  }

  private Violation late(String what, Moment since, Duration limit) {
    return new Violation(
        "T2",
        "%s has a limit of %s, and is still there after %s with %d disturbances"
            .formatted(what, limit, served.minus(since.served()), changes - since.changes()));
  }

  private void count(String what) {
    counts.merge(what, 1L, Long::sum);
  }

  private Moment now() {
    return new Moment(scenario.clock().nowNanos(), served, changes);
  }

  private Duration hours(int least, int most) {
    return Duration.ofMinutes(random.nextLong(60L * least, 60L * most));
  }

  private SimNode master() {
    await("a master", () -> leading().isPresent());
    return leading().orElseThrow();
  }

  private Optional<SimNode> leading() {
    return cluster.masters().stream()
        .filter(node -> node.activeEpoch() > 0)
        .max(Comparator.comparingLong(SimNode::activeEpoch));
  }

  private <T> T answer(Consumer<Consumer<T>> request) {
    AtomicReference<T> answer = new AtomicReference<>();
    request.accept(answer::set);
    await("an answer", () -> answer.get() != null);
    return answer.get();
  }

  private void await(String what, BooleanSupplier condition) {
    if (!scenario.becomes(TO_SETTLE.multipliedBy(6), condition)) {
      throw new Violation("10", "waits in vain for " + what);
    }
  }
}
