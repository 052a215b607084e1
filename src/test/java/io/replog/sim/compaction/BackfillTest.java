package io.replog.sim.compaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.replog.core.AppendOutcome;
import io.replog.history.Reach;
import io.replog.history.Result;
import io.replog.node.NodeProbe;
import io.replog.node.api.CompactionApi;
import io.replog.node.api.MasterApi.ReceiptResult;
import io.replog.node.api.MasterApi.TrimResult;
import io.replog.node.api.StreamApi;
import io.replog.sim.harness.SimNode;
import io.replog.sim.streams.StreamWrite;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.KeptDirectory;
import io.replog.storage.kept.KeptFileException;
import io.replog.storage.kept.ServedCatalog;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Directed runs of masters that lack kept files. Their backfill is held back: they fetch only what
 * something waits for. {@link KeptInvariants} checks every turn too.
 */
@Tag("slow")
@Tag("simulated")
class BackfillTest extends BackfillRun {
  @Test
  void aNewStandbyIsReadyAndLeadsWithOnlyTheTailAndTheCatalog() {
    compacted(2);
    replace(second);
    run.await("readiness", second.node()::isReady);
    assertHasOnlyTheTail(second);
    assertThat(read(second)).isEqualTo(old);

    first.stop();
    run.awaitMaster(second);
    run.commit(second, "after the takeover");
    assertHasOnlyTheTail(second);
    assertThat(status(second).backfill().bytes()).isEqualTo(bytesOf(catalog(second)));

    second.holdBackfill(false);
    run.await("all files", () -> status(second).missing().isEmpty());
    assertThat(second.node().storage().keptBytes()).isEqualTo(bytesOf(catalog(second)));
    assertThat(status(second).backfill()).isNull();
  }

