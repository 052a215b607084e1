package io.replog.sim.streams;

import io.replog.core.AppendOutcome;
import io.replog.core.stream.Producer;
import io.replog.core.stream.SplitBodies;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamRequest;
import io.replog.core.stream.StreamRow;
import io.replog.node.api.StreamApi.Lookup;
import io.replog.node.read.Doubt;
import io.replog.node.read.View;
import io.replog.sim.harness.SimClock;
import io.replog.sim.harness.SimCluster;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Trace;
import io.replog.sim.harness.Violation;
import io.replog.sim.replication.Invariants;
import io.replog.sim.seeds.Hazard;
import io.replog.sim.streams.StreamWrite.Numbered;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Clients of named streams. They write in bursts without waiting for answers, repeat requests that
 * fail, and read at any node in the steps of the HTTP API, with and without confirmation.
 */
public final class StreamClients {
  private static final int ATTEMPTS = 4;
  private static final long RENEWAL_NANOS = 50_000_000;

  /** A request that a process has to answer. */
  private record Owed(SimNode node, long incarnation, Object request) {}

  private final SimClock clock;
  private final SimCluster cluster;
  private final Invariants invariants;
  private final StreamHistory history;
  private final StreamInvariants checks;
  private final Trace trace;
  private final RandomGenerator random;
  private final RandomStreamWrites writes;
  private final Set<Owed> owed = new LinkedHashSet<>();
  private final Map<String, Long> counts = new TreeMap<>();
  private final Set<String> processed = new HashSet<>();
  private long confirmations;
  private boolean stopped;
  private boolean shares;

  public StreamClients(
      SimClock clock,
      SimCluster cluster,
      Invariants invariants,
      Trace trace,
      RandomGenerator random) {
    this.clock = clock;
    this.cluster = cluster;
    this.invariants = invariants;
    this.history = invariants.log().streams();
    this.checks = new StreamInvariants(history);
    this.trace = trace;
    this.random = random;
    this.writes = new RandomStreamWrites(random);
  }

  /** Begins between 100 and 400 operations, spread over the given time. */
  public void start(Duration length) {
    next(2 * length.toNanos() / (100L << random.nextInt(3)));
  }

  /** Lets half of the bursts share one request. */
  public void shareRequests() {
    shares = true;
  }

  /** Adds a {@link KeyFlood}, which makes the run several times as long. */
  public void flood(Duration length) {
    new KeyFlood(clock, cluster.masters(), history, random, this).start(length);
  }

  boolean hasStopped() {
    return stopped;
  }

  public void stop() {
    stopped = true;
  }

  /** Returns how often each kind of answer and event occurred. */
  public Map<String, Long> counts() {
    counts.put("expiry", history.expiries());
    return counts;
  }

  /** Describes the requests that running nodes have not answered yet. */
  public List<String> unanswered() {
    owed.removeIf(one -> !isRunning(one.node(), one.incarnation()));
    return owed.stream().map(one -> one.request() + " waits at " + one.node().id()).toList();
  }

  /** Replays every log, and begins to read every stream on every node. Call when all are equal. */
  public void audit() {
    for (SimNode node : cluster.nodes()) {
      node.read(() -> checks.checkReplay(node));
      if (node.disk().paths().contains("streams")) {
        count("table file");
      }
      for (String name : RandomStreamWrites.NAMES) {
        if (node.up()) {
          Owed read = new Owed(node, node.incarnation(), "the read of " + name);
          owed.add(read);
          Consumer<Lookup> readAll =
              lookup -> {
                owed.remove(read);
                readPages(node, lookup, StreamModel.BEGINNING, 1000);
              };
          long newest = history.lastChange();
          lookUp(node, name, node.committed(), newest, readAll);
        }
      }
    }
  }

  /** Reads every stream on a node, and fails unless the node serves it. Call when all are equal. */
  public void requirePages(SimNode node) {
    for (String name : RandomStreamWrites.NAMES) {
      List<Lookup> found = new ArrayList<>();
      if (node.up()) {
        node.node().streams().lookUp(name, node.committed(), found::add);
      }
      if (clock.until(Duration.ofSeconds(10), () -> !found.isEmpty())) {
        node.read(() -> checks.requirePage(node, found.getFirst()));
      }
    }
  }

