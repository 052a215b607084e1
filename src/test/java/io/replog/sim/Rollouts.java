package io.replog.sim;

import io.replog.node.api.CompactionApi;
import io.replog.storage.kept.Catalog;
import java.time.Duration;
import java.util.List;
import java.util.function.ObjLongConsumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Replaces masters as a Deployment does: each new one has an empty disk. While the active master
 * lacks kept files, it is also asked for erasures, and to remove secondaries down to the last one.
 */
final class Rollouts extends RecurringFault {
  private final Trace trace;
  private final ObjLongConsumer<SimNode> starter;
  private final boolean changesMembers;
  private boolean hasBeenIntact;

  /**
   * @param starter starts a node after some nanoseconds
   * @param changesMembers whether secondaries may leave, or lose their disks
   */
  Rollouts(
      SimClock clock,
      SimCluster cluster,
      Trace trace,
      RandomGenerator random,
      ObjLongConsumer<SimNode> starter,
      boolean changesMembers) {
    super(clock, cluster, random, 200_000_000L, 900_000_000L);
    this.trace = trace;
    this.starter = starter;
    this.changesMembers = changesMembers;
  }

  /** Plays the operator, who deletes the files that an erasure names, until no erasure runs. */
  static void awaitErasure(SimClock clock, SimCluster cluster) {
    for (int i = 0; ; i++) {
      CompactionApi.ErasureProgress erasure =
          cluster.masters().stream()
              .filter(node -> node.activeEpoch() > 0)
              .map(node -> node.node().compaction())
              .filter(status -> status != null && status.progress() != null)
              .map(status -> status.progress().erasure())
              .findFirst()
              .orElse(null);
      if (erasure != null && erasure.waitsFor() == null) {
        return;
      } else if (i == 120) {
        throw new Violation("C13", "the erasure does not end: " + erasure);
      }
      for (SimNode node : cluster.nodes()) {
        node.disk().paths().stream()
            .filter(path -> path.startsWith("rolled-back") || path.endsWith(".set-aside"))
            .filter(path -> erasure != null && erasure.waitsFor().contains(path))
            .toList()
            .forEach(node.disk()::remove);
      }
      clock.run(Duration.ofSeconds(1));
    }
  }

  @Override
  void act() {
    SimNode active = activeMasterIfDisksMayGo();
    if (active == null) {
      return;
    }
    List<SimNode> standbys = cluster().masters().stream().filter(node -> node != active).toList();
    if (!lacksFiles(active)) {
      if (hasKeptFiles(active) && random().nextInt(3) == 0) {
        standbys.stream()
            .filter(node -> node.up() && !lacksFiles(node))
            .forEach(node -> replace(node, 100_000_000L));
        replace(active, 1_500_000_000L);
      }
      return;
    }
    switch (random().nextInt(16)) {
      case 0 -> replace(active, 1_500_000_000L);
      case 1, 2 -> replace(standbys.get(random().nextInt(standbys.size())), 100_000_000L);
      case 3 -> {
        trace.note(active.id() + " is asked for an erasure");
        active.node().erase(true, _ -> {});
      }
      case 4 -> removeSecondary();
      default -> {} // steps go on
    }
  }

  /** Secondaries that keep their seats and disks outlast the loss of any master at any time. */
  private @Nullable SimNode activeMasterIfDisksMayGo() {
    SimNode ofIntact = LostDisks.activeMasterOfIntactCluster(cluster());
    hasBeenIntact |= ofIntact != null;
    return changesMembers || !hasBeenIntact
        ? ofIntact
        : cluster().masters().stream()
            .filter(node -> node.activeEpoch() > 0)
            .findAny()
            .orElse(null);
  }

  private void replace(SimNode master, long mostNanos) {
    master.stop();
    master.powerFailure();
    master.loseDisk();
    trace.note(master.id() + " is replaced");
    starter.accept(master, 10_000_000L + random().nextLong(mostNanos));
  }

  private void removeSecondary() {
    List<SimNode> members = cluster().expectedMembers();
    if (changesMembers && members.size() > 1) {
      SimNode leaving = members.get(random().nextInt(members.size()));
      trace.note(leaving.id() + " is to leave");
      cluster().removeMember(leaving);
    }
  }

  private static boolean hasKeptFiles(SimNode node) {
    Catalog catalog = node.node().kept().published();
    return catalog != null && catalog.localFiles().size() > 1;
  }

  private static boolean lacksFiles(SimNode node) {
    CompactionApi.Status status = node.node().compaction();
    return status != null && !status.missing().isEmpty();
  }
}
