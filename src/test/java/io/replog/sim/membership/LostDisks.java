package io.replog.sim.membership;

import io.replog.core.Configuration;
import io.replog.core.Membership;
import io.replog.core.NodeState;
import io.replog.core.Seat;
import io.replog.node.api.Faults;
import io.replog.sim.harness.RecurringFault;
import io.replog.sim.harness.SimClock;
import io.replog.sim.harness.SimCluster;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Trace;
import io.replog.sim.harness.Violation;
import io.replog.sim.replication.QuorumOracle;
import io.replog.sim.storage.OldDamage;
import io.replog.storage.SimDisk;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.KeptDirectory;
import io.replog.storage.kept.KeptFile;
import io.replog.storage.kept.KeptFileException;
import io.replog.storage.kept.ServedCatalog;
import io.replog.storage.log.SegmentedLog;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.ObjLongConsumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Removes as many disks at once as the cluster must survive, flips bits on disks, and restores a
 * secondary's disk from an old copy when a master remembers a newer state. Acts only while every
 * seat is filled and has all committed entries, so every node may lose its disk in turn.
 */
public final class LostDisks extends RecurringFault {
  private static final long SEEN_FOR_NANOS = 300_000_000L;
  private static final long QUIET_NANOS = 4_000_000_000L;

  /** An old copy of a disk. */
  private record Copy(SimDisk disk, NodeState state, long durable) {}

  /** The state of a secondary's disk that the active master has seen in the present epoch. */
  private record Seen(long atNanos, long epoch, UUID store, long incarnation, long durable) {
    boolean isOf(Seen other) {
      return epoch == other.epoch && store.equals(other.store) && incarnation == other.incarnation;
    }
  }

  private final Trace trace;
  private final ObjLongConsumer<SimNode> starter;
  private final Map<String, Copy> copies = new HashMap<>();
  private final Map<String, Seen> seen = new HashMap<>();
  private final Set<SimNode> flipped = new LinkedHashSet<>();

  /**
   * @param starter starts a node after some nanoseconds
   */
  public LostDisks(
      SimClock clock,
      SimCluster cluster,
      Trace trace,
      RandomGenerator random,
      ObjLongConsumer<SimNode> starter) {
    super(clock, cluster, random, 200_000_000L, 1_500_000_000L);
    this.trace = trace;
    this.starter = starter;
  }

  @Override
  public void act() {
    SimNode active = activeMasterOfIntactCluster(cluster());
    if (active == null) {
      seen.clear();
      return;
    }
    look(active);
    switch (random().nextInt(6)) {
      case 0, 1 -> lose(active);
      case 2 -> flip(active);
      case 3 -> copy();
      default -> restoreOldCopy(active);
    }
  }

  @Override
  public void stop() {
    super.stop();
    flipped.stream().filter(SimNode::harmed).forEach(SimNode::kill);
  }

  /**
   * Returns the active master if every seat is filled by its node's store and has all committed
   * entries, no disk is damaged, no member is joining or leaving, and no other master is down or
   * empty; otherwise null. An empty master could begin a second log with an empty secondary, which
   * is one lost disk too many, and a master that is down does not know of a later epoch.
   */
  public static @Nullable SimNode activeMasterOfIntactCluster(SimCluster cluster) {
    List<SimNode> leading = cluster.masters().stream().filter(m -> m.activeEpoch() > 0).toList();
    if (leading.size() != 1
        || cluster.nodes().stream().anyMatch(SimNode::harmed)
        || (leading.getFirst().hasRepairs() && !OldDamage.isRepaired(cluster))
        || cluster.nodes().stream().anyMatch(LostDisks::lacksKeptFiles)
        || !cluster.masters().stream().allMatch(LostDisks::belongsToCluster)) {
      return null;
    }
    SimNode active = leading.getFirst();
    Membership membership = active.state().membership();
    boolean intact =
        membership.proposed() == null
            && membership.committed().version() > 0
            && membership.committed().seats().stream().allMatch(seat -> seat.store() != null)
            && Set.copyOf(seated(cluster, membership.committed()))
                .equals(Set.copyOf(cluster.expectedMembers()))
            && seated(cluster, membership.committed()).stream()
                .allMatch(node -> holdsAll(node, active));
    return intact ? active : null;
  }

