package io.replog.sim.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.NodeStatus;
import io.replog.node.NodeProbe;
import io.replog.node.api.Faults;
import io.replog.node.read.Doubt;
import io.replog.node.read.View;
import io.replog.replication.PeerMessage;
import io.replog.replication.PeerMessage.Heartbeat;
import io.replog.replication.PeerMessage.ReadIndexRequest;
import io.replog.replication.PeerMessage.ReadIndexResponse;
import io.replog.sim.harness.PlantedPortBug;
import io.replog.sim.harness.Scenario;
import io.replog.sim.harness.SimCluster;
import io.replog.sim.harness.SimNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A secondary confirms its reads over the replication link, and otherwise over HTTP. */
class LinkReadsTest implements PlantedPortBug {
  private final List<PeerMessage> sent = new ArrayList<>();
  private Predicate<PeerMessage> isLost = _ -> false;
  private Scenario scenario;
  private SimNode master;
  private SimNode reader;

  @Override
  public List<PeerMessage> intercept(
      SimCluster cluster, String from, String to, PeerMessage message) {
    sent.add(message);
    return isLost.test(message) ? List.of() : List.of(message);
  }

  @Tag("slow")
  @Tag("simulated")
  @Test
  void noSecondaryAnswersFromAnOldConfirmation() {
    for (int seed = 1; seed <= 3; seed++) {
      LinkReadsRun run = new LinkReadsRun(seed);
      assertThat(run.run()).as("seed %d", seed).isNull();
      assertThat(run.confirmed()).isGreaterThan(300);
    }
  }

  /** Without heartbeats, only the response can tell the secondary what is committed. */
  @Test
  void oneOfTwoSecondariesConfirmsManyReadsWithTwoMessages() {
    start(2);
    isLost = Heartbeat.class::isInstance;
    scenario.commit(master, "a");
    List<Long> shown = new ArrayList<>();
    for (int i = 0; i < 64; i++) {
      reader.reads().index().confirm(v -> shown.add(v.doubt() == null ? v.appliedSequence() : -1));
    }
    scenario.await("all are answered", () -> shown.size() == 64);

    assertThat(shown).containsOnly(master.committed());
    assertThat(count(ReadIndexRequest.class)).isOne();
    assertThat(count(ReadIndexResponse.class)).isOne();
    assertThat(calls()).isZero();
  }

  @Test
  void oneOfThreeSecondariesNeedsAnother() {
    start(3);
    assertThat(read()).isNull();
    assertThat(calls()).isZero();

    scenario.partition(master, reader);
    assertThat(read()).isNotNull();
  }

  @Test
  void aSilentLinkDelaysOneRoundAndServesAgainWhenItRecovers() {
    start(2);
    isLost = ReadIndexResponse.class::isInstance;
    assertThat(timeOfRead()).isBetween(Duration.ofMillis(50), Duration.ofMillis(70));
    for (int i = 0; i < 50; i++) {
      assertThat(timeOfRead()).isLessThan(Duration.ofMillis(20));
    }
    assertThat(calls()).isEqualTo(51);
    assertThat(count(ReadIndexRequest.class)).isLessThan(10);

    isLost = _ -> false;
    scenario.pass(Duration.ofMillis(50));
    assertThat(read()).isNull();
    scenario.pass(Duration.ofMillis(10));
    assertThat(read()).isNull();
    assertThat(calls()).isEqualTo(52);
  }

  @Test
  void aCongestedLinkDelaysOneRound() {
    start(2);
    scenario.cluster().network().slowDown(master.id(), reader.id(), 1_000_000);
    assertThat(timeOfRead()).isLessThan(Duration.ofMillis(70));
    for (int i = 0; i < 100; i++) {
      assertThat(timeOfRead()).isLessThan(Duration.ofMillis(20));
    }
    assertThat(count(ReadIndexRequest.class)).as("probes must not fill the link").isLessThan(20);
  }

  @Test
  void aReadWaitsForTheEntriesThatAnInjectedDelayHolds() {
    start(2);
    reader.switchFaults(Faults.delayed(Duration.ofSeconds(1)));
    scenario.commit(master, "a");
    assertThat(timeOfRead()).isBetween(Duration.ofMillis(900), Duration.ofMillis(1100));
    assertThat(reader.committed()).isEqualTo(master.committed());
  }

  @Test
  void aRestartedSecondaryGetsNoResponseForItsPredecessor() {
    start(3);
    List<SimNode> others = scenario.cluster().secondaries().subList(1, 3);
    others.forEach(SimNode::pause);
    reader.reads().index().confirm(_ -> {});
    scenario.pass(Duration.ofMillis(10));
    reader.kill();
    reader.start();
    scenario.pass(Duration.ofSeconds(1));
    assertThat(NodeProbe.session(master.node(), reader.id()).hasReported()).isTrue();
    others.forEach(SimNode::resume);
    scenario.pass(Duration.ofMillis(100));

    assertThat(count(ReadIndexRequest.class)).isOne();
    assertThat(count(ReadIndexResponse.class)).isZero();
  }

  @Test
  void aRequestDoesNotHideThatTheSecondaryHearsNothing() {
    start(2);
    scenario.cluster().network().cut(master.id(), reader.id());
    for (int i = 0; i < 5; i++) {
      assertThat(read()).isNotNull();
    }
    assertThat(NodeProbe.session(master.node(), reader.id()).status())
        .isEqualTo(NodeStatus.UNHEALTHY);
  }

  private void start(int secondaries) {
    scenario = new Scenario(1, secondaries, 7, this);
    master = scenario.node("master-0");
    reader = scenario.node("secondary-0");

    scenario.start();
    scenario.commit(master, "first");
    scenario.pass(Duration.ofSeconds(1));
  }

  private Doubt read() {
    return scenario.<View>answer(reader.reads().index()::confirm).doubt();
  }

  /** Returns the simulated time of a read, which must be confirmed. */
  private Duration timeOfRead() {
    long beganNanos = scenario.clock().nowNanos();
    assertThat(read()).isNull();
    return Duration.ofNanos(scenario.clock().nowNanos() - beganNanos);
  }

  private long count(Class<? extends PeerMessage> type) {
    return sent.stream().filter(type::isInstance).count();
  }

  private long calls() {
    return scenario.cluster().network().calls();
  }
}
