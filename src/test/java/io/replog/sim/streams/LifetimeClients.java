package io.replog.sim.streams;

import io.replog.core.AppendOutcome;
import io.replog.core.Entry;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamRequest;
import io.replog.core.stream.StreamRequests;
import io.replog.core.stream.StreamRow;
import io.replog.node.api.Node.Cancellable;
import io.replog.node.read.IsolationWatch;
import io.replog.sim.harness.SimClock;
import io.replog.sim.harness.SimCluster;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Violation;
import io.replog.sim.replication.CommittedLog;
import io.replog.sim.streams.LifetimeInvariants.Lifetime;
import io.replog.sim.streams.LifetimeInvariants.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Creates and forks streams, changes their lifetimes, and keeps live reads of them open on any
 * node. It tells the {@link LifetimeInvariants} what it does.
 */
public final class LifetimeClients {
  /** A live read notes this often that it is open. */
  private static final Duration PULSE = Duration.ofMillis(200);

  /** The longest one lies beyond the horizon of the master's timers. */
  private static final List<Long> TTLS = List.of(1L, 2L, 8L, 8L, 12L, 35L);

  private static final int MAX_STREAMS = 12;
  private static final Duration MAX_LAG = Duration.ofSeconds(2);
  private static final Duration CALM = Duration.ofSeconds(8);
  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final int MAX_ROUNDS = 5;

  private final SimClock clock;
  private final SimCluster cluster;
  private final LifetimeInvariants invariants;
  private final List<Entry> committed;
  private final RandomGenerator random;
  private final Map<SimNode, IsolationWatch> isolation = new HashMap<>();
  private int created;
  private int checked;

  /**
   * @param counts gets how often the run has met each kind of event
   */
  public LifetimeClients(
      SimClock clock,
      SimCluster cluster,
      CommittedLog log,
      RandomGenerator random,
      Map<String, Long> counts) {
    this.clock = clock;
    this.cluster = cluster;
    this.invariants = new LifetimeInvariants(counts);
    this.committed = log.forgetting().committed;
    this.random = random;
  }

  /** Plans all requests and reads, spread over the given time. */
  public void start(Duration length) {
    long operations = length.toSeconds() * (3 + random.nextInt(4));
    for (int i = 0; i < operations; i++) {
      clock.in(random.nextLong(length.toNanos()), "lifetimes", "client", null, this::act);
    }
  }

  public void started(SimNode node) {
    Duration unhealthy = node.config().detection().unhealthy();
    isolation.put(
        node, new IsolationWatch(node.node(), node.loop(), node.reads().index(), unhealthy));
  }

  /** Call when the committed log has all that the node has committed in this turn. */
  public void afterTurn(SimNode node) {
    if (node.activeEpoch() > 0) {
      invariants.afterTurnOfLeader(node, clock.nowNanos());
    }
    while (checked < committed.size()) {
      invariants.onCommitted(committed.get(checked++), clock.nowNanos());
    }
  }

  /**
   * Goes on for a while, because few live reads last among faults. Then checks that every lifetime
   * ends. Call when the faults have ended.
   */
  public void finish() {
    start(CALM);
    clock.run(CALM.plus(MAX_LAG));
    long horizon = 2 * 1000 * TTLS.getLast(); // a wall clock may have jumped back by far more
    BooleanSupplier haveEnded =
        () ->
            leaders().stream()
                .anyMatch(master -> !invariants.hasExpiryBefore(master.wallMillis() + horizon));
    // slow turns can still depose a master, and each takeover may add a minute to a TTL
    long epoch = committed.getLast().epoch();
    for (int round = 1; !clock.until(PATIENCE, haveEnded); round++) {
      if (epoch == committed.getLast().epoch() || round == MAX_ROUNDS) {
        throw new Violation("S18", "one of " + invariants.names() + " outlives its lifetime");
      }
      epoch = committed.getLast().epoch();
    }
    invariants.checkAcknowledged();
  }

  /** Creates a stream, changes one, or begins a live read that a change may follow. */
  private void act() {
    List<String> names = invariants.names();
    int dice = random.nextInt(8);
    if (names.isEmpty() || (dice < 4 && names.size() < MAX_STREAMS)) {
      String source = dice == 0 && !names.isEmpty() ? any(names) : null;
      anyLeader().ifPresent(master -> create(master, source));
      return;
    }
    String name = any(names);
    if (dice > 5) {
      read(any(cluster.nodes()), name);
    }
    if (dice == 5 || dice == 6) {
      clock.in(random.nextLong(MAX_LAG.toNanos()), "lifetimes", "client", null, () -> change(name));
    }
  }

