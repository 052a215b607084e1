package io.replog.sim.compaction;

import io.replog.config.CompactionMode;
import io.replog.sim.harness.RecurringFault;
import io.replog.sim.harness.SimClock;
import io.replog.sim.harness.SimCluster;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Trace;
import io.replog.storage.SimDisk;
import java.util.random.RandomGenerator;

/**
 * Changes the switch for a master's next start, delays files, and crashes nodes in the middle of
 * steps.
 */
public final class CompactionFaults extends RecurringFault {
  private final Trace trace;

  public CompactionFaults(SimClock clock, SimCluster cluster, Trace trace, RandomGenerator random) {
    super(clock, cluster, random, 300_000_000L, 2_000_000_000L);
    this.trace = trace;
  }

  @Override
  public void act() {
    SimNode node = cluster().nodes().get(random().nextInt(cluster().nodes().size()));
    node.setCompaction(
        switch (random().nextInt(4)) {
          case 0 -> CompactionMode.OFF;
          case 1 -> CompactionMode.AT_ONCE;
          default -> CompactionMode.WITH_STREAMS;
        });
    if (random().nextBoolean()) {
      trace.note(node.id() + " gets no kept files for a while");
      cluster().withoutFiles().add(node.id());
      later(
          random().nextLong(node.master() ? 15_000_000_000L : 3_000_000_000L),
          () -> cluster().withoutFiles().remove(node.id()));
      return;
    }
    SimDisk disk = node.disk();
    disk.onOpen(
        path -> {
          if (path.startsWith("kept/")
              && path.endsWith(".tmp")
              && !cluster().isQuiet()
              && random().nextInt(3) == 0) {
            trace.note(node.id() + " will crash while it writes " + path);
            disk.crashAtOperation(1 + random().nextInt(10));
            disk.onOpen(_ -> {});
          }
        });
  }

  @Override
  public void stop() {
    super.stop();
    cluster().withoutFiles().clear();
    for (SimNode node : cluster().nodes()) {
      node.disk().onOpen(_ -> {});
      node.setCompacts(true);
    }
  }
}
