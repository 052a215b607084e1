package io.replog.sim.compaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.config.NodeSettings;
import io.replog.sim.harness.Scenario;
import io.replog.sim.harness.SimNode;
import io.replog.sim.mutations.MutationTest;
import io.replog.sim.streams.StreamWrite;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * When a secondary with little room stops the writes of a cluster that compacts. {@link
 * MutationTest} simulates both runs of {@link TightDiskRun}, in which it must not.
 */
@Tag("slow")
@Tag("simulated")
class TightDiskTest {
  @Test
  void theReserveHoldsIfNobodyMayBeLeftBehind() {
    assertRefusedFor(
        "secondary-0", new TightDiskRun(1, NodeSettings.Retention.NEVER).reachReserve());
  }

  @Test
  void theReserveHoldsOnceTheMajorityNeedsTheSecondary() {
    Scenario run = new TightDiskRun(1).reachReserve();
    run.node("secondary-1").kill();
    assertRefusedFor("secondary-0", run);
  }

  @Test
  void aDeletionFreesAllDisksAfterTheSmallestHasUsedUpItsReserve() {
    TightDiskRun disks = new TightDiskRun(1);
    Scenario run = disks.start();
    SimNode master = run.active();
    SimNode smallest = run.node("secondary-0");
    disks.fill("stays", 3);
    disks.fill("old", 14);
    run.pass(Duration.ofSeconds(12));
    TightDiskRun.leaveFree(smallest, 100);
    TightDiskRun.leaveFree(run.node("secondary-1"), 4000);
    assertRefusedFor("secondary-1", run);

    disks.write(new StreamWrite.Delete("old"));
    run.pass(Duration.ofSeconds(20));

    run.commit(master, "goes on");
    run.await(
        "the return",
        () -> smallest.committed() == master.committed() && smallest.node().isReady());
  }

  @Test
  void appendsLeaveRoomForTheFilesThatAMasterStillFetches() {
    assertThat(new SmallMasterRun().writes()).isNull();
  }

  @Test
  void aBackfillThatDoesNotFitSparesTheReserveAndGoesOnAfterDeletions() {
    assertThat(new SmallMasterRun().tooSmall()).isNull();
  }

  @Test
  void aTrimGetsItsFilesAlthoughTheBackfillHasReachedTheReserve() {
    new SmallMasterRun().trimOfTheOldestStreams();
  }

  @Test
  void aTrimWhoseFilesDoNotFitLeavesRoomForDeletions() {
    new SmallMasterRun().trimBeyondTheDisk();
  }

  @Test
  void aFullSecondaryMakesRoomBeforeTheEmptyMasterHasAnyKeptFile() {
    assertThat(new TightDiskRun(2).returnToEmptyMaster(true)).isNull();
  }

  private static void assertRefusedFor(String node, Scenario run) {
    run.pass(Duration.ofSeconds(1));
    assertThat(run.append(run.active(), "refused")).asString().contains("DiskFull", node);
  }
}
