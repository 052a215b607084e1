package io.replog.storage.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.replog.storage.DataDirectory;
import io.replog.storage.Fate;
import io.replog.storage.FrameSource;
import io.replog.storage.SimDisk;
import io.replog.storage.SimulatedCrash;
import io.replog.storage.disk.DirectoryLockLostException;
import io.replog.storage.disk.DiskFailedException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class GroupCommitTest {
  private final SimDisk disk = new SimDisk("data");
  private final FrameSource source = new FrameSource();
  private final Queue<Runnable> syncThread = new ArrayDeque<>();
  private final List<SyncResult> results = new ArrayList<>();
  private DataDirectory directory;
  private SegmentedLog log;
  private final FsyncTimes times = new FsyncTimes(System::nanoTime);
  private GroupCommit commit;

  @BeforeEach
  void open() {
    directory = DataDirectory.open(disk, "s", UUID::randomUUID, LogOptions.DEFAULT);
    directory.saveState(directory.state().withCluster(FrameSource.CLUSTER));
    log = directory.log();
    commit = directory.groupCommit(syncThread::add, times, results::add);
  }

  private void append(String message) {
    log.append(source.next(message));
  }

  private void round() {
    syncThread.remove().run();
  }

  @Test
  void aRoundMakesAllEarlierAppendsDurable() {
    append("one");
    commit.request();
    append("two");
    round();
    assertThat(results)
        .containsExactly(new SyncResult.Durable(2, source.lastHash(), log.generation()));
    assertThat(log.mark().durableSequence()).isEqualTo(2);
    disk.crash(Fate.LOST, new SplittableRandom(1));
    try (DataDirectory again =
        DataDirectory.open(disk, "s", UUID::randomUUID, LogOptions.DEFAULT)) {
      assertThat(again.log().lastSequence()).isEqualTo(2);
    }
  }

  @Test
  void requestsDuringARoundCauseOneMoreRound() {
    append("one");
    commit.request();
    commit.request();
    commit.request();
    assertThat(syncThread).hasSize(1);
    round();
    assertThat(syncThread).hasSize(1);
    round();
    assertThat(syncThread).isEmpty();
    assertThat(results).hasSize(2);
  }

  @Test
  void theTimeOfARoundCountsFromItsRequest() {
    append("one");
    assertThat(times.read().runningMillis()).isZero();
    commit.request();
    await().until(() -> times.read().runningMillis() > 0);
    round();
    assertThat(times.read().runningMillis()).isZero();
  }

  @Test
  void aRoundWithoutNewEntriesDoesNotTouchTheDisk() {
    append("one");
    commit.request();
    round();
    long operations = disk.operations();
    commit.request();
    round();
    assertThat(disk.operations()).isEqualTo(operations);
    assertThat(results.getLast()).isEqualTo(results.getFirst());
  }

  @Test
  void anAppendCostsOneFsync() {
    append("one");
    commit.request();
    round();
    append("two");
    long forces = disk.forces();
    commit.request();
    round();
    assertThat(disk.forces()).isEqualTo(forces + 1);
    assertThat(log.mark().durableSequence()).isEqualTo(2);
    assertThat(log.savedMark().durableSequence()).isZero();
  }

  @Test
  void theMarkIsSavedAfterTheEntriesWereReportedAsDurable() {
    append("one");
    commit.saveMark(1, source.lastHash());
    disk.crashAtOperation(3);
    assertThatThrownBy(this::round).isInstanceOf(SimulatedCrash.class);
    assertThat(results).hasSize(1);
    disk.crash(Fate.LOST, new SplittableRandom(1));
    try (DataDirectory again =
        DataDirectory.open(disk, "s", UUID::randomUUID, LogOptions.DEFAULT)) {
      assertThat(again.lostTail()).isNull();
      assertThat(again.log().lastSequence()).isEqualTo(1);
      assertThat(again.log().mark().committedSequence()).isZero();
    }
  }

  @Test
  void anIdleLogSavesItsMarkOnce() {
    append("one");
    append("two");
    commit.request();
    round();
    commit.saveMark(1, source.hashAt(1));
    round();
    assertThat(log.savedMark()).isEqualTo(log.mark());
    assertThat(log.savedMark().durableSequence()).isEqualTo(2);
    assertThat(log.savedMark().committedHash()).isEqualTo(source.hashAt(1));
    commit.saveMark(1, source.hashAt(1));
    assertThat(syncThread).isEmpty();
  }

  @Test
  void aFailedFsyncIsReportedOnceAndNeverRetried() {
    append("one");
    disk.failNextForce();
    commit.request();
    round();
    assertThat(results).hasSize(1);
    assertThat(results.getFirst()).isInstanceOf(SyncResult.SyncFailed.class);
    commit.request();
    assertThat(syncThread).isEmpty();
    assertThat(log.mark().durableSequence()).isZero();
    assertThatThrownBy(() -> append("two"))
        .isInstanceOf(DiskFailedException.class)
        .hasMessageContaining("restart needed");
    assertThatThrownBy(() -> log.truncateAfter(0)).isInstanceOf(DiskFailedException.class);
    assertThatThrownBy(() -> directory.saveState(directory.state()))
        .isInstanceOf(DiskFailedException.class);
    assertThat(log.frameAt(1)).isPresent();
    directory.close();
  }

  /** With too many segments that are not fsynced, the append itself fsyncs them. */
  @Test
  void anAppendThatIsInTheLogSucceedsAlthoughItsOwnFsyncFails() {
    directory.close();
    directory = DataDirectory.open(disk, "s", UUID::randomUUID, new LogOptions(400, 64, 128, 2));
    log = directory.log();
    commit = directory.groupCommit(syncThread::add, times, results::add);
    disk.failNextForce();
    int appended = 0;
    for (; appended < 20 && log.failure() == null; appended++) {
      append("x".repeat(300));
    }

    assertThat(log.failure()).isNotNull();
    assertThat(log.lastSequence()).isEqualTo(appended);
    commit.request();
    round();
    assertThat(results).singleElement().isInstanceOf(SyncResult.SyncFailed.class);
    assertThat(log.mark().durableSequence()).isZero();
  }

  @Test
  void noEntryIsReportedAsDurableAfterTheLockFileWasDeleted() {
    append("one");
    commit.request();
    disk.remove(LogFiles.LOCK);
    assertThatThrownBy(this::round).isInstanceOf(DirectoryLockLostException.class);
    assertThatThrownBy(() -> append("two")).isInstanceOf(DirectoryLockLostException.class);
    assertThatThrownBy(() -> directory.saveState(directory.state()))
        .isInstanceOf(DirectoryLockLostException.class);
    assertThat(results).isEmpty();
    assertThat(log.mark().durableSequence()).isZero();
    assertThat(log.lastSequence()).isEqualTo(1);
  }

  @Test
  void aTruncationLowersTheMarkAndInvalidatesEarlierResults() {
    append("one");
    append("two");
    commit.request();
    round();
    commit.saveMark(0, Mark.NO_HASH);
    round();
    commit.request();
    log.truncateAfter(1);
    assertThat(log.mark().durableSequence()).isEqualTo(1);
    assertThat(log.savedMark().durableSequence()).isEqualTo(1);
    assertThat(log.generation()).isEqualTo(1);
    assertThat(((SyncResult.Durable) results.getFirst()).generation()).isZero();
    round();
    assertThat(((SyncResult.Durable) results.getLast()).sequence()).isEqualTo(1);
  }

  @Test
  void aLogWithoutAClusterHasNothingToReport() {
    SimDisk empty = new SimDisk("empty");
    try (DataDirectory fresh =
        DataDirectory.open(empty, "s", UUID::randomUUID, LogOptions.DEFAULT)) {
      fresh.groupCommit(Runnable::run, results::add).request();
      assertThat(results).isEmpty();
      assertThatThrownBy(() -> fresh.log().lastHash()).isInstanceOf(IllegalStateException.class);
    }
  }
}
