package io.replog.sim.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.Records;
import io.replog.node.NodeProbe;
import io.replog.node.api.Faults;
import io.replog.node.replicator.Replicators;
import io.replog.node.replicator.SecondaryReplicator;
import io.replog.sim.harness.Scenario;
import io.replog.sim.harness.SimNode;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.aggregator.ArgumentsAccessor;
import org.junit.jupiter.params.provider.CsvSource;

/** Which secondaries count for what, at a master that has one secondary in each state. */
@Tag("slow")
@Tag("simulated")
class ReplicatorsTest {
  private static final List<String> STATES =
      List.of("well", "suspected", "silent", "full", "stalled", "catching up");

  private static Replicators replicators;
  private static long last;

  @BeforeAll
  static void makeSecondariesSick() throws ReflectiveOperationException {
    Scenario scenario = new Scenario(1, STATES.size());
    scenario.cluster().nodes().forEach(node -> node.setCompacts(true));
    scenario.start();
    SimNode master = scenario.node("master-0");
    SimNode late = scenario.node(id("catching up"));
    scenario.loseDisk(late);
    scenario.commit(master, "before");
    late.start();
    late.switchFaults(Faults.delayed(Duration.ofMinutes(1)));
    scenario.pass(Duration.ofSeconds(3));
    scenario.node(id("full")).switchFaults(Records.with(Faults.NONE, "diskFull", true));
    scenario.node(id("stalled")).diskWaits().hang();
    scenario.node(id("silent")).pause();

    scenario.appendLater(master, "after", null);
    scenario.pass(Duration.ofSeconds(6));
    scenario.node(id("suspected")).pause();
    scenario.pass(Duration.ofMillis(1200));
    replicators = NodeProbe.replicators(master.node());
    last = master.mirror().last();
  }

  @AfterAll
  static void release() {
    replicators = null;
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # condition     | well | suspected | silent | full | stalled | catching up
          canStoreEntries | yes  | yes       | no     | no   | yes     | no
          isReliable      | yes  | yes       | no     | no   | no      | no
          isFollowing     | yes  | yes       | no     | yes  | yes     | no
          canStandIn      | yes  | yes       | no     | no   | yes     | no
          canFetchFiles   | yes  | yes       | no     | no   | yes     | no
          isAnswering     | yes  | yes       | no     | yes  | yes     | yes
          isHealthy       | yes  | no        | no     | no   | yes     | no
          canBeReconciled | yes  | yes       | no     | no   | no      | no
          isQuick         | yes  | yes       | no     | no   | no      | no
          hasStored       | yes  | yes       | no     | no   | yes     | no
          """)
  void eachConditionCountsItsOwnSecondaries(ArgumentsAccessor row) {
    Predicate<SecondaryReplicator> condition = conditionNamed(row.getString(0));

    assertThat(STATES)
        .map(state -> condition.test(replicators.byNode(id(state))) ? "yes" : "no")
        .as("%s of %s", row.getString(0), STATES)
        .isEqualTo(row.toList().subList(1, row.size()));
  }

  @Test
  void aFullSecondaryCanBeReconciledIfItLacksNothing() {
    SecondaryReplicator full = replicators.byNode(id("full"));
    long stored = full.progress().stored();

    assertThat(replicators.canBeReconciled(full, stored, stored)).isTrue();
  }

  @Test
  void besideAVacantSeatBothQuorumsNeedThreeOfSixSeats() {
    assertThat(replicators.isWriteQuorum(replicators::isReliable)).isFalse();
    assertThat(replicators.isWriteQuorum(replicators::canStoreEntries)).isTrue();
    assertThat(replicators.isTakeoverQuorum(replicators::isReliable)).isFalse();
    assertThat(replicators.isTakeoverQuorum(replicators::canStoreEntries)).isTrue();
  }

  private static Predicate<SecondaryReplicator> conditionNamed(String name) {
    return switch (name) {
      case "canStoreEntries" -> replicators::canStoreEntries;
      case "isReliable" -> replicators::isReliable;
      case "isFollowing" -> replicators::isFollowing;
      case "canStandIn" -> replicators::canStandIn;
      case "canFetchFiles" -> replicators::canFetchFiles;
      case "isAnswering" -> replicators::isAnswering;
      case "isHealthy" -> replicators::isHealthy;
      case "canBeReconciled" -> one -> replicators.canBeReconciled(one, 0, last);
      case "isQuick" -> one -> replicators.isQuick(one, last);
      case "hasStored" -> one -> replicators.hasStored(one, last);
      default -> throw new IllegalArgumentException(name);
    };
  }

  private static String id(String state) {
    return "secondary-" + STATES.indexOf(state);
  }
}
