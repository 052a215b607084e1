package io.replog.sim.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.Records;
import io.replog.node.MasterNode;
import io.replog.node.api.Faults;
import io.replog.node.local.NodeConfig;
import io.replog.replication.PeerLink;
import io.replog.replication.PeerMessage;
import io.replog.replication.PeerMessage.StatusRequest;
import io.replog.replication.PeerMessage.StatusResponse;
import io.replog.replication.PeerMessage.WrongCluster;
import io.replog.sim.harness.PlantedPortBug;
import io.replog.sim.harness.Scenario;
import io.replog.sim.harness.SimNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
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
    // such a master is SLOW, and would give its role away by itself
    start(
        2,
        7,
        new PlantedPortBug() {
          @Override
          public NodeConfig configured(NodeConfig config, long incarnation) {
            return Records.with(
                config, "detection", Records.with(config.detection(), "handsOverWhenSlow", false));
          }
        });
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
    first.switchFaults(
        new Faults(Duration.ZERO, 0, false, 0, Set.of(), true, Duration.ZERO)); // a full disk
    scenario.awaitMaster(second);
    assertThat(silentPredecessor()).isNull();
  }

  /** Such a master would take a status for that of its own secondary, and obey its epoch. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMasterOfAnotherClusterIsToldOfNoTakeover(boolean stepsDown) {
    start(2, 7);
    List<PeerMessage> received = new ArrayList<>();
    PeerLink link =
        new PeerLink() {
          @Override
          public String peerVersion() {
            return "test";
          }

          @Override
          public void send(PeerMessage message) {
            received.add(message);
          }

          @Override
          public long queuedBytes() {
            return 0;
          }

          @Override
          public void close() {}
        };
    var request = new StatusRequest("other", new UUID(1, 1), "http://other", new UUID(2, 2));
    scenario.node("secondary-0").node().acceptLink(link).received(request);
    if (stepsDown) {
      first.stop();
    } else {
      scenario.partition(first);
    }
    scenario.awaitMaster(second);

    assertThat(received)
        .hasAtLeastOneElementOfType(WrongCluster.class)
        .doesNotHaveAnyElementsOfTypes(StatusResponse.class);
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
    start(secondaries, seed, PlantedPortBug.NONE);
  }

  private void start(int secondaries, long seed, PlantedPortBug ports) {
    scenario = new Scenario(2, secondaries, seed, ports);
    first = scenario.node("master-0");
    second = scenario.node("master-1");
    scenario.start();
    scenario.pass(Duration.ofMillis(3000 + 37 * seed));
  }

  private String silentPredecessor() {
    return ((MasterNode) second.node()).silentPredecessor();
  }
}
