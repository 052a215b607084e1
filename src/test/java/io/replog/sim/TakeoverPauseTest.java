package io.replog.sim;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.node.MasterNode;
import io.replog.node.api.Faults;
import java.time.Duration;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A standby takes over as soon as the election timeout allows it, in simulated time. */
class TakeoverPauseTest {
  private Scenario scenario;
  private SimNode first;
  private SimNode second;

  /** A dead machine closes no connection. With three secondaries, one dies with the master. */
  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void aTakeoverFollowsTheLongestElectionTimeoutAtOnce(int secondaries) {
    var millis =
        LongStream.rangeClosed(1, 10)
            .map(seed -> pauseMillis(secondaries, seed))
            .sorted()
            .toArray();
    assertThat(millis[0]).isGreaterThan(800);
    assertThat(millis[millis.length - 1]).isLessThan(1750);
  }

  @Test
  void aMasterThatStallsForLessThanTheElectionTimeoutKeepsItsRole() {
    start(2, 7);
    long epoch = first.activeEpoch();
    scenario.keepAppending(Duration.ofMillis(20));
    for (int i = 0; i < 20; i++) {
      first.pause();
      scenario.pass(Duration.ofMillis(780));
      first.resume();
      scenario.pass(Duration.ofMillis(100));
    }
    assertThat(first.activeEpoch()).isEqualTo(epoch);
  }

  @Test
  void aNewMasterNamesItsSilentPredecessorUntilThatReturns() {
    start(2, 7);
    scenario.partition(first);
    scenario.awaitMaster(second);
    assertThat(silentPredecessor()).isEqualTo(first.id());

    scenario.heal();
    scenario.await("the predecessor is heard", () -> silentPredecessor() == null);
  }

  @Test
  void aMasterThatStepsDownIsNotSilent() {
    start(2, 7);
    first.switchFaults(new Faults(Duration.ZERO, 0, false, 0, Set.of(), true)); // a full disk
    scenario.awaitMaster(second);
    assertThat(silentPredecessor()).isNull();
  }

  private long pauseMillis(int secondaries, long seed) {
    start(secondaries, seed);
    scenario.commit(first, "last");
    long beganNanos = scenario.clock().nowNanos();
    if (secondaries == 3) {
      scenario.partition(first, scenario.node("secondary-0"));
    } else {
      scenario.partition(first);
    }
    scenario.awaitMaster(second);
    return Duration.ofNanos(scenario.clock().nowNanos() - beganNanos).toMillis();
  }

  private void start(int secondaries, long seed) {
    scenario = new Scenario(2, secondaries, seed);
    first = scenario.node("master-0");
    second = scenario.node("master-1");
    scenario.start();
    scenario.pass(Duration.ofMillis(3000 + 37 * seed));
  }

  private String silentPredecessor() {
    return ((MasterNode) second.node()).silentPredecessor();
  }
}
