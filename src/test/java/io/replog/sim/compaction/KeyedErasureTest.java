package io.replog.sim.compaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.AppendOutcome;
import io.replog.core.Hash;
import io.replog.core.Refusal;
import io.replog.node.api.CompactionApi;
import io.replog.sim.harness.NetworkConditions;
import io.replog.sim.harness.PlantedPortBug;
import io.replog.sim.harness.Scenario;
import io.replog.sim.harness.SimCluster;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Trace;
import io.replog.sim.harness.Violation;
import io.replog.storage.kept.KeptDirectory;
import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Idempotency keys across an erasure. */
@Tag("slow")
@Tag("simulated")
class KeyedErasureTest {
  private final Set<String> sent = new TreeSet<>();
  private Scenario run;
  private SimNode master;

  @Test
  void noKeyDelaysAnErasureOrIsCommittedTwice() {
    Set<String> met = new TreeSet<>();
    for (int seed = 1; seed <= 3; seed++) {
      KeyedErasureRun random = new KeyedErasureRun(seed);
      Violation found = random.run();
      if (found != null) {
        throw new AssertionError("seed " + seed, found);
      }
      met.addAll(random.met());
    }
    assertThat(met)
        .contains("RESTART", "TAKEOVER", "EMPTY_MASTER", "STANDBY_BEHIND", "RESTORE", "refused");
  }

  @Test
  void aKeyInAKeptFileLeavesTheWindowByItsAge() {
    start(1, 100);
    append("old", "old");
    run.pass(Duration.ofSeconds(15));
    append("new", "new");
    erase();
    restart();
    assertThat(isReplayed("old")).isTrue();
    run.commit(master, "no time counts before the first entry of an epoch");

    run.pass(Duration.ofSeconds(10));
    run.commit(master, "only new entries let the window age");
    assertThat(isReplayed("new")).isTrue();
    assertThat(isReplayed("old")).isFalse();
  }

  @Test
  void aNewMasterLoadsOnlyTheKeysOfTheNewestEntries() {
    start(1, 20);
    append("old", "old");
    for (int i = 0; i < 20; i++) {
      run.commit(master, "filler " + i);
    }
    append("new", "new");
    erase();
    restart();

    assertThat(append("another message", "new").toString()).contains("KeyReused");
    assertThat(isReplayed("new")).isTrue();
    assertThat(isReplayed("old")).isFalse();
  }

  @Test
  void aLostFileHoldsOnlyTheAppendsWithUnknownKeysUntilItIsGivenUp() {
    start(1, 100);
    append("kept", "kept");
    erase();
    append("in the log", "in the log");
    Hash file = master.directory().kept().published().files().getFirst().name();
    run.cluster().nodes().forEach(SimNode::kill);
    run.cluster().nodes().forEach(SimNode::harmDisk);
    run.cluster().nodes().forEach(node -> node.disk().remove(KeptDirectory.path(file)));
    run.cluster().start();
    run.pass(Duration.ofSeconds(5));

    assertThat(append("later", "later"))
        .isEqualTo(
            new AppendOutcome.Refused(
                new Refusal.NotActive(
                    "this master cannot tell yet whether the append repeats an earlier one, because"
                        + " it lacks the kept file "
                        + file)));
    assertThat(isReplayed("in the log")).isTrue();
    run.commit(master, "without a key");

    CompactionApi.GiveUpResult result = run.answer(then -> master.node().giveUpFile(file, then));
    assertThat(result).isEqualTo(CompactionApi.GiveUpResult.Plain.DONE);
    run.pass(Duration.ofSeconds(1));
    assertThat(isReplayed("latest")).isFalse();
  }

  @Test
  void aStandbyThatWasDownDuringTheStepsKnowsTheKeysInKeptFiles() {
    start(2, 100);
    append("kept", "kept");
    SimNode standby = run.node("master-1");
    standby.kill();
    master.node().erase(false, _ -> {});
    run.await("the steps", () -> master.node().log().firstSequence() > 1);

    standby.start();
    run.await("erased", () -> progress().erasedBefore() > 0);
    master.kill();
    master = standby;
    run.awaitMaster(standby);
    run.pass(Duration.ofSeconds(2));
    assertThat(isReplayed("kept")).isTrue();
  }

  private void start(int masters, int windowEntries) {
    var shape =
        new SimCluster.Shape(
                masters, 2, true, windowEntries, NetworkConditions.FINE, 1_000_000, null)
            .withAges(Duration.ofSeconds(masters == 1 ? 20 : 3600), null);
    run = new Scenario(shape, 1, PlantedPortBug.NONE, Trace.off());
    master = run.node("master-0");
    master.setCompacts(true);
    run.start();
    run.pass(Duration.ofSeconds(2));
  }

  private void erase() {
    master.node().erase(false, _ -> {});
    run.await("erased", () -> progress().erasedBefore() > 0);
  }

  private void restart() {
    master.kill();
    master.start();
    run.awaitMaster(master);
    run.pass(Duration.ofSeconds(1));
  }

  private boolean isReplayed(String key) {
    return ((AppendOutcome.Appended) append(key, key)).replayed();
  }

  /** A repetition bypasses the scenario's clients, for which each request is a new append. */
  private AppendOutcome append(String message, String key) {
    if (sent.add(message)) {
      var outcome = run.appendLater(master, message, key);
      run.await("an answer", () -> outcome.get() != null);
      return outcome.get();
    }
    return run.answer(then -> master.node().append(KeyedErasureRun.request(message, key), then));
  }

  private CompactionApi.ErasureProgress progress() {
    return master.node().compaction().progress().erasure();
  }
}