  /** Writes at a new master at once, while a deposed one may still consider itself active. */
  public void tookOver(SimNode master) {
    for (int i = 0; i < 3 && !stopped; i++) {
      List<StreamWrite> burst = writes.burst(history.now());
      later(20_000_000, () -> burst.forEach(write -> send(write, master, ATTEMPTS)));
    }
  }

  private void next(long pauseNanos) {
    later(
        pauseNanos,
        () -> {
          if (!stopped) {
            if (random.nextInt(3) == 0) {
              read(writes.name());
            } else if (shares && random.nextBoolean() && isWorthTrying()) {
              sendShared(writes.shared(history.now()), chooseMaster());
            } else if (isWorthTrying()) {
              SimNode master = chooseMaster();
              boolean together = random.nextBoolean();
              for (StreamWrite write : writes.burst(history.now())) {
                later(together ? 1 : 3_000_000, () -> send(write, master, 1));
              }
            }
            next(pauseNanos);
          }
        });
  }

  // ---- writes

  private void send(StreamWrite write, SimNode node, int attempts) {
    send(write, node, attempts, _ -> {});
  }

  /** Sends a request that nobody repeats after a failure. */
  void sendOnce(StreamWrite write, SimNode node, Consumer<StreamOutcome> then) {
    send(write, node, ATTEMPTS, then);
  }

  private void send(StreamWrite write, SimNode node, int attempts, Consumer<StreamOutcome> then) {
    if (!node.up()) {
      retry(write, attempts);
      return;
    }
    trace.note(node.id() + " is asked for " + write);
    StreamHistory.Attempt attempt = history.sent(write, clock.nowNanos());
    Owed request = new Owed(node, node.incarnation(), attempt);
    owed.add(request);
    Duration timeout = random.nextInt(4) == 0 ? Duration.ofMillis(1 + random.nextInt(999)) : null;
    Consumer<StreamOutcome> onResult =
        outcome -> {
          if (!owed.remove(request)) {
            throw new Violation("S3", write + " got two answers from " + node.id());
          }
          invariants.beforeAnswer(node);
          trace.note(node.id() + " answers " + write + ": " + outcome);
          var _ = onOutcome(write, attempt, outcome, attempts, 0);
          then.accept(outcome);
          if (outcome instanceof StreamOutcome.Deleted
              || outcome instanceof StreamOutcome.Created) {
            askDeposedMasters(write.name(), node);
          }
          node.pauseAfterSending(4);
        };
    node.node()
        .streams()
        .write(
            node.state().usesKeptFiles()
                ? SplitBodies.split(write.request(timeout))
                : write.request(timeout),
            onResult,
            Runnable::run,
            () -> {},
            t -> asReader(node, t));
  }

  /**
   * Each write must get the answer that it could get alone, after the earlier ones to its stream.
   */
  private void sendShared(List<StreamWrite> shared, SimNode node) {
    if (!node.up()) {
      return;
    }
    trace.note(node.id() + " is asked for all of " + shared);
    var attempts = shared.stream().map(write -> history.sent(write, clock.nowNanos())).toList();
    Owed request = new Owed(node, node.incarnation(), attempts);
    owed.add(request);
    Consumer<List<StreamOutcome>> onResult =
        outcomes -> {
          if (!owed.remove(request)) {
            throw new Violation("S3", shared + " got two answers from " + node.id());
          }
          invariants.beforeAnswer(node);
          trace.note(node.id() + " answers " + shared + ": " + outcomes);
          count(Hazard.SHARED_WRITES.name());
          Map<String, Integer> versions = new HashMap<>();
          for (int i = 0; i < shared.size(); i++) {
            StreamWrite write = shared.get(i);
            int notBefore = versions.getOrDefault(write.name(), 0);
            versions.put(
                write.name(), onOutcome(write, attempts.get(i), outcomes.get(i), 1, notBefore));
          }
        };
    List<StreamRequest> requests = shared.stream().map(write -> write.request(null)).toList();
    node.node()
        .streams()
        .writeAll(requests, onResult, Runnable::run, () -> {}, task -> asReader(node, task));
  }

