package io.replog.sim.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.stream.StreamRow;
import io.replog.node.api.Node.Cancellable;
import io.replog.node.read.Doubt;
import io.replog.node.read.ReadIndex;
import io.replog.node.read.Renewals;
import io.replog.sim.harness.Scenario;
import io.replog.sim.harness.SimNode;
import io.replog.sim.membership.RecoveryRun;
import io.replog.sim.streams.StreamWrite;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Confirmations and renewals on each role, in simulated time. */
class ConfirmedReadsTest {
  private static final long TTL_SECONDS = 20;

  private final Scenario scenario = new Scenario(2, 3);
  private final SimNode master = scenario.node("master-0");

  @Test
  void aNodeConfirmsNothingThatARecoveryHasGivenUp() {
    for (int seed = 1; seed <= 3; seed++) {
      RecoveryRun run = new RecoveryRun(seed);
      assertThat(run.run()).isNull();
      assertThat(run.answers()).contains("confirmed", "Diverged", "Late");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"master-0", "master-1", "secondary-0"})
  void thousandsOfReadsCostAFewMessages(String id) {
    begin(List.of("s"));
    long before = scenario.cluster().network().delivered();
    List<Boolean> found = new ArrayList<>();
    for (int i = 0; i < 5000; i++) {
      scenario
          .node(id)
          .reads()
          .index()
          .read(List.of("s"), view -> found.add(view.doubt() == null && view.row("s") != null));
    }
    scenario.await("all are answered", () -> found.size() == 5000);
    assertThat(found).containsOnly(true);
    assertThat(scenario.cluster().network().delivered() - before).isLessThan(50);
  }

  /** The master's case is that of a deposed one, which still considers itself active. */
  @ParameterizedTest
  @ValueSource(strings = {"master-0", "master-1", "secondary-0"})
  void aReadThatFailsRenewsItsStreamsOnceAMasterIsInReach(String id) {
    List<String> names = IntStream.range(0, 600).mapToObj(i -> "s" + i).toList();
    begin(names.subList(0, 20)); // the other names make the renewals take several calls
    scenario.pass(Duration.ofSeconds(2));
    SimNode node = scenario.node(id);
    scenario.partition(node);
    List<Doubt> doubts = new ArrayList<>();
    node.reads().index().read(names.subList(1, 600), view -> doubts.add(view.doubt()));
    scenario.pass(ReadIndex.LIMIT.plusMillis(20));
    assertThat(doubts).hasSize(1).doesNotContainNull();
    scenario.pass(Duration.ofSeconds(5));
    scenario.heal();

    scenario.await("the unread stream expires", () -> master.node().streams().row("s0") == null);
    scenario.pass(Duration.ofSeconds(2));
    assertThat(streams()).isEqualTo(19);
    scenario.await("the others expire too", () -> streams() == 0);
  }

  @Tag("slow")
  @Tag("simulated")
  @ParameterizedTest
  @ValueSource(strings = {"master-0", "master-1", "secondary-0"})
  void aStreamLivesUntilOneTtlAfterItsLastLiveRead(String id) {
    begin(List.of("s"));
    Renewals renewals = scenario.node(id).reads().renewals();
    StreamRow row = master.node().streams().row("s");
    Cancellable first = renewals.keepAlive(row, () -> {});
    Cancellable second = renewals.keepAlive(row, () -> {});
    first.close();
    first.close();
    scenario.pass(Duration.ofSeconds(2 * TTL_SECONDS + 4));
    second.close();
    scenario.pass(Duration.ofSeconds(TTL_SECONDS));
    assertThat(streams()).isOne();
    scenario.await("the stream expires", () -> streams() == 0);
  }

  @Tag("slow")
  @Tag("simulated")
  @ParameterizedTest
  @ValueSource(strings = {"master-0", "master-1", "secondary-0"})
  void aStreamOutlivesThePartitionOfTheOnlyNodeThatUsesIt(String id) {
    begin(List.of("s", "idle"));
    var _ =
        scenario.node(id).reads().renewals().keepAlive(master.node().streams().row("s"), () -> {});
    scenario.partition(scenario.node(id));
    scenario.pass(Duration.ofSeconds(2 * TTL_SECONDS));
    scenario.heal();
    scenario.await("the idle stream expires", () -> master.node().streams().row("idle") == null);
    scenario.pass(Duration.ofSeconds(TTL_SECONDS));
    assertThat(master.node().streams().row("s")).isNotNull();
  }

  @ParameterizedTest
  @ValueSource(strings = {"master-1", "secondary-0"})
  void aNodeThatStaysCutOffSendsItsReadersAwayOneTtlBeforeTheExpiry(String id) {
    begin(List.of("s"));
    AtomicBoolean hasLapsed = new AtomicBoolean();
    var _ =
        scenario
            .node(id)
            .reads()
            .renewals()
            .keepAlive(master.node().streams().row("s"), () -> hasLapsed.set(true));
    scenario.pass(Duration.ofSeconds(1));
    scenario.partition(scenario.node(id));
    scenario.pass(Duration.ofSeconds(TTL_SECONDS / 2));
    assertThat(hasLapsed).isFalse();
    scenario.await("the node gives up", hasLapsed::get);
    scenario.pass(Duration.ofSeconds(TTL_SECONDS));
    assertThat(streams()).isOne();
    scenario.await("the stream expires", () -> streams() == 0);
  }

  private void begin(List<String> names) {
    scenario.start();
    for (String name : names) {
      var create = new StreamWrite.Create(name, false, null, false, TTL_SECONDS, null, false);
      master
          .node()
          .streams()
          .write(create.request(null), _ -> {}, Runnable::run, () -> {}, Runnable::run);
    }
    scenario.await("the streams exist", () -> streams() == names.size());
    scenario.converge();
    scenario.pass(Duration.ofSeconds(1));
  }

  private long streams() {
    return master.node().streams().stats().streams();
  }
}