  /** Sometimes sends several requests, so that a change meets an uncommitted one. */
  private void change(String name) {
    do {
      anyLeader()
          .ifPresent(
              master -> {
                Lifetime next = lifetime(master);
                send(master, name, next, StreamRequests.lifetime(next.ttl(), next.expires()));
              });
    } while (random.nextInt(4) == 0);
  }

  private void create(SimNode master, @Nullable String source) {
    String name = LifetimeInvariants.PREFIX + created++;
    if (source != null) {
      send(master, name, null, StreamRequests.fork(source, null, 0));
      return;
    }
    Lifetime first = lifetime(master);
    var body = StreamRequests.body(name);
    send(
        master,
        name,
        first,
        new StreamRequest.Create(
            StreamRequests.TEXT, body, false, first.ttl(), first.expires(), null));
  }

  private Lifetime lifetime(SimNode master) {
    return switch (random.nextInt(6)) {
      case 0 -> new Lifetime(null, master.wallMillis() + random.nextLong(-1000, 35_000));
      case 1, 2 -> Lifetime.ENDLESS;
      default -> new Lifetime(any(TTLS), null);
    };
  }

  private void send(
      SimNode master, String name, @Nullable Lifetime lifetime, StreamRequest.Action action) {
    Request request = new Request(name, lifetime, clock.nowNanos());
    clock.trace().note(master.id() + " is asked for " + request);
    invariants.onSent(request);
    master
        .node()
        .streams()
        .write(
            new StreamRequest(name, action, null, null),
            outcome -> {
              if (outcome instanceof StreamOutcome.LifetimeSet) {
                invariants.onAcknowledged(request);
              } else if (outcome instanceof StreamOutcome.Failed(AppendOutcome.Refused _)
                  || outcome instanceof StreamOutcome.Invalid) {
                invariants.onRefused(request);
              }
            },
            Runnable::run,
            () -> {},
            task -> asReader(master, task));
  }

  private void asReader(SimNode node, Runnable task) {
    long incarnation = node.incarnation();
    Runnable unlessEnded =
        () -> {
          if (node.up() && node.incarnation() == incarnation) {
            node.read(task);
          }
        };
    clock.in(random.nextLong(1_000_000), "lifetimes", "reader", null, unlessEnded);
  }

  private void read(SimNode node, String name) {
    if (!node.up()) {
      return;
    }
    long nanos = random.nextLong(Duration.ofSeconds(30).toNanos());
    node.reads()
        .index()
        .read(
            List.of(name),
            view -> {
              StreamRow row = view.row(name);
              if (view.doubt() == null && row != null && !row.gone()) {
                new LiveRead(node, row, clock.nowNanos() + nanos).pulse();
              }
            });
  }

  private List<SimNode> leaders() {
    return cluster.masters().stream().filter(node -> node.activeEpoch() > 0).toList();
  }

  /** Chooses a master that considers itself active, which may be a deposed one. */
  private Optional<SimNode> anyLeader() {
    List<SimNode> masters = leaders();
    return masters.isEmpty() ? Optional.empty() : Optional.of(any(masters));
  }

  private <T> T any(List<T> list) {
    return list.get(random.nextInt(list.size()));
  }

  /**
   * Holds a stream as the HTTP API does, on the node's thread. Its client also gives up on a node
   * that has stood still.
   */
  private final class LiveRead {
    private final SimNode node;
    private final String name;
    private final long endNanos;
    private final LifetimeInvariants.Read record;
    private final List<Cancellable> holds = new ArrayList<>();

    LiveRead(SimNode node, StreamRow row, long endNanos) {
      this.node = node;
      this.name = row.name();
      this.endNanos = endNanos;
      this.record = invariants.onReadBegun(name, node, clock.nowNanos());
      clock.trace().note(node.id() + " begins a live read of " + name);
      holds.add(node.reads().renewals().keepAlive(row, this::end));
      holds.add(isolation.get(node).watch(Duration.ZERO, this::end));
    }

    void pulse() {
      long now = clock.nowNanos();
      if (holds.isEmpty() || now > endNanos || now - record.openNanos() > 2 * PULSE.toNanos()) {
        end();
      } else {
        record.onStillOpen(now);
        node.loop().schedule(PULSE, this::pulse);
      }
    }

    private void end() {
      if (!holds.isEmpty()) {
        clock.trace().note(node.id() + " ends a live read of " + name);
        holds.forEach(Cancellable::close);
        holds.clear();
      }
    }
  }
}