  /** Takes and returns a version as {@link StreamHistory#answered} does. */
  private int onOutcome(
      StreamWrite write,
      StreamHistory.Attempt attempt,
      StreamOutcome outcome,
      int attempts,
      int notBefore) {
    if (outcome instanceof StreamOutcome.Failed(AppendOutcome cause)) {
      count(cause.getClass().getSimpleName());
      if (cause instanceof AppendOutcome.Refused
          || (cause instanceof AppendOutcome.Injected injected && !injected.appended())) {
        history.wroteNothingElse(attempt);
      }
      retry(write, attempts);
      return notBefore;
    }
    String answer = describe(outcome);
    clock.note(answer.hashCode());
    int version = history.answered(attempt, answer, notBefore);
    boolean forks = write instanceof StreamWrite.Create create && create.fork() != null;
    count(forks && answer.contains(" new ") ? "fork" : answer.replaceFirst(" [0-9].*", ""));
    if (random.nextInt(write.name().equals(KeyFlood.STREAM) ? 200 : 5) == 0) {
      read(write.name());
    }
    if (random.nextInt(10) == 0) {
      retry(write, attempts); // as if the answer was lost
    }
    return version;
  }

  /** Sends a request that never writes, and whose answer tells whether the stream exists. */
  private void askDeposedMasters(String name, SimNode answering) {
    var probe =
        new StreamWrite.Append(name, false, null, true, new Numbered("gap", 0, 1), null, null);
    for (SimNode master : cluster.masters()) {
      if (master != answering && master.activeEpoch() > 0) {
        send(probe, master, ATTEMPTS);
      }
    }
  }

  /** Returns an outcome in the words of the model. */
  public static String describe(StreamOutcome outcome) {
    return switch (outcome) {
      case StreamOutcome.Created c ->
          "Created %s %s %s".formatted(c.isNew() ? "new" : "old", c.next(), c.closed());
      case StreamOutcome.Appended a ->
          "Appended %s %s %s %s"
              .formatted(
                  a.isDuplicate() ? "old" : "new", a.next(), a.closed(), numbered(a.producer()));
      case StreamOutcome.Closed closed -> "Closed " + closed.next();
      case StreamOutcome.WrongOffset wrong -> "WrongOffset " + wrong.actual();
      case StreamOutcome.StaleEpoch stale -> "StaleEpoch " + stale.current();
      case StreamOutcome.ProducerGap gap -> "ProducerGap " + gap.expected();
      default -> outcome.getClass().getSimpleName();
    };
  }

  private static @Nullable Numbered numbered(@Nullable Producer producer) {
    return producer == null ? null : new Numbered(producer.id(), producer.epoch(), producer.seq());
  }

  private void retry(StreamWrite write, int attempts) {
    if (attempts < ATTEMPTS && !stopped && isWorthTrying()) {
      later(600_000_000, () -> send(write, chooseMaster(), attempts + 1));
    }
  }

  /** Without an active master every request is refused, so clients then send few. */
  private boolean isWorthTrying() {
    return cluster.masters().stream().anyMatch(m -> m.activeEpoch() > 0) || random.nextInt(8) == 0;
  }

  /** Usually chooses a master that considers itself active, which may be a deposed one. */
  private SimNode chooseMaster() {
    List<SimNode> active = cluster.masters().stream().filter(m -> m.activeEpoch() > 0).toList();
    return any(active.isEmpty() || random.nextInt(10) == 0 ? cluster.masters() : active);
  }

  // ---- reads

  private void read(String name) {
    SimNode node = any(cluster.nodes());
    String offset = writes.offset(history.now().live(name));
    Consumer<Lookup> readOn =
        random.nextInt(3) == 0
            ? lookup -> work(node, lookup)
            : lookup -> readPages(node, lookup, offset, 1 + random.nextInt(4));
    SimNode master = chooseMaster();
    if (random.nextBoolean()) {
      lookUp(node, name, 0, null, readOn);
    } else {
      if (master.up()) {
        renew(master, name);
      }
      confirm(node, name, 1 + random.nextInt(3), readOn);
    }
  }

  /**
   * Reads through the node's read index.
   *
   * @param reads this many follow each other so closely that a round may still be on its way
   */
  private void confirm(SimNode node, String name, int reads, Consumer<Lookup> then) {
    if (!node.up() || reads == 0) {
      return;
    }
    long newest = history.lastChange();
    Owed read = new Owed(node, node.incarnation(), "the confirmation " + confirmations++);
    owed.add(read);
    Consumer<View> onResult =
        view -> {
          if (!owed.remove(read) || view.doubt() instanceof Doubt.Diverged) {
            throw new Violation("S3", node.id() + " answers a read twice or with " + view.doubt());
          }
          StreamRow row = view.fullRow(name);
          if (!Objects.equals(view.row(name), row == null ? null : row.forReads())) {
            throw new Violation("S3", node.id() + " shows an outdated " + view.row(name));
          }
          boolean isConfirmed = view.doubt() == null;
          count(isConfirmed ? "confirmed on " + node.node().role() : "doubt");
          check(
              node,
              name,
              new Lookup(row, view.appliedSequence()),
              isConfirmed ? newest : null,
              then);
        };
    node.reads().index().read(List.of(name), onResult);
    later(1_000_000L << random.nextInt(8), () -> confirm(node, name, reads - 1, _ -> {}));
  }

