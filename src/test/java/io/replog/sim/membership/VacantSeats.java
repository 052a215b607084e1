package io.replog.sim.membership;

import io.replog.core.Membership;
import io.replog.core.Seat;
import io.replog.sim.harness.RecurringFault;
import io.replog.sim.harness.SimClock;
import io.replog.sim.harness.SimCluster;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Trace;
import io.replog.sim.harness.Violation;
import io.replog.sim.replication.QuorumOracle;
import io.replog.storage.SimDisk;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.ObjLongConsumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a seat vacant for seconds, and lets the master fail meanwhile. The seat's node is cut off,
 * or gets its former disk back, which still has the seat in its configuration. {@link LostDisks}
 * causes further vacancies, and restores the copies that are made during one.
 */
public final class VacantSeats extends RecurringFault {
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  private record Detached(SimNode node, SimDisk disk) {}

  private final Trace trace;
  private final ObjLongConsumer<SimNode> starter;
  private final LostDisks lostDisks;
  private @Nullable Detached detached;
  private boolean isHolding;

  /**
   * @param starter starts a node after some nanoseconds
   */
  public VacantSeats(
      SimClock clock,
      SimCluster cluster,
      Trace trace,
      RandomGenerator random,
      ObjLongConsumer<SimNode> starter,
      LostDisks lostDisks) {
    super(clock, cluster, random, 20_000_000L, 100_000_000L);
    this.trace = trace;
    this.starter = starter;
    this.lostDisks = lostDisks;
  }

  /**
   * Checks in a cluster without faults that a standby takes over while a seat is vacant, if there
   * is one.
   */
  public static void checkTakeover(SimClock clock, SimCluster cluster) {
    for (int attempt = 1; !vacateSeat(clock, cluster); attempt++) {
      if (attempt == 3) {
        throw new Violation("10", "the seat of a lost disk does not become vacant");
      }
      cluster.unreachable().clear();
    }
    SimNode led = leaders(cluster).getFirst();
    if (cluster.masters().stream().anyMatch(m -> m != led)) {
      led.powerFailure();
      if (!clock.until(PATIENCE, () -> !leaders(cluster).isEmpty())) {
        throw new Violation("10", "no master takes over while a seat is vacant");
      }
      led.start();
    }
    cluster.unreachable().clear();
  }

  /** Fails now and then, because the master can fill the seat again within one nested step. */
  private static boolean vacateSeat(SimClock clock, SimCluster cluster) {
    if (!clock.until(PATIENCE, () -> LostDisks.activeMasterOfIntactCluster(cluster) != null)) {
      throw new Violation("10", "a seat stays vacant without a fault");
    }
    SimNode victim = cluster.secondaries().getLast();
    victim.powerFailure();
    victim.loseDisk();
    victim.start();
    var _ =
        clock.until(
            PATIENCE,
            () -> leaders(cluster).stream().anyMatch(m -> nodeOfVacancy(cluster, m).isPresent()));
    cluster.unreachable().add(victim.id());
    return clock.until(PATIENCE, () -> leaders(cluster).stream().anyMatch(m -> mayGo(cluster, m)));
  }

  @Override
  public void act() {
    if (isHolding) {
      return;
    }
    for (SimNode master : leaders(cluster())) {
      Optional<SimNode> node = nodeOfVacancy(cluster(), master);
      if (node.isPresent()) {
        hold(node.get(), master);
        return;
      }
    }
    // a cluster that has scaled down to one secondary cannot do without that disk
    if (LostDisks.activeMasterOfIntactCluster(cluster()) != null
        && cluster().expectedMembers().size() > 1
        && random().nextInt(20) == 0) {
      detachDisk();
    }
  }

  @Override
  public void stop() {
    super.stop();
    cluster().unreachable().clear();
  }

  private void detachDisk() {
    SimNode node = anySecondary();
    node.powerFailure();
    detached = new Detached(node, node.disk());
    node.loseDisk();
    trace.note(node.id() + " starts without its disk");
    starter.accept(node, 1_000_000L);
  }

  private SimNode anySecondary() {
    return cluster().secondaries().get(random().nextInt(cluster().secondaries().size()));
  }

  private void hold(SimNode node, SimNode master) {
    trace.note("the seat of " + node.id() + " stays vacant");
    isHolding = true;
    cluster().unreachable().add(node.id());
    Detached former = detached;
    detached = null;
    later(
        random().nextLong(1_500_000_000L),
        () -> {
          lostDisks.copy();
          if (former != null && former.node() == node && hasNoSeat(node)) {
            trace.note(node.id() + " has its former disk again");
            node.powerFailure();
            node.replaceDisk(former.disk());
            starter.accept(node, 1_000_000L);
            cluster().unreachable().clear();
          }
          fail(master);
        });
    later(3_000_000_000L + random().nextLong(3_000_000_000L), cluster().unreachable()::clear);
    later(7_500_000_000L, () -> isHolding = false);
  }

  /** Returns whether the node's present disk may go, because no configuration relies on it. */
  private boolean hasNoSeat(SimNode node) {
    return node.up()
        && cluster().masters().stream()
            .allMatch(
                m -> m.up() && !QuorumOracle.seated(m.state().membership(), node.state().store()));
  }

  private void fail(SimNode master) {
    int kind = random().nextInt(5);
    if (kind == 0 && mayGo(cluster(), master)) {
      master.powerFailure();
      master.loseDisk();
      master.joins();
      trace.note(master.id() + " has lost its disk");
      starter.accept(master, random().nextLong(3_000_000_000L));
    } else if (kind == 1) {
      master.powerFailure();
      starter.accept(master, random().nextLong(5_000_000_000L));
    } else if (kind == 2) { // the master's last entries miss one more secondary
      cluster().partition(List.of(anySecondary()));
      later(
          700_000_000L,
          () -> {
            master.powerFailure();
            starter.accept(master, random().nextLong(5_000_000_000L));
          });
      later(5_000_000_000L, cluster().network()::mend);
    } else {
      List<SimNode> side = new ArrayList<>(List.of(master));
      cluster().secondaries().stream().filter(_ -> random().nextInt(3) == 0).forEach(side::add);
      cluster().partition(side);
      trace.note("one side: " + side.stream().map(SimNode::id).toList());
      later(2_000_000_000L + random().nextLong(3_000_000_000L), cluster().network()::mend);
    }
  }

  /** Returns whether the secondaries that know of a committed vacancy can elect a successor. */
  private static boolean mayGo(SimCluster cluster, SimNode master) {
    if (master.activeEpoch() == 0 || nodeOfVacancy(cluster, master).isEmpty()) {
      return false;
    }
    Membership membership = master.state().membership();
    List<UUID> informed =
        cluster.secondaries().stream()
            .filter(node -> node.up() && !node.harmed())
            .filter(node -> node.state().membership().equals(membership))
            .map(node -> node.state().store())
            .toList();
    return membership.proposed() == null
        && QuorumOracle.mayElect(membership.committed(), informed::contains);
  }

  private static List<SimNode> leaders(SimCluster cluster) {
    return cluster.masters().stream().filter(master -> master.activeEpoch() > 0).toList();
  }

  private static Optional<SimNode> nodeOfVacancy(SimCluster cluster, SimNode master) {
    List<Seat> seats = master.state().membership().newest().seats();
    return cluster.secondaries().stream()
        .filter(
            node ->
                seats.stream()
                    .filter(seat -> seat.store() == null)
                    .anyMatch(seat -> List.of(node.id(), node.url()).contains(seat.node())))
        .findFirst();
  }
}
