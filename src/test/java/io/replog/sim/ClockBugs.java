package io.replog.sim;

import io.replog.node.local.NodeLoop;
import java.time.Duration;

/** Bugs in the use of clocks. */
final class ClockBugs {
  private ClockBugs() {}

  /** A master trims by age according to its wall clock. */
  static final class RetentionByTheWallClock implements PlantedPortBug {
    @Override
    public void afterTurn(SimNode node) {
      Duration retained = node.config().retention().age();
      if (retained == null || node.activeEpoch() == 0) {
        return;
      }
      long oldest = node.wallMillis() - retained.toMillis();
      long keep = node.directory().log().firstSequence();
      while (keep <= node.committed() && node.mirror().at(keep).timestamp() < oldest) {
        keep++;
      }
      node.directory().log().trimBefore(keep);
    }
  }

  /** A master measures elapsed time with its wall clock, so timestamps follow every jump. */
  static final class TimestampsThatFollowAJump implements PlantedPortBug {
    @Override
    public NodeLoop running(SimNode node, NodeLoop loop) {
      return new NodeLoop() {
        @Override
        public long nanoTime() {
          return loop.currentTimeMillis() * 1_000_000;
        }

        @Override
        public long currentTimeMillis() {
          return loop.currentTimeMillis();
        }

        @Override
        public void execute(Runnable task) {
          loop.execute(task);
        }

        @Override
        public Timer schedule(Duration delay, Runnable task) {
          return loop.schedule(delay, task);
        }

        @Override
        public void atEndOfTurn(Runnable task) {
          loop.atEndOfTurn(task);
        }
      };
    }
  }
}
