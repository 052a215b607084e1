package io.replog.sim.compaction;

import io.replog.sim.harness.RecurringFault;
import io.replog.sim.harness.SimClock;
import io.replog.sim.harness.SimCluster;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Trace;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.ServedCatalog;
import java.util.List;
import java.util.function.ObjLongConsumer;
import java.util.random.RandomGenerator;

/** Withholds some kept files from a standby while steps go on, and then lets it take over. */
public final class LaggingFiles extends RecurringFault {
  private static final long SECOND = 1_000_000_000L;

  private final Trace trace;
  private final ObjLongConsumer<SimNode> starter;

  /**
   * @param starter starts a node after some nanoseconds
   */
  public LaggingFiles(
      SimClock clock,
      SimCluster cluster,
      Trace trace,
      RandomGenerator random,
      ObjLongConsumer<SimNode> starter) {
    super(clock, cluster, random, 2 * SECOND, 10 * SECOND);
    this.trace = trace;
    this.starter = starter;
  }

  @Override
  public void act() {
    List<SimNode> standbys =
        cluster().masters().stream().filter(node -> node.activeEpoch() == 0).toList();
    if (standbys.isEmpty() || !cluster().withSomeFiles().isEmpty()) {
      return;
    }
    standbys.forEach(node -> cluster().withSomeFiles().add(node.id()));
    trace.note(cluster().withSomeFiles() + " get only some kept files");
    awaitLag(15, 1 + random().nextInt(6));
  }

  /** Waits some seconds for a standby that lacks so many files of the leader's catalog. */
  private void awaitLag(int seconds, int files) {
    if (seconds > 0 && cluster().masters().stream().noneMatch(node -> lag(node) >= files)) {
      later(SECOND, () -> awaitLag(seconds - 1, files));
    } else {
      endLeaders();
      later(random().nextLong(4 * SECOND, 15 * SECOND), cluster().withSomeFiles()::clear);
    }
  }

  private long lag(SimNode standby) {
    return cluster().masters().stream()
        .filter(node -> node.activeEpoch() > 0 && standby.up())
        .flatMap(node -> files(node).stream())
        .filter(file -> !files(standby).contains(file))
        .count();
  }

  private static List<Catalog.File> files(SimNode node) {
    ServedCatalog served = node.node().kept().published();
    return served == null ? List.of() : served.files();
  }

  @Override
  public void stop() {
    super.stop();
    cluster().withSomeFiles().clear();
  }

  private void endLeaders() {
    for (SimNode node : cluster().masters()) {
      if (node.activeEpoch() > 0 && !cluster().isQuiet()) {
        if (random().nextBoolean()) {
          node.stop();
        }
        node.kill();
        starter.accept(node, 3 * SECOND);
      }
    }
  }
}
