package io.replog.sim.retention;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import io.replog.config.CompactionMode;
import io.replog.core.stream.StreamOutcome;
import io.replog.node.api.StorageApi.Oldest;
import io.replog.node.api.StorageApi.Reason;
import io.replog.node.api.StorageApi.Usage;
import io.replog.sim.SimulatorMain;
import io.replog.sim.harness.NetworkConditions;
import io.replog.sim.harness.PlantedPortBug;
import io.replog.sim.harness.Scenario;
import io.replog.sim.harness.SimCluster;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Trace;
import io.replog.sim.streams.StreamWrite;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** The master names what holds its oldest entry, and the remedy that it names frees the entry. */
class OldestEntryTest {
  private static final Duration THREE_ROUNDS = Duration.ofSeconds(31);

  private Scenario run;
  private SimNode master;

  @Test
  void aDeletedStreamStaysWhileCompactionIsTurnedOff() {
    start(null, 1);
    write(new StreamWrite.Create("old", false, "kept", false, null, null, false));
    for (int i = 0; i < 30; i++) {
      write(new StreamWrite.Create("brief", false, "x".repeat(600), false, null, null, false));
      write(new StreamWrite.Delete("brief"));
    }
    assertHeld(
        Reason.NO_RETENTION, false, "no retention", "remove replog.compaction.enabled=false");
    for (SimNode node : run.cluster().nodes()) {
      Usage usage = node.node().storage();
      assertThat(usage.logBytes()).isGreaterThan(30 * 600);
      assertThat(usage.freeBytes()).isEqualTo(node.disk().usableBytes());
      assertThat(usage.oldest() != null).isEqualTo(node.activeEpoch() > 0);
    }
    long before = master.node().storage().logBytes();

    master.kill();
    master.setCompaction(CompactionMode.WITH_STREAMS);
    run.converge();
    assertHeld(Reason.LIVE_DATA, false, "the newest segments", "replog erase");
    assertThat(master.node().storage().logBytes()).isLessThan(before);
    assertThat(master.node().storage().keptBytes()).isPositive();
    assertThat(oldest().sequence()).as("the append to the old stream").isEqualTo(2);

    run.node("secondary-1").kill();
    assertHeld(Reason.COMPACTION, true, "secondary-1 is absent", "start it");
  }

  @Test
  void theDeadBytesOfTheActiveSegmentCount() {
    startWithDefaults(1);
    write(new StreamWrite.Create("brief", false, "x".repeat(1200), false, null, null, false));
    assertHeld(Reason.LIVE_DATA, false, "too little dead data", "delete or cut streams");
    assertThat(master.node().log().view().sealed()).isEmpty();

    write(new StreamWrite.Delete("brief"));
    assertHeld(Reason.LIVE_DATA, false, "or a disk runs low, so nothing needs doing", "erase");
    assertThat(master.node().compaction().progress().deadBytes()).isBetween(1200L, 2000L);
    assertThat(oldest().heldBy()).containsPattern("which have 1\\.\\d KiB of dead data");
  }

  @Test
  void aFewDeadBytesAreNoReasonForAnErasure() {
    start(null, 1);
    master.kill();
    master.setCompaction(CompactionMode.WITH_STREAMS);
    master.setSegmentBytes(1 << 17);
    run.converge();
    write(new StreamWrite.Create("brief", false, "x".repeat(1200), false, null, null, false));
    run.pass(THREE_ROUNDS);
    write(new StreamWrite.Delete("brief"));

    assertHeld(Reason.LIVE_DATA, false, "too little dead data", "delete or cut streams");
    assertThat(master.node().compaction().progress().deadBytes()).isGreaterThan(1200L);
  }

  @Test
  void theWindowKeepsDeadBytesWithoutAWarning() {
    startWithDefaults(10_000);
    run.appendLater(master, "first", "key");
    for (int i = 0; i < 30; i++) {
      write(new StreamWrite.Create("brief", false, "x".repeat(600), false, null, null, false));
      write(new StreamWrite.Delete("brief"));
    }

    assertHeld(Reason.DEDUPLICATION, false, "window keeps message 1,", "lower");
    assertThat(oldest().heldBy()).contains("10000 entries follow", "nothing needs doing");
    assertThat(master.node().compaction().progress().heldBy()).isNull();
  }

  @Test
  void aStreamHoldsRetentionUntilItIsDeleted() {
    start(4000L, 1);
    write(new StreamWrite.Create("a; b", false, "kept", false, null, null, false));
    fill();
    assertHeld(Reason.STREAM, true, "the stream a", "delete it");
    assertThat(oldest().heldBy()).endsWith("needs the entries from 2 on");

    write(new StreamWrite.Delete("a; b"));
    assertHeld(Reason.RETENTION, false, "the retention", "replog.retention.bytes");
    assertThat(oldest().sequence()).isGreaterThan(1);
  }

  @Test
  void aSecondaryHoldsRetentionUntilItIsBack() {
    start(4000L, 1);
    run.node("secondary-1").kill();
    fill();
    assertHeld(Reason.SECONDARY, true, "secondary-1", "start that secondary");

    run.node("secondary-1").start();
    assertHeld(Reason.RETENTION, false, "the retention", "replog.retention.bytes");
    assertThat(oldest().sequence()).isGreaterThan(1);
  }

  @Test
  void aKeyInTheDeduplicationWindowHoldsRetention() {
    start(4000L, 10_000);
    run.appendLater(master, "first", "key");
    fill();
    assertHeld(Reason.DEDUPLICATION, true, "window", "replog.deduplication-window.bytes");
  }

  private void start(@Nullable Long retainedBytes, int windowEntries) {
    SimulatorMain.quiet(Level.OFF);
    var shape =
        new SimCluster.Shape(
            1, 2, true, windowEntries, NetworkConditions.FINE, 1_000_000, retainedBytes);
    run = new Scenario(shape, 7, PlantedPortBug.NONE, Trace.off());
    master = run.node("master-0");
    run.start();
  }

  private void startWithDefaults(int windowEntries) {
    start(null, windowEntries);
    master.kill();
    master.setCompaction(CompactionMode.WITH_STREAMS);
    run.converge();
  }

  private void fill() {
    for (int i = 0; i < 30; i++) {
      run.commit(master, i + "x".repeat(600));
    }
  }

  private void write(StreamWrite write) {
    StreamOutcome outcome =
        run.answer(
            then ->
                master
                    .node()
                    .streams()
                    .write(write.request(null), then, Runnable::run, () -> {}, Runnable::run));
    assertThat(outcome).isNotInstanceOf(StreamOutcome.Failed.class);
  }

  private void assertHeld(Reason reason, boolean isStuck, String cause, String remedy) {
    run.pass(THREE_ROUNDS);
    assertThat(oldest().reason()).as("%s", oldest()).isEqualTo(reason);
    assertThat(oldest().stuck()).isEqualTo(isStuck);
    assertThat(oldest().heldBy()).contains(cause);
    assertThat(oldest().remedy()).contains(remedy);
  }

  private Oldest oldest() {
    return master.node().storage().oldest();
  }
}
