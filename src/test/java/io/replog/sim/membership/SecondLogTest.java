package io.replog.sim.membership;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.AppendOutcome;
import io.replog.core.AppendRequest;
import io.replog.core.Refusal;
import io.replog.core.WriteConcern;
import io.replog.node.SecondaryNode;
import io.replog.sim.harness.NetworkConditions;
import io.replog.sim.harness.PlantedPortBug;
import io.replog.sim.harness.SimClock;
import io.replog.sim.harness.SimCluster;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Trace;
import io.replog.storage.SimDisk;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A master whose secondaries register themselves has returned with an empty directory. */
class SecondLogTest {
  private static final Duration LONG = Duration.ofSeconds(10);
  private static final Duration MOMENT = Duration.ofMillis(100);

  private final SimClock clock = new SimClock(Trace.off());
  private final SimCluster cluster =
      SimCluster.of(
          new SimCluster.Shape(1, 2, false, 10_000, NetworkConditions.FINE, 1_000_000, null),
          clock,
          3,
          PlantedPortBug.NONE);
  private final SimNode master = cluster.node("master-0");
  private final List<SimNode> secondaries = cluster.secondaries();

  @BeforeEach
  void loseTheMastersDirectory() {
    cluster.start();
    clock.run(LONG);
    assertAppended(1);
    master.kill();
    master.replaceDisk(new SimDisk("master-0"));
  }

  @Test
  void theFirstAppendWaitsForTheRegistrationsAndIsRefused() {
    secondaries.forEach(cluster::withhold);
    master.start();
    clock.run(MOMENT);
    CompletableFuture<AppendOutcome> early = append();
    clock.run(Duration.ofMillis(900));
    secondaries.forEach(cluster::addMember);
    clock.run(LONG);

    assertRefused(early);
    assertThat(master.node().log().lastSequence()).isZero();
    assertThat(master.node().cluster().readOnlyDetail()).contains("secondary-0, secondary-1");
  }

  @Test
  void aSecondaryRegistersAsSoonAsItsMasterHasEnded() {
    clock.run(Duration.ofMillis(500));

    assertThat(secondaries).allMatch(one -> ((SecondaryNode) one.node()).wantsRegistration());
  }

  @Test
  void theRefusalOutlastsARestartOfTheMasterAndTheEndOfTheSecondaries() {
    master.start();
    clock.run(LONG);
    master.kill();
    master.start();
    clock.run(MOMENT);
    assertRefused(append());

    secondaries.forEach(SimNode::kill);
    clock.run(LONG);
    assertRefused(append());
  }

  @Test
  void theMasterContinuesTheOldLogWithJoin() {
    master.joins();
    master.start();
    clock.run(LONG);

    assertAppended(2);
  }

  @Test
  void newClusterBeginsASecondLog() {
    master.forcesNewCluster();
    master.start();
    clock.run(LONG);

    assertAppended(1);
  }

  @Test
  void theRemovalOfAllSuchSecondariesHoldsAlthoughTheyRegisterAgain() {
    master.start();
    clock.run(LONG);
    master.node().deregister("secondary-0", _ -> {});
    clock.run(LONG);
    assertRefused(append());

    master.node().deregister("secondary-1", _ -> {});
    clock.run(LONG);
    assertAppended(1);
  }

  @Test
  void secondariesWithEmptyDirectoriesJoinTheNewCluster() {
    master.start();
    clock.run(LONG);
    for (SimNode secondary : secondaries) {
      secondary.kill();
      secondary.loseDisk();
      secondary.start();
    }
    clock.run(LONG);

    assertAppended(1);
    assertThat(secondaries).allMatch(one -> one.node().log().lastSequence() == 1);
  }

  @Test
  void anEmptySecondaryThatRegistersFirstDoesNotLiftTheRefusal() {
    SimNode fresh = secondaries.getFirst();
    fresh.kill();
    fresh.loseDisk();
    fresh.start();
    cluster.withhold(secondaries.getLast());
    master.start();
    clock.run(Duration.ofMillis(1500));
    cluster.addMember(secondaries.getLast());
    clock.run(LONG);
    assertRefused(append());

    master.node().deregister("secondary-1", _ -> {});
    clock.run(LONG);
    assertAppended(1);
    assertThat(fresh.node().log().lastSequence()).isOne();
  }

  @Test
  void aMasterAloneTakesItsEarlyAppendsInOrderAfterTwoSeconds() {
    secondaries.forEach(SimNode::kill);
    master.start();
    clock.run(MOMENT);
    List<CompletableFuture<AppendOutcome>> early = List.of(append(), append(), append());
    clock.run(Duration.ofSeconds(2));

    assertThat(early)
        .map(outcome -> ((AppendOutcome.Appended) outcome.getNow(null)).lastSequence())
        .containsExactly(1L, 2L, 3L);
  }

  @Test
  void aClusterWithVotingSecondariesIgnoresOneOfAnotherCluster() {
    SimNode fresh = secondaries.getFirst();
    fresh.kill();
    fresh.loseDisk();
    fresh.start();
    cluster.withhold(secondaries.getLast());
    master.start();
    clock.run(LONG);
    cluster.addMember(secondaries.getLast());
    clock.run(LONG);

    assertAppended(1);
  }

  private CompletableFuture<AppendOutcome> append() {
    var outcome = new CompletableFuture<AppendOutcome>();
    var request =
        new AppendRequest(
            List.of("m".getBytes(UTF_8)), new WriteConcern.All(), true, null, null, null, null);
    var _ = master.node().append(request, outcome::complete, Runnable::run, () -> {});
    return outcome;
  }

  private void assertAppended(long sequence) {
    CompletableFuture<AppendOutcome> outcome = append();
    clock.run(MOMENT);
    assertThat(outcome.getNow(null))
        .isInstanceOfSatisfying(
            AppendOutcome.Appended.class,
            appended -> assertThat(appended.lastSequence()).isEqualTo(sequence));
  }

  private void assertRefused(CompletableFuture<AppendOutcome> outcome) {
    clock.run(LONG);
    assertThat(outcome.getNow(null))
        .isInstanceOfSatisfying(
            AppendOutcome.Refused.class,
            refused ->
                assertThat(((Refusal.NotActive) refused.why()).why())
                    .contains("another cluster", "--join", "--new-cluster"));
  }
}
