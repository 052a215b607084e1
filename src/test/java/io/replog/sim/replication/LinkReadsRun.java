package io.replog.sim.replication;

import io.replog.node.read.View;
import io.replog.sim.harness.NetworkConditions;
import io.replog.sim.harness.Scenario;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Violation;
import io.replog.sim.mutations.Mutation;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A run in which reads on the secondaries and the standby follow appends closely. First the network
 * repeats and reorders messages. Then it cuts the master and one secondary off, so that a standby
 * may take over. A confirmed read must show all that any node had committed before the read began.
 */
public final class LinkReadsRun {
  /** Stands for a profile in {@link Mutation#LIST}. */
  public static final String NAME = "link-reads";

  private static final NetworkConditions DISORDER =
      new NetworkConditions(50_000, 2_000_000, 0.01, 0.2, 0.2, 30_000_000);

  /** So many reads make a standby ask again before it has a reply. */
  private static final int CROWD = 16;

  private final SplittableRandom random;
  private final Scenario scenario;
  private long committed;
  private int confirmed;

  /** The seed also decides the number of secondaries. */
  public LinkReadsRun(long seed) {
    this.random = new SplittableRandom(seed);
    this.scenario = new Scenario(2, 2 + (int) (seed % 3), seed);
  }

  /** Returns null if the run violates nothing. */
  public @Nullable Violation run() {
    try {
      scenario.start();
      scenario.keepAppending(Duration.ofMillis(20));
      scenario.cluster().secondaries().forEach(node -> keepReading(node, 1));
      keepReading(scenario.node("master-1"), CROWD);
      scenario.cluster().network().setConditions(DISORDER);
      scenario.pass(Duration.ofSeconds(2));
      scenario.cluster().network().heal();
      scenario.partition(scenario.node("master-0"), scenario.node("secondary-0"));
      scenario.pass(Duration.ofSeconds(4));
      scenario.heal();
      scenario.pass(Duration.ofSeconds(1));
      return null;
    } catch (Violation found) {
      return found;
    }
  }

  /** Returns the number of reads that the secondaries have confirmed. */
  int confirmed() {
    return confirmed;
  }

  private void keepReading(SimNode node, int readers) {
    scenario.cluster().nodes().forEach(any -> committed = Math.max(committed, any.committed()));
    long newest = committed;
    Consumer<View> check =
        view -> {
          long applied = view.appliedSequence();
          if (view.doubt() == null) {
            confirmed += readers == 1 ? 1 : 0;
            if (applied < newest) {
              throw new Violation(
                  "S3", "%s confirms %d, after %d".formatted(node.id(), applied, newest));
            }
          }
        };
    for (int i = 0; i < readers; i++) {
      node.reads().index().confirm(check);
    }
    scenario.later(Duration.ofNanos(random.nextLong(20_000_000)), () -> keepReading(node, readers));
  }
}
