package io.replog.sim.retention;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.core.AppendOutcome;
import io.replog.core.Refusal;
import io.replog.core.stream.Caps;
import io.replog.core.stream.StreamBody;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamRequest;
import io.replog.core.stream.StreamRow;
import io.replog.sim.harness.NetworkConditions;
import io.replog.sim.harness.Scenario;
import io.replog.sim.harness.SimCluster;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Trace;
import io.replog.sim.harness.Violation;
import io.replog.sim.seeds.Hazard;
import io.replog.sim.seeds.Profile;
import io.replog.sim.seeds.Simulation;
import io.replog.storage.kept.ServedCatalog;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/**
 * Nobody writes for days, while a stream needs records of its clock and masters come and go. The
 * log must keep what was young at the last write (T4). It must lose what was due then, and the
 * stream must age (T2).
 */
public final class IdleRun {
  private static final Duration KEY_AGE = Duration.ofHours(24);
  private static final Duration RETAINED = Duration.ofHours(12);
  private static final int MESSAGES = 24;
  private static final int PERIODS = 3;
  private static final StreamBody BODY = StreamBody.of("x".repeat(600).getBytes(UTF_8), false);

  private final SplittableRandom random;
  private final Profile profile;
  private final Scenario scenario;
  private final boolean hasKeys;
  private final Duration life;
  private final boolean isCap;
  private int names;

  private IdleRun(long seed, Profile profile, Trace trace) {
    this.random = new SplittableRandom(seed);
    this.profile = profile;
    this.hasKeys = seed % 2 == 1;
    this.life = Duration.ofDays(seed % 3 == 2 ? 180 : 7);
    this.isCap = seed % 3 == 0 && profile.has(Hazard.COMPACTION);
    int masters = 1 + random.nextInt(profile.masters());
    var shape =
        new SimCluster.Shape(
            masters, profile.secondaries(), true, 10_000, NetworkConditions.FINE, 1_000_000, null);
    this.scenario =
        new Scenario(shape.withAges(KEY_AGE, RETAINED), seed, WeeksRun.LONG_TIMEOUTS, trace);
    if (profile.has(Hazard.COMPACTION)) {
      scenario.cluster().nodes().forEach(node -> node.setCompacts(true));
    }
  }

  public static Simulation.Outcome run(long seed, Profile profile, Trace trace) {
    IdleRun run = new IdleRun(seed, profile, trace);
    return run.scenario.outcomeOf(run::live, seed, profile, trace, Map.of());
  }

  private void live() {
    scenario.cluster().start();
    settle();
    long due = fill();
    scenario.pass(KEY_AGE.plusHours(random.nextInt(12, 18)));
    long young = fill();
    createAgingStream();
    long beganMillis = recordedMillis();
    Duration period = profile.length().dividedBy(PERIODS);
    if (random.nextBoolean()) {
      scenario.pass(Duration.ofHours(2)); // after a record, and mostly before a round of retention
      restart();
    }
    for (int done = 1; done <= PERIODS; done++) {
      scenario.pass(period);
      if (firstMessage() > young) {
        throw new Violation(
            "T4", "an idle log begins at %d, after %d".formatted(firstMessage(), young));
      }
      Duration age = Duration.ofMillis(recordedMillis() - beganMillis);
      if (age.compareTo(period.minusHours(1).multipliedBy(done)) < 0) {
        throw new Violation(
            "T2", "a stream has aged by %s in %s".formatted(age, period.multipliedBy(done)));
      }
      if (done < PERIODS) {
        restart();
      }
    }
    if (firstMessage() <= due) {
      throw new Violation("T2", "entry " + due + " was due at the last write, and is still there");
    }
    // the entries of a step age keys, and small segments let the records of the clock cause steps
    if (hasKeys
        && !profile.has(Hazard.COMPACTION)
        && !(append("other", "m" + (names - 1))
            instanceof AppendOutcome.Refused(Refusal.KeyReused _))) {
      throw new Violation("T4", "records of the clock have aged a key");
    }
  }

  /** Appends messages between deleted streams, and returns the first one's sequence. */
  private long fill() {
    long first = Long.MAX_VALUE;
    for (int i = 0; i < MESSAGES; i++) {
      String name = "m" + names++;
      var done = (AppendOutcome.Appended) append(name + "x".repeat(100), hasKeys ? name : null);
      first = Math.min(first, done.firstSequence());
      write(name, new StreamRequest.Create("text/plain", BODY, false, null, null, null));
      write(name, new StreamRequest.Delete());
    }
    return first;
  }

  private void createAgingStream() {
    Long ttl = isCap ? null : life.toSeconds();
    Caps caps = isCap ? new Caps(0, 0, life.toSeconds()) : Caps.NONE;
    write(
        "aging", new StreamRequest.Create("text/plain", BODY, false, ttl, null, null, false, caps));
  }

  private AppendOutcome append(String message, String key) {
    AtomicReference<AppendOutcome> outcome = scenario.appendLater(scenario.active(), message, key);
    scenario.await("an answer", () -> outcome.get() != null);
    return outcome.get();
  }

  private void write(String name, StreamRequest.Action action) {
    var request = new StreamRequest(name, action, null, null);
    var api = scenario.active().node().streams();
    StreamOutcome outcome =
        scenario.answer(
            onResult -> api.write(request, onResult, Runnable::run, () -> {}, Runnable::run));
    if (!(outcome instanceof StreamOutcome.Created || outcome instanceof StreamOutcome.Deleted)) {
      throw new Violation("10", "an undisturbed master answers " + outcome);
    }
  }

  private void restart() {
    SimNode master = scenario.active();
    List<Consumer<SimNode>> ends = List.of(SimNode::stop, SimNode::kill, scenario::loseDisk);
    ends.get(random.nextInt(ends.size())).accept(master);
    scenario.pass(WeeksRun.HEARTBEAT.multipliedBy(random.nextInt(8)));
    master.start();
    settle();
  }

  private void settle() {
    scenario.pass(WeeksRun.TO_SETTLE);
    List<SimNode> masters = scenario.cluster().masters();
    if (!scenario.becomes(
        WeeksRun.TO_SETTLE.multipliedBy(6),
        () -> masters.stream().anyMatch(one -> one.node().cluster().readWrite()))) {
      throw new Violation("10", "no master leads");
    }
  }

  private long firstMessage() {
    var node = scenario.active().node();
    ServedCatalog catalog = node.kept().published();
    return catalog == null ? node.log().firstSequence() : catalog.messagesFrom().sequence();
  }

  /** Returns where a new master would start the stream clock. */
  private long recordedMillis() {
    var rows = scenario.active().node().streams().snapshot().rows();
    return rows.mapToLong(StreamRow::usedMillis).max().orElseThrow();
  }
}
