package io.replog.sim.retention;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.replog.core.AppendOutcome;
import io.replog.node.api.MasterApi.TrimResult;
import io.replog.node.local.DiskSpace;
import io.replog.sim.compaction.TightDiskRun;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Violation;
import io.replog.storage.log.LogFiles;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A log that begins after the boundary gets the missing entries back. */
@Tag("slow")
@Tag("simulated")
class LateLogTest extends LateLogRun {
  LateLogTest() {
    super(7);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 12})
  void aReturningMasterBecomesReadyAndCompactsAfterATakeover(long earlierTrim) {
    diverge(earlierTrim);
    first.start();
    UUID store = first.state().store();
    run.await("readiness", () -> first.node().isReady() && first.node().kept().isExpected());
    run.kept().checkStart(first);
    assertThat(first.state().store()).isEqualTo(store);

    first.powerFailure();
    successor.kill();
    first.start();
    run.kept().checkStart(first);
    assertLeadsAndTrims();
  }

  @Test
  void aStandbyDoesNotLeadWhileItCopies() {
    diverge(12);
    first.start();
    run.await("the first entries", () -> first.disk().exists(LogFiles.segment(boundary())));
    run.cluster()
        .secondaries()
        .forEach(node -> run.cluster().network().slowDown(node.id(), first.id(), 200_000));
    successor.kill();

    long promised = first.state().promisedEpoch();

    run.await("an attempt", () -> first.state().promisedEpoch() > promised);

    run.kept().checkStart(first);
    run.cluster().network().heal();
    assertLeadsAndTrims();
  }

  @Test
  void aMasterThatLearnsOfTheCatalogOnlyByItsTakeoverCopiesWhileItLeads() {
    diverge(12);
    successor.kill();
    first.start();
    run.awaitMaster(first);
    run.pass(Duration.ofSeconds(5));

    run.kept().checkStart(first);
    assertLeadsAndTrims();
  }

  @Test
  void aMasterLeadsWithoutASourceAndASecondaryThatInheritsItsStartIsRepairedToo() {
    diverge(12);
    leadWithoutASource();
    SimNode replaced = run.node("secondary-0");
    run.loseDisk(replaced);
    replaced.start();
    run.await("its copy", () -> start(replaced) == lateStart);
    run.pass(Duration.ofSeconds(3));
    run.commit(first, "meanwhile");
    assertThat(first.node().compaction().progress().heldBy()).contains("has yet to copy");

    run.cluster().withoutFiles().clear();
    run.pass(Duration.ofSeconds(15));

    List.of(first, replaced).forEach(run.kept()::checkStart);
    assertThat(replaced.node().isReady()).isTrue();
    assertLeadsAndTrims();
  }

  @Test
  void aLeadingMasterCopiesIntoItsReserveAndSaysIfThatIsTooSmall() {
    int segmentBytes = 12_000;
    diverge(12);
    first.setSegmentBytes(segmentBytes);
    leadWithoutASource();
    run.pass(Duration.ofSeconds(15));
    assertThat(first.node().compaction().progress().heldBy()).contains("no peer has sent them");

    TightDiskRun.leaveFree(first, segmentBytes / 2);
    run.cluster().withoutFiles().clear();
    run.pass(Duration.ofSeconds(15));
    assertThat(first.node().compaction().progress().heldBy()).contains("yet to copy", "enlarge");

    TightDiskRun.leaveFree(first, DiskSpace.reserveBytes(segmentBytes, 0) - 1);
    run.pass(Duration.ofSeconds(15));
    run.kept().checkStart(first);
    assertThat(run.append(first, "refused")).isInstanceOf(AppendOutcome.Refused.class);
    assertThat(trim(first, first.committed())).isInstanceOf(TrimResult.Done.class);
    run.pass(Duration.ofSeconds(5));
    assertThat(boundary()).isGreaterThan(lateStart);
    run.commit(first, "after the trim");
  }

  @ParameterizedTest
  @ValueSource(strings = {"secondary-0", "master-0"})
  void theLateStartExcusesNoTrimOfAnotherOrARepairedLog(String id) {
    diverge(12);
    first.start();
    run.await("the repair", () -> start(first) == boundary());
    run.pass(Duration.ofSeconds(1));

    assertThat(run.node(id).node().log().trimBefore(lateStart)).isGreaterThan(boundary());

    assertThatThrownBy(() -> run.pass(Duration.ofSeconds(1)))
        .isInstanceOf(Violation.class)
        .hasMessageContaining(id + " has trimmed beyond the boundary");
  }

  private void leadWithoutASource() {
    run.cluster()
        .secondaries()
        .forEach(node -> run.cluster().network().slowDown(node.id(), first.id(), 500_000));
    first.start();
    run.await("the catalog", () -> first.node().kept().published() != null);
    run.cluster().withoutFiles().add(first.id());
    run.cluster().network().heal();
    successor.kill();
    run.awaitMaster(first);
  }

  private void assertLeadsAndTrims() {
    run.awaitMaster(first);
    write(first, 10);
    run.pass(Duration.ofSeconds(2));
    assertThat(trim(first, 45))
        .isInstanceOfSatisfying(
            TrimResult.Done.class, done -> assertThat(done.unfinished()).isFalse());
    assertThat(boundary()).isGreaterThan(lateStart);
  }
}