  /** Scrubs the node's kept files, which the simulator's nodes do not do themselves. */
  public static boolean lacksKeptFiles(SimNode node) {
    if (!node.up()
        || !node.state().usesKeptFiles()
        || (node.master() && (node.activeEpoch() == 0 || node.holdsBackfill()))) {
      return false;
    }
    ServedCatalog catalog = node.node().kept().published();
    var status = node.node().compaction();
    for (Catalog.File file : catalog == null ? List.<Catalog.File>of() : catalog.localFiles()) {
      try {
        KeptFile.of(file.name(), node.disk().onMedium(KeptDirectory.path(file.name()))).verify();
      } catch (KeptFileException e) {
        node.node().kept().directory().markDamaged(file.name(), e);
        return true;
      }
    }
    return status == null || !status.missing().isEmpty();
  }

  private static boolean belongsToCluster(SimNode master) {
    return master.up() && master.state().clusterId() != null;
  }

  private static List<SimNode> seated(SimCluster cluster, Configuration configuration) {
    return configuration.seats().stream().map(Seat::node).map(cluster::node).toList();
  }

  private static boolean holdsAll(SimNode node, SimNode active) {
    return node.up()
        && QuorumOracle.seated(active.state().membership(), node.state().store())
        && node.state().membership().proposed() == null
        && node.state().logEpoch() == active.activeEpoch()
        && node.state().promisedEpoch() == active.activeEpoch()
        && node.directory().log().mark().durableSequence() >= active.committed();
  }

  // ---- lost and damaged disks

  /** Chooses nodes that may all lose their disks at once; perhaps none. */
  private List<SimNode> victims(SimNode active, int atMost) {
    return victims(cluster(), active, atMost, random());
  }

  public static List<SimNode> victims(
      SimCluster cluster, SimNode active, int atMost, RandomGenerator random) {
    Configuration configuration = active.state().membership().committed();
    List<SimNode> secondaries = new ArrayList<>(seated(cluster, configuration));
    List<SimNode> victims = new ArrayList<>();
    int keep = QuorumOracle.besideMaster(secondaries.size());
    if (cluster.masters().size() > 1 && !secondaries.isEmpty() && random.nextInt(3) == 0) {
      victims.add(cluster.masters().get(random.nextInt(cluster.masters().size())));
      keep = QuorumOracle.withoutMaster(secondaries.size());
    }
    while (secondaries.size() > keep && victims.size() < atMost) {
      victims.add(secondaries.remove(random.nextInt(secondaries.size())));
      if (random.nextBoolean()) {
        break;
      }
    }
    return victims;
  }

  /** Removes the disks, and restarts the nodes with empty ones. */
  private void lose(SimNode active) {
    for (SimNode node : victims(active, Integer.MAX_VALUE)) {
      node.powerFailure();
      node.loseDisk();
      trace.note(node.id() + " has lost its disk");
      starter.accept(node, 10_000_000L + random().nextLong(2_000_000_000L));
    }
  }

  /**
   * Flips a bit in a file, and restarts the node, which reads the file. Chooses only a node whose
   * mark on disk covers its log: recovery takes damage above this mark for a torn tail. The restart
   * may be late only if a takeover could complete without the damaged store (protocol, <i>Losing a
   * disk</i>).
   */
  private void flip(SimNode active) {
    for (SimNode node : victims(active, 1)) {
      // with repairs, OldDamage flips the bits, because the checks must know which segment has one
      if (!isMarkSaved(node) || node.hasRepairs()) {
        continue;
      }
      List<String> files =
          node.disk().paths().stream()
              .filter(path -> node.disk().content(path).length > 0)
              .toList();
      if (!files.isEmpty()) {
        String file = files.get(random().nextInt(files.size()));
        int at = random().nextInt(node.disk().content(file).length);
        trace.note(node.id() + ": a bit flips in " + file + " at " + at);
        node.harmDisk();
        flipped.add(node);
        node.disk().damage(file, at, 1 << random().nextInt(8));
        long delay = random().nextLong(1_500_000_000L);
        later(
            isNeededForTakeover(node, active) ? 0 : delay,
            () -> {
              node.kill();
              starter.accept(node, 1_000_000L);
            });
      }
    }
  }