  @Test
  void afterTheLossOfAllMastersTheNewOneServesAndCompactsWithoutTheFiles() {
    compacted(2);
    SimNode master = loseAllMasters();
    assertHasOnlyTheTail(master);
    assertThat(read(master)).isEqualTo(old);
    assertThat(master.node().wholeLog().messages().read(firstMessage(master)))
        .isInstanceOf(Result.Found.class);

    List<Catalog.File> before = catalog(master).files();
    long end = master.committed();
    grow(30);
    run.await("steps", () -> master.node().log().firstSequence() > end);
    assertThat(before).noneMatch(file -> master.disk().exists(KeptDirectory.path(file.name())));
    assertThat(read(master)).isEqualTo(old);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aReadWaitsForTheCatalogOfANewMaster(boolean readsMessage) {
    StreamApi.Lookup lookup = leadWithoutCatalog();
    long message = firstMessage(second);
    assertThat(second.node().wholeLog().remoteReaders()).isNotNull();
    assertThat(second.node().wholeLog().lookup(Reach.OLD).find(message))
        .isInstanceOf(Result.NeedsSlowerThread.class);
    run.later(Duration.ofSeconds(1), run.cluster().withoutFiles()::clear);

    if (readsMessage) {
      assertThat(second.node().wholeLog().messages().read(message))
          .isInstanceOf(Result.Found.class);
    } else {
      assertThat(read(second, lookup)).isEqualTo(old);
    }
  }

  @Test
  void aCatalogThatStaysAwayFailsAReadWithinSecondsButIsNoDamage() {
    StreamApi.Lookup lookup = leadWithoutCatalog();
    long began = run.clock().nowNanos();

    assertIsYetToCome(() -> read(second, lookup));

    assertThat(Duration.ofNanos(run.clock().nowNanos() - began).toSeconds()).isEqualTo(3);
  }

  @Test
  void aNewSecondaryCallsNoFileDamagedThatItStillFetches() {
    compacted(2);
    SimNode secondary = run.node("secondary-0");
    long message = firstMessage(secondary);
    replace(secondary);
    run.await("the fence", () -> secondary.node().kept().isExpected() && secondary.committed() > 0);
    assertThat(catalog(secondary)).isNull();
    assertIsYetToCome(() -> secondary.node().wholeLog().messages().read(message));

    run.await("the catalog", () -> catalog(secondary) != null);
    assertIsYetToCome(() -> secondary.node().wholeLog().messages().read(message));
  }

  /** Returns the old stream as a master has it that takes writes, but lacks the catalog. */
  private StreamApi.Lookup leadWithoutCatalog() {
    compacted(2);
    run.loseDisk(first);
    replace(second);
    run.cluster().withoutFiles().add(second.id());
    run.awaitMaster(second);
    run.commit(second, "a write");
    StreamApi.Lookup lookup = lookUp(second);
    assertThat(catalog(second)).isNull();
    return lookup;
  }

  private static void assertIsYetToCome(ThrowingCallable read) {
    assertThatThrownBy(read)
        .isInstanceOfSatisfying(KeptFileException.class, e -> assertThat(e.isYetToCome()).isTrue());
  }

  @Test
  void withoutCompactionAStandbyCopiesTheWholeLog() {
    create(2);
    run.start();
    grow(ROUNDS);
    replace(second);
    run.converge();
    assertThat(second.node().log().firstSequence()).isOne();
    assertThat(second.node().storage().logBytes()).isGreaterThan(ROUNDS * 600);
  }

  @Test
  void oneSecondaryCoversNothingSoAStandbyFetchesAllFilesFirst() {
    compacted(1);
    replace(second);
    run.await("readiness", second.node()::isReady);
    assertThat(status(second).missing()).isEmpty();
  }

  @Test
  void aStandbyWhoseFilesWouldExceedThePodsLimitIsNotReady() {
    standbysLimit = 20_000;
    compacted(2);
    replace(second);
    assertThat(run.becomes(Duration.ofSeconds(10), second.node()::isReady)).isFalse();
    assertThat(status(second).backfill().bytes()).isGreaterThan(standbysLimit);
  }

  @Test
  void aStandbyIsReadyOnlyOnceItsDiskHasRoomForTheFiles() {
    compacted(2);
    run.loseDisk(second);
    second.disk().setCapacity(bytesOf(catalog(first)));
    second.start();
    assertThat(run.becomes(Duration.ofSeconds(10), second.node()::isReady)).isFalse();
    second.disk().setCapacity(Long.MAX_VALUE);
    run.await("readiness", second.node()::isReady);
    assertHasOnlyTheTail(second);
  }

  @Test
  void aStandbyOnAnEmptyDirIsReadyEarlyOnlyIfTheFilesLeaveFifteenPercentFree() {
    isStandbyOnEmptyDir = true;
    compacted(2);
    long files = bytesOf(catalog(first));
    run.loseDisk(second);
    second.disk().setCapacity(100 * files);
    second.disk().setOtherBytes(85 * files);
    second.start();
    assertThat(run.becomes(Duration.ofSeconds(10), second.node()::isReady)).isFalse();
    assertThat(second.node().storage().evictionBytes()).isEqualTo(15 * files);

    second.disk().setOtherBytes(82 * files);
    run.await("readiness", second.node()::isReady);
    assertHasOnlyTheTail(second);

    second.disk().setOtherBytes(95 * files);
    run.loseDisk(first);
    run.awaitMaster(second);
    grow(1); // kind and minikube never evict, so the writes go on
  }

  /** The rule for {@code status} and the alert warn below four thirds of the eviction's bytes. */
  @Test
  void theFiguresOfAnEmptyDirWarnAtFourFifthsOfThePodsLimitOrOfTheDisk() {
    isStandbyOnEmptyDir = true;
    standbysLimit = 200_000;
    create(2);
    second.disk().setCapacity(100_000_000);
    run.start();
    run.pass(Duration.ofSeconds(1));
    var usage = second.node().storage();
    assertThat(usage.freeBytes()).isEqualTo(200_000 - usage.logBytes()).isGreaterThan(40_000);
    assertThat(usage.evictionBytes()).isEqualTo(30_000);

    second.disk().setOtherBytes(81_000_000);
    run.pass(Duration.ofSeconds(1));
    assertThat(second.node().storage().freeBytes()).isBetween(18_000_000L, 19_000_000L);
    assertThat(second.node().storage().evictionBytes()).isEqualTo(15_000_000);

    second.disk().setOtherBytes(0);
    for (int i = 0; i < 300 && usage.logBytes() <= 200_000; i++) {
      grow(1); // the limit refuses no write
      usage = second.node().storage();
      assertThat(usage.freeBytes() < usage.evictionBytes() / 3 * 4)
          .isEqualTo(usage.logBytes() > 160_000);
    }
    assertThat(usage.freeBytes()).isZero();
  }

  @Test
  void aSecondarysReportCountsForAMinuteAndAReadyStandbyStaysReady() {
    compacted(2);
    for (int seconds : List.of(20, 70)) {
      run.loseDisk(second);
      second.disk().setCapacity(bytesOf(catalog(first))); // delays the readiness
      second.start();
      run.pass(Duration.ofSeconds(3));
      NodeProbe.stopFetching(second.node(), true);
      run.node("secondary-0").kill();
      run.pass(Duration.ofSeconds(seconds));
      second.disk().setCapacity(Long.MAX_VALUE);
      run.pass(Duration.ofSeconds(70));
      assertThat(second.node().isReady()).as("after %d s", seconds).isEqualTo(seconds < 60);
      run.converge();
    }
  }

  @Test
  void readsGoOnWhenASecondaryDiesAndFailWhenNoneIsLeft() {
    compacted(2);
    SimNode master = loseAllMasters();
    NodeProbe.stopFetching(master.node(), true);
    long message = firstMessage(master);
    StreamApi.Lookup lookup = lookUp(master);
    run.node("secondary-0").kill();
    assertThat(read(master, lookup)).isEqualTo(old);
    assertHasOnlyTheTail(master);

    run.node("secondary-1").kill();
    run.pass(Duration.ofSeconds(10));
    assertThatThrownBy(() -> master.node().wholeLog().messages().read(message))
        .isInstanceOfSatisfying(KeptFileException.class, e -> assertThat(e.isYetToCome()).isTrue());
  }

  @Test
  void theBackfillEndsItsRestsWhenTheCoverageEnds() {
    compacted(2);
    SimNode master = loseAllMasters();
    run.node("secondary-0").kill();
    run.await("all files", () -> status(master).missing().isEmpty());
  }

  @Test
  void aReadTakesADamagedBlockFromTheOtherSecondaryWhichRepairsTheFirst() {
    compacted(2);
    SimNode master = loseAllMasters();
    SimNode damaged = run.node("secondary-0");
    damaged.harmDisk();
    for (Catalog.File file : catalog(master).files()) {
      damaged.disk().damage(KeptDirectory.path(file.name()), (int) file.bytes() - 9, 1);
    }
    long changes = damaged.node().kept().directory().changes();
    assertThat(read(master)).isEqualTo(old);
    run.await(
        "a repair",
        () ->
            damaged.node().kept().directory().changes() > changes
                && status(damaged).missing().isEmpty());
  }

  @Test
  void aStandbyReadsAFileThatAStepHasJustReplacedFromTheNextCatalog() {
    compacted(2);
    replace(second);
    run.await("readiness", second.node()::isReady);
    StreamApi.Lookup lookup = lookUp(second);
    ServedCatalog outdated = catalog(second);
    NodeProbe.stopFetching(second.node(), true);
    var _ = run.<TrimResult>answer(then -> first.node().trim(outdated.boundary().sequence(), then));
    assertThat(catalog(first).files()).doesNotContain(outdated.files().getFirst());
    assertThat(catalog(second)).isEqualTo(outdated);

    run.later(Duration.ofSeconds(1), () -> NodeProbe.stopFetching(second.node(), false));
    assertThat(read(second, lookup)).isEqualTo(old);
  }

  @Test
  void theBackfillBeginsWithTheNewestFileAndUsesEverySecondary() {
    compacted(3);
    SimNode master = loseAllMasters();
    Set<String> sources = new HashSet<>();
    for (SimNode secondary : run.cluster().secondaries()) {
      secondary
          .disk()
          .onOpen(
              path -> {
                if (path.matches("kept/.{64}")) {
                  sources.add(secondary.id());
                }
              });
    }
    List<Catalog.File> files = catalog(master).files();
    KeptDirectory directory = master.node().kept().directory();
    master.holdBackfill(false);
    run.await("a file", () -> files.stream().anyMatch(file -> directory.has(file.name())));
    assertThat(directory.has(files.getLast().name())).isTrue();
    run.await("all files", () -> status(master).missing().isEmpty());
    assertThat(sources).hasSize(3);
  }

  @Test
  void aReplacedSecondaryFillsFromTheOtherOneAndReportsNoProblem() {
    compacted(2);
    SimNode master = loseAllMasters();
    NodeProbe.stopFetching(master.node(), true);
    SimNode replaced = run.node("secondary-0");
    run.loseDisk(replaced);
    replaced.start();
    run.await(
        "all files",
        () -> {
          assertThat(
                  NodeProbe.reportedProblem(master.node(), replaced.id(), replaced.state().store()))
              .isNull();
          return replaced.node().isReady();
        });
    run.awaitSeats(master, 2);
    assertThat(read(replaced)).isEqualTo(old);
    assertHasOnlyTheTail(master);
  }

  @Test
  void aSeatGoesAtOnceIfTheOthersCoverTheCatalogAndOtherwiseAfterTheBackfill() {
    compacted(3);
    SimNode master = loseAllMasters();
    NodeProbe.stopFetching(master.node(), true);
    run.cluster().removeMember(run.node("secondary-2"));
    run.awaitSeats(master, 2);

    run.cluster().removeMember(run.node("secondary-1"));
    run.pass(Duration.ofSeconds(10));
    assertThat(master.state().membership().newest().seats()).hasSize(2);
    assertThat(status(master).backfill().awaitedBy()).isEqualTo("the removal of secondary-1");
    NodeProbe.stopFetching(master.node(), false);
    run.awaitSeats(master, 1);
    assertThat(status(master).missing()).isEmpty();
  }

  @Test
  void aMasterWithoutFilesCommitsNoInheritedRemovalThatLeavesAMinority() {
    compacted(2);
    replace(second);
    run.await("readiness", second.node()::isReady);
    run.cluster().withoutFiles().add(second.id());
    run.cluster().removeMember(run.node("secondary-1"));
    SimNode staying = run.node("secondary-0");
    run.await("the proposal", () -> staying.state().membership().proposed() != null);
    first.kill();
    run.awaitMaster(second);
    run.pass(Duration.ofSeconds(10));
    assertThat(second.state().membership().committed().seats()).hasSize(2);

    run.cluster().withoutFiles().clear();
    run.awaitSeats(second, 1);
    assertThat(status(second).missing()).isEmpty();
  }

  @Test
  void aTrimWaitsForTheFilesWithItsMessages() {
    compacted(2);
    SimNode master = loseAllMasters();
    long before = catalog(master).files().get(3).end().sequence();
    List<Catalog.File> later =
        master.node().kept().directory().readCatalog(catalog(master).name()).filesFrom(before);
    NodeProbe.stopFetching(master.node(), true);
    TrimResult.Done held =
        (TrimResult.Done) run.<TrimResult>answer(then -> master.node().trim(before, then));
    assertThat(held.unfinished()).isTrue();
    assertThat(held.heldBy()).contains(master.id() + " does not have all kept files yet");

    NodeProbe.stopFetching(master.node(), false);
    run.await("the trim", () -> catalog(master).localFilesWithMessagesBefore(before).isEmpty());
    assertThat(later).noneMatch(file -> master.node().kept().directory().has(file.name()));
  }

  @Test
  void anErasureWaitsForAllFilesAndSaysSo() {
    compacted(2);
    SimNode master = loseAllMasters();
    NodeProbe.stopFetching(master.node(), true);
    write(new StreamWrite.Delete("old"));
    var _ = run.<CompactionApi.EraseResult>answer(then -> master.node().erase(false, then));
    run.pass(Duration.ofSeconds(20));
    assertThat(status(master).progress().erasure().waitsFor()).contains("still fetches");
    assertThat(status(master).backfill().awaitedBy()).isEqualTo("an erasure");

    NodeProbe.stopFetching(master.node(), false);
    first.start(); // an erasure waits for the standbys too
    run.await("the erasure", () -> status(master).progress().erasure().erasedBefore() > 0);
    assertThat(catalog(master).files()).allMatch(file -> file.streamBytes() == 0);
  }

  @Test
  void afterAnErasureAStandbyAlsoNeedsTheFilesOfTheDeduplicationWindow() {
    compacted(2);
    var keyed = run.appendLater(first, "keyed", "key");
    run.await("the append", () -> keyed.get() != null);
    var _ = run.<CompactionApi.EraseResult>answer(then -> first.node().erase(false, then));
    run.await("the erasure", () -> status(first).progress().erasure().erasedBefore() > 0);
    replace(second);
    run.await("the fence", () -> second.state().usesKeptFiles()); // until then, it only forwards
    run.await("readiness", second.node()::isReady);
    List<Catalog.File> files = catalog(second).files();
    assertThat(second.node().kept().directory().has(files.getLast().name())).isTrue();
    assertThat(status(second).missing()).hasSizeGreaterThan(files.size() * 3 / 4);

    run.cluster().withoutFiles().add(second.id());
    first.stop();
    run.awaitMaster(second);
    run.pass(Duration.ofSeconds(1));
    var repeated = run.appendLater(second, "keyed", "key");
    run.await("the repetition", () -> repeated.get() != null);
    assertThat(((AppendOutcome.Appended) repeated.get()).replayed()).isTrue();
  }

  @Test
  void aReceiptWaitsForTheFileOfItsMessage() {
    compacted(3);
    SimNode master = loseAllMasters();
    long message = firstMessage(master);
    ReceiptResult result =
        run.answer(
            then -> {
              var _ = master.node().receipt(message, "", Duration.ofSeconds(5), then);
            });
    assertThat(((ReceiptResult.Given) result).receipt().get().orElseThrow().message())
        .startsWith("message 1");
  }
}
