package io.replog.sim.compaction;

import io.replog.node.api.CompactionApi;
import io.replog.sim.harness.RecurringFault;
import io.replog.sim.harness.SimClock;
import io.replog.sim.harness.SimCluster;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Trace;
import io.replog.sim.harness.Violation;
import io.replog.sim.membership.LostDisks;
import io.replog.sim.retention.RandomTrims;
import io.replog.storage.kept.ServedCatalog;
import java.time.Duration;
import java.util.List;
import java.util.function.ObjLongConsumer;
import java.util.random.RandomGenerator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Replaces masters as a Deployment does: each new one has an empty disk. While the active master
 * lacks kept files, it is also asked for erasures and trims, and secondaries leave or lose their
 * disks.
 */
public final class Rollouts extends RecurringFault {
  private static final Pattern ADVISED_TRIM = Pattern.compile("replog trim --before ([0-9]+)");

  /** A simulated step takes about a second for each segment, and the swarm leaves hundreds. */
  private static final int MOST_ERASURE_SECONDS = 600;

  private final Trace trace;
  private final ObjLongConsumer<SimNode> starter;
  private final boolean hasOperator;

  /**
   * @param starter starts a node after some nanoseconds
   * @param hasOperator whether secondaries may leave or lose their disks, and the log be trimmed
   */
  public Rollouts(
      SimClock clock,
      SimCluster cluster,
      Trace trace,
      RandomGenerator random,
      ObjLongConsumer<SimNode> starter,
      boolean hasOperator) {
    super(clock, cluster, random, 200_000_000L, 900_000_000L);
    this.trace = trace;
    this.starter = starter;
    this.hasOperator = hasOperator;
  }

  /**
   * Plays the operator, who does the deletions and trims that an erasure names, until no erasure
   * runs.
   */
  public static void awaitErasure(SimClock clock, SimCluster cluster) {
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
      } else if (i == MOST_ERASURE_SECONDS) {
        throw new Violation("C13", "the erasure does not end: " + erasure);
      }
      Matcher trim = ADVISED_TRIM.matcher(erasure == null ? "" : erasure.waitsFor());
      for (SimNode node : cluster.nodes()) {
        if (node.activeEpoch() > 0 && trim.find(0)) {
          RandomTrims.trim(node, Long.parseLong(trim.group(1)), clock.trace());
        }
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
  public void act() {
    SimNode active =
        cluster().masters().stream().filter(node -> node.activeEpoch() > 0).findAny().orElse(null);
    if (active == null || !hasKeptFiles(active)) {
      return;
    }
    List<SimNode> standbys = cluster().masters().stream().filter(node -> node != active).toList();
    if (standbys.stream().anyMatch(node -> node.activeEpoch() > 0)) {
      return; // the cluster may need the disk of the later leader
    }
    if (!lacksFiles(active)) {
      standbys.stream().filter(node -> node.up() && !lacksFiles(node)).forEach(this::replace);
      if (random().nextInt(3) == 0) {
        endPod(active);
      }
      return;
    }
    switch (random().nextInt(20)) {
      case 0 -> endPod(active);
      case 1, 2 -> {
        if (!standbys.isEmpty()) {
          replace(any(standbys));
        }
      }
      case 3 -> {
        trace.note(active.id() + " is asked for an erasure");
        active.node().erase(true, _ -> {});
      }
      case 4, 5, 6, 7 -> changeMembers();
      case 8 -> withholdFiles(any(cluster().secondaries()));
      case 9 -> {
        if (hasOperator) {
          RandomTrims.trim(active, 1 + random().nextLong(active.committed() / 2), trace);
        }
      }
      default -> {} // steps go on
    }
  }

  @Override
  public void stop() {
    super.stop();
    cluster().withoutFiles().clear();
    if (hasOperator) {
      cluster().secondaries().forEach(cluster()::addMember);
    }
  }

  /** The active master keeps its disk unless the cluster can do without it. */
  private void endPod(SimNode active) {
    if (LostDisks.activeMasterOfIntactCluster(cluster()) == active) {
      replace(active);
    } else {
      active.stop();
      starter.accept(active, 2_000_000_000L);
    }
  }

  private void replace(SimNode node) {
    node.stop();
    node.powerFailure();
    node.loseDisk();
    node.joins();
    trace.note(node.id() + " is replaced");
    starter.accept(node, 10_000_000L + random().nextLong(300_000_000L));
  }

  private void changeMembers() {
    List<SimNode> members = cluster().expectedMembers();
    if (!hasOperator
        || members.size() < 2
        || LostDisks.activeMasterOfIntactCluster(cluster()) == null) {
      return;
    }
    SimNode victim = any(members);
    if (random().nextInt(3) == 0) {
      replace(victim);
    } else {
      trace.note(victim.id() + " is to leave");
      cluster().removeMember(victim);
      later(1_000_000_000L + random().nextLong(4_000_000_000L), () -> cluster().addMember(victim));
    }
  }

  private void withholdFiles(SimNode secondary) {
    trace.note(secondary.id() + " gets no kept files for a while");
    cluster().withoutFiles().add(secondary.id());
    later(random().nextLong(3_000_000_000L), () -> cluster().withoutFiles().remove(secondary.id()));
  }

  private SimNode any(List<SimNode> nodes) {
    return nodes.get(random().nextInt(nodes.size()));
  }

  private static boolean hasKeptFiles(SimNode node) {
    ServedCatalog catalog = node.node().kept().published();
    return catalog != null && catalog.localFiles().size() > 3;
  }

  public static boolean lacksFiles(SimNode node) {
    CompactionApi.Status status = node.up() ? node.node().compaction() : null;
    return status != null && !status.missing().isEmpty();
  }
}
