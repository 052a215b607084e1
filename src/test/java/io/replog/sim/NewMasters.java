package io.replog.sim;

import io.replog.node.MasterNode;
import io.replog.node.api.Faults;
import java.time.Duration;
import java.util.Set;

/**
 * Gives tests outside the simulator a real master that has just taken over from {@code master-0}.
 * Its simulated time then stands still, so any thread may read its view.
 */
public final class NewMasters {
  private NewMasters() {}

  /**
   * Returns {@code master-1}.
   *
   * @param stepsDown whether the predecessor hands over, instead of falling silent
   */
  public static MasterNode afterTakeover(boolean stepsDown) {
    Scenario run = new Scenario(2, 2);
    run.start();
    run.pass(Duration.ofSeconds(3));
    SimNode first = run.node("master-0");
    if (stepsDown) {
      first.switchFaults(
          new Faults(Duration.ZERO, 0, false, 0, Set.of(), true, Duration.ZERO)); // a full disk
    } else {
      run.partition(first);
    }
    SimNode second = run.node("master-1");
    run.awaitMaster(second);
    return (MasterNode) second.node();
  }
}
