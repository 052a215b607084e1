package io.replog.sim.streams;

import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamRequest;
import io.replog.sim.harness.SimClock;
import io.replog.sim.harness.SimCluster;
import io.replog.sim.harness.SimNode;
import java.util.List;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Passes the writes of simulated clients to a master, without a network between them. */
final class DirectWrites {
  private static final long LONGEST_READ_NANOS = 20_000_000;

  private DirectWrites() {}

  /** Chooses a master that considers itself active, which may be a deposed one. */
  static @Nullable SimNode anyLeader(SimCluster cluster, RandomGenerator random) {
    List<SimNode> masters =
        cluster.masters().stream().filter(node -> node.activeEpoch() > 0).toList();
    return masters.isEmpty() ? null : masters.get(random.nextInt(masters.size()));
  }

  static void send(
      SimClock clock,
      RandomGenerator random,
      SimNode master,
      StreamRequest request,
      Consumer<StreamOutcome> onOutcome) {
    long incarnation = master.incarnation();
    master
        .node()
        .streams()
        .write(
            request,
            onOutcome,
            Runnable::run,
            () -> {},
            task ->
                clock.in(
                    random.nextLong(LONGEST_READ_NANOS),
                    "jobs",
                    "reader",
                    null,
                    () -> {
                      if (master.up() && master.incarnation() == incarnation) {
                        master.read(task);
                      }
                    }));
  }
}