  private boolean isNeededForTakeover(SimNode node, SimNode active) {
    int secondaries = active.state().membership().committed().seats().size();
    return !node.master()
        && cluster().masters().size() > 1
        && secondaries == QuorumOracle.withoutMaster(secondaries);
  }

  private static boolean isMarkSaved(SimNode node) {
    if (!node.up()) {
      return false;
    }
    SegmentedLog log = node.directory().log();
    return log.savedMark().durableSequence() == log.lastSequence();
  }

  // ---- disks restored from an old copy

  /** Copies the disk of a secondary, to restore it later. */
  void copy() {
    List<SimNode> secondaries = cluster().secondaries();
    SimNode node = secondaries.get(random().nextInt(secondaries.size()));
    if (node.up()) {
      trace.note("a copy is made of the disk of " + node.id());
      copies.put(
          node.id(),
          new Copy(
              node.disk().copy(node.id()),
              node.state(),
              node.directory().log().mark().durableSequence()));
    }
  }

  private void look(SimNode active) {
    for (SimNode node : cluster().secondaries()) {
      if (node.up() && holdsAll(node, active) && isQuiet()) {
        Seen now =
            new Seen(
                clock().nowNanos(),
                active.activeEpoch(),
                node.state().store(),
                node.incarnation(),
                node.directory().log().mark().durableSequence());
        seen.merge(node.id(), now, (before, later) -> before.isOf(later) ? before : later);
      } else {
        seen.remove(node.id());
      }
    }
  }

  /**
   * Restores a secondary's disk from an old copy. The active master must notice, because it
   * remembers what the store acknowledged. The run injects no other fault until then: if the master
   * failed, no node would remember, and the old copy could vote for another master.
   */
  private void restoreOldCopy(SimNode active) {
    Configuration configuration = active.state().membership().committed();
    int seats = configuration.seats().size();
    boolean enough = seats > QuorumOracle.besideMaster(seats);
    for (SimNode node : enough ? seated(cluster(), configuration) : List.<SimNode>of()) {
      Copy copy = copies.get(node.id());
      if (copy != null && isQuiet() && mustBeNoticed(node, copy, active)) {
        copies.remove(node.id());
        trace.note(node.id() + " is put back to a copy with " + copy.durable());
        cluster().quiet(QUIET_NANOS);
        node.powerFailure();
        node.replaceDisk(copy.disk());
        starter.accept(node, 1_000_000L);
        long epoch = active.activeEpoch();
        later(QUIET_NANOS - 1, () -> checkNoticed(node, copy, active, epoch));
        return;
      }
    }
  }

  private boolean isQuiet() {
    return cluster().network().isNormal()
        && cluster().nodes().stream()
            .allMatch(
                node ->
                    !node.paused()
                        && !node.disk().goesDownSoon()
                        && (!node.up() || node.node().faults().equals(Faults.NONE)));
  }

  private boolean mustBeNoticed(SimNode node, Copy copy, SimNode active) {
    Seen before = seen.get(node.id());
    boolean remembered = before != null && clock().nowNanos() - before.atNanos() > SEEN_FOR_NANOS;
    boolean behind =
        before != null
            && (copy.state().promisedEpoch() < before.epoch() || copy.durable() < before.durable());
    boolean obeysAnother =
        cluster().masters().stream()
            .anyMatch(
                other ->
                    other != active
                        && other.up()
                        && other.state().store().equals(copy.state().logEpochStore()));
    return remembered
        && behind
        && !obeysAnother
        && copy.state().clusterId() != null
        && copy.state().store().equals(node.state().store());
  }

  private void checkNoticed(SimNode node, Copy copy, SimNode active, long epoch) {
    boolean unseen = node.up() && node.state().store().equals(copy.state().store());
    if (unseen && active.activeEpoch() == epoch) {
      throw new Violation(
          "3", node.id() + " restarted with an old disk, and the master did not notice");
    }
  }
}
