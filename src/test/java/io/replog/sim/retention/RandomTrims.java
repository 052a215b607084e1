package io.replog.sim.retention;

import io.replog.node.api.MasterApi.TrimResult;
import io.replog.sim.harness.RecurringFault;
import io.replog.sim.harness.SimClock;
import io.replog.sim.harness.SimCluster;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Trace;
import io.replog.sim.harness.Violation;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.KeptLog;
import io.replog.storage.kept.ServedCatalogs;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Requests trims from each master that considers itself active. */
public final class RandomTrims extends RecurringFault {
  private final Trace trace;

  public RandomTrims(SimClock clock, SimCluster cluster, Trace trace, RandomGenerator random) {
    super(clock, cluster, random, 100_000_000L, 3_000_000_000L);
    this.trace = trace;
  }

  @Override
  public void act() {
    List<SimNode> masters = cluster().masters();
    SimNode node = masters.get(random().nextInt(masters.size()));
    if (node.up() && !node.paused()) {
      long most = node.committed() + 1;
      long before = random().nextBoolean() ? most : 1 + random().nextLong(most + 1);
      trim(node, before, trace);
    }
  }

  public static void trim(SimNode node, long before, Trace trace) {
    KeptLog kept = node.node().kept();
    trace.note(node.id() + " is asked to trim before " + before);
    node.onTrimAsked(before);
    node.node()
        .trim(
            before,
            answer -> {
              trace.note(node.id() + " trims before " + before + ": " + answer);
              if (answer instanceof TrimResult.Done done && !done.unfinished()) {
                checkFiles(ServedCatalogs.of(kept), Math.min(before, done.firstSequence()));
              }
            });
  }

  /** Checks that a finished trim has left no kept file with given-up messages. */
  private static void checkFiles(@Nullable Catalog catalog, long first) {
    for (Catalog.File file : catalog == null ? List.<Catalog.File>of() : catalog.localFiles()) {
      if (file.last() < first && file.messages() > 0) {
        throw new Violation("C12", "the trim before " + first + " has left " + file);
      }
    }
  }
}