  private void lookUp(
      SimNode node, String name, long atLeast, @Nullable Long newest, Consumer<Lookup> then) {
    if (node.up()) {
      node.node().streams().lookUp(name, atLeast, found -> check(node, name, found, newest, then));
    }
  }

  private void check(
      SimNode node, String name, Lookup lookup, @Nullable Long newest, Consumer<Lookup> then) {
    invariants.beforeAnswer(node);
    checks.checkLookup(node, name, lookup, newest);
    count(newest == null ? "lookup" : "confirmed lookup");
    asReader(node, () -> then.accept(lookup));
  }

  /**
   * Processes one page after the stored position, like a worker that is often killed before it
   * stores the next one. Checks first that workers have processed everything before that position.
   */
  private void work(SimNode node, Lookup lookup) {
    if (lookup.row() == null || lookup.row().gone()) {
      return;
    }
    String name = lookup.row().name();
    StreamModel.Plain stream = history.at(lookup.appliedSequence()).live(name);
    String stored = StreamInvariants.positionOf(lookup.row());
    String from = stored == null ? StreamModel.BEGINNING : stored;
    List<String> appends = stream.offsets().subList(1, stream.offsets().size());
    if (!processed.containsAll(appends.subList(0, Math.max(0, stream.indexOf(from))))) {
      throw new Violation("S1", "the worker has missed an append before " + from + " in " + name);
    }
    String next = checks.checkPage(node, lookup, from, 2);
    if (next != null) {
      processed.addAll(appends.subList(stream.indexOf(from), stream.indexOf(next)));
      if (!stopped && random.nextInt(3) > 0) {
        var store = new StreamWrite.Store(name, next, from);
        // the first position may need a read of the log, and the second one never does
        var back = new StreamWrite.Store(name, StreamModel.BEGINNING, next);
        later(
            3_000_000,
            shares && random.nextInt(3) == 0
                ? () -> sendShared(List.of(store, back), chooseMaster())
                : () -> send(store, chooseMaster(), 1));
      }
    }
  }

  private void readPages(SimNode node, Lookup lookup, String from, int maxAppends) {
    String offset = from;
    while (offset != null && lookup.row() != null && !lookup.row().gone()) {
      String next = checks.checkPage(node, lookup, offset, maxAppends);
      boolean trimmed = node.directory().log().firstSequence() > 1;
      count(next == null ? "refused page" : trimmed ? "page of a trimmed log" : "page");
      offset = lookup.row().end().toString().equals(next) ? null : next;
    }
  }

  /**
   * Tells the master of a read. An expiry that the master had decided before is in its log a moment
   * later, so the read counts for later entries only.
   */
  private void renew(SimNode master, String name) {
    long epoch = master.activeEpoch();
    long began = clock.nowNanos();
    Runnable record =
        () -> {
          if (epoch > 0 && master.activeEpoch() == epoch && !master.busy()) {
            history.renewed(name, began, epoch, master.directory().log().lastSequence());
          }
        };
    master.node().streams().renew(name);
    master.node().streams().lookUp(name, 0, _ -> later(RENEWAL_NANOS, record));
  }

  /** Runs a task on a reader's thread of this process. */
  private void asReader(SimNode node, Runnable task) {
    long incarnation = node.incarnation();
    later(
        random.nextInt(10) == 0 ? 500_000_000 : 1_000_000,
        () -> {
          if (isRunning(node, incarnation)) {
            node.read(task);
          }
        });
  }

  private static boolean isRunning(SimNode node, long incarnation) {
    return node.up() && node.incarnation() == incarnation;
  }

  private void later(long atMostNanos, Runnable task) {
    clock.in(random.nextLong(atMostNanos), "streams", "client", null, task);
  }

  void count(String what) {
    counts.merge(what, 1L, Long::sum);
  }

  private SimNode any(List<SimNode> nodes) {
    return nodes.get(random.nextInt(nodes.size()));
  }
}
