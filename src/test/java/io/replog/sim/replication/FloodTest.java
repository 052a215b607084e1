package io.replog.sim.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.AppendOutcome.Appended;
import io.replog.core.WriteConcern;
import io.replog.sim.harness.Scenario;
import io.replog.sim.harness.SimNode;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A client repeats an append after others have pushed its key out of the window. */
class FloodTest {
  private final FloodRun clients = new FloodRun(7);
  private final Scenario run = clients.run;
  private final SimNode first = clients.first;
  private final SimNode second = clients.second;

  @Tag("slow")
  @Tag("simulated")
  @Test
  void aKeyOutlastsAFloodATrimAndTwoTakeovers() {
    long sequence = clients.once(first).firstSequence();
    run.converge();
    for (SimNode next : List.of(second, first)) {
      clients.flood(run.active());
      run.partition(run.active());
      run.awaitMaster(next);
      run.converge();
      run.pass(Duration.ofSeconds(50));
      clients.flood(next);
      run.await("a trim", () -> next.node().log().firstSequence() > sequence);

      assertThat(clients.once(next))
          .extracting(Appended::firstSequence, Appended::replayed, Appended::satisfied)
          .containsExactly(sequence, true, true);
    }

    run.pass(Duration.ofSeconds(200));
    clients.flood(first);
    assertThat(clients.once(first).replayed()).isFalse();
  }

  @Test
  void aRestartedMasterKeepsTheKeysThatItsWindowHad() {
    long sequence = clients.once(first).firstSequence();
    second.kill();
    first.kill();
    first.start();
    run.awaitMaster(first);
    clients.flood(first);

    assertThat(clients.once(first).firstSequence()).isEqualTo(sequence);
  }

  @Test
  void aFloodInTheSameTurnHidesNoKey() {
    var original = clients.send(first);
    var _ = run.appendLater(first, clients.others(), null, new WriteConcern.Copies(1), false);

    assertThat(clients.once(first).replayed()).isTrue();
    assertThat(original.get()).isInstanceOf(Appended.class);
  }

  @Test
  void aKeyOfAnEntryThatWasRolledBackDoesNotAnswer() {
    run.partition(first);
    var _ = clients.send(first);
    run.awaitMaster(second);
    run.commit(second, "instead");
    run.converge();
    run.partition(second);
    run.awaitMaster(first);
    clients.flood(first);

    assertThat(first.node().stats().rolledBack()).isEqualTo(1);
    assertThat(clients.once(first).replayed()).isFalse();
  }
}
