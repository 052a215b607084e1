package io.replog.storage.log;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.replog.core.Frame;
import io.replog.storage.DataDirectory;
import io.replog.storage.Fate;
import io.replog.storage.FrameSource;
import io.replog.storage.SimDisk;
import io.replog.storage.SimulatedCrash;
import io.replog.storage.disk.Disk;
import io.replog.storage.disk.DiskFile;
import io.replog.storage.disk.StorageException;
import io.replog.storage.recovery.LogVerifier;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SealedSegmentsTest {
  private static final LogOptions OPTIONS = new LogOptions(800, 0, 0, 2);
  private static final String FIRST = LogFiles.segment(1);

  private final SimDisk disk = new SimDisk("data");
  private final FrameSource source = new FrameSource();
  private final List<DamagedLogException> reportedDamage = new ArrayList<>();
  private DataDirectory directory;
  private SegmentedLog log;
  private SealedSegments cold;

  @BeforeEach
  void writeSeveralSegments() throws IOException {
    directory = DataDirectory.open(disk, "s", UUID::randomUUID, OPTIONS);
    directory.saveState(directory.state().withCluster(FrameSource.CLUSTER));
    log = directory.log();
    for (int i = 0; i < 20; i++) {
      log.append(source.keyed(i % 3 == 0 ? "k" + i : null, "entry " + i, "x".repeat(40 + i)));
    }
    log.sync();
    cold = log.sealedSegments();
    cold.onDamage(reportedDamage::add);
  }

  @Test
  void activeAndUnsyncedSegmentsAreExcluded() throws IOException {
    int before = cold.firstSequences().size();
    assertThat(before).isGreaterThan(2);
    assertThat(cold.contains(log.lastSequence())).isFalse();
    while (log.view().sealed().size() == before) {
      log.append(source.next("y".repeat(200)));
    }
    assertThat(cold.firstSequences()).hasSize(before);
    log.sync();
    assertThat(cold.firstSequences()).hasSize(before + 1);
  }

  @Test
  void anIntactLogIsReadCompletelyAtTheGivenPace() throws IOException {
    List<Integer> readBytes = new ArrayList<>();
    for (long first : cold.firstSequences()) {
      assertThat(cold.check(first, readBytes::add)).isTrue();
      assertThat(cold.check(first, bytes -> false)).as("ended").isFalse();
    }
    assertThat(readBytes.stream().mapToInt(Integer::intValue).sum())
        .isEqualTo(log.view().sealed().stream().mapToInt(SealedSegment::end).sum());
    assertThat(cold.statistics().damaged()).isZero();
    assertThat(cold.statistics().bytes()).isPositive();
  }

  /** Flips each byte of a segment: headers, lengths, payloads, checksums, hashes and the end. */
  @Test
  void everyFlippedByteIsDetectedAndRepairedExactlyWhileTheLogIsInUse() throws IOException {
    byte[] before = bytes();
    for (int at = 0; at < before.length; at++) {
      flip(at);

      DamagedLogException damage = found();

      assertThat(damage.file()).isEqualTo(disk.describe(FIRST));
      assertThat(damage.offset()).as("byte %d", at).isBetween(0L, (long) at);
      SealedSegments.Rebuilt rebuilt = cold.rebuild(damage.sequence(), this::copy);
      assertThat(cold.install(rebuilt)).isTrue();
      assertThat(bytes()).as("byte %d", at).isEqualTo(before);
      assertThat(cold.check(1, bytes -> true)).isTrue();
    }
    assertThat(cold.statistics().damaged()).isEqualTo(before.length);
    assertThat(cold.statistics().repaired()).isEqualTo(before.length);
    readAll();
    log.append(source.next("goes on"));
    directory.close();
    assertThat(LogVerifier.verify(disk).damages()).isEmpty();
    assertThat(LogVerifier.verify(disk).lastHash()).isEqualTo(source.lastHash());
  }

  @Test
  void everyBadSectorIsReportedByReadersAndRepairedExactly() throws IOException {
    byte[] before = bytes();
    for (int at = 0; at < before.length; at += 512) {
      disk.spoilSector(FIRST, at);
      reportedDamage.clear();

      assertThatThrownBy(this::readAll)
          .isInstanceOf(DamagedLogException.class)
          .hasMessageContainingAll(disk.describe(FIRST), "cannot be read");
      assertThat(reportedDamage).hasSize(1);
      long hidden = reportedDamage.getFirst().sequence();
      assertThatThrownBy(() -> log.entryAt(hidden)).isInstanceOf(DamagedLogException.class);
      if (at > 0) {
        assertThat(log.entryAt(1)).as("before the sector").isPresent();
        assertThat(log.cursor(1).next(10_000, Long.MAX_VALUE))
            .isInstanceOfSatisfying(
                LogRead.Frames.class,
                read -> assertThat(read.lastSequence()).isEqualTo(hidden - 1));
      }

      assertThat(cold.install(cold.rebuild(found().sequence(), this::copy))).isTrue();
      assertThat(bytes()).isEqualTo(before);
      readAll();
    }
  }

  @Test
  void aReaderRebuildsAnUnreadableIndex() {
    disk.spoilSector(LogFiles.index(1), 0);
    assertThat(log.entryAt(3)).isPresent();
    assertThat(disk.hasBadSector(LogFiles.index(1))).isFalse();
    assertThat(reportedDamage).isEmpty();
  }

  @Test
  void aMissingTruncatedOrExtendedFileIsDetectedAndRepaired() throws IOException {
    byte[] before = bytes();
    List<Damage> damages =
        List.of(
            () -> disk.delete(FIRST),
            () -> truncate(before.length - 3),
            () -> truncate(20),
            () -> truncate(0),
            () -> write(before.length, "bytes after the end"));
    for (Damage damage : damages) {
      damage.apply();
      DamagedLogException found = found();
      assertThat(cold.install(cold.rebuild(found.sequence(), this::copy))).isTrue();
      assertThat(bytes()).isEqualTo(before);
    }
    readAll();
  }

  @Test
  void damageFoundByAReaderIsReportedToTheListener() throws IOException {
    readAll();
    flip(200);
    assertThatThrownBy(this::readAll).isInstanceOf(DamagedLogException.class);
    assertThat(reportedDamage).hasSize(1);
    assertThat(reportedDamage.getFirst().file()).isEqualTo(disk.describe(FIRST));
    assertThat(cold.contains(reportedDamage.getFirst().sequence())).isTrue();

    cold.install(cold.rebuild(reportedDamage.getFirst().sequence(), this::copy));

    readAll();
    assertThat(reportedDamage).hasSize(1);
  }

  @Test
  void aRepairFromReplicasWithMissingOrDifferentFramesChangesNothing() throws IOException {
    flip(200);
    byte[] damaged = bytes();
    FrameSource other = new FrameSource();
    for (int i = 0; i < 20; i++) {
      other.next("another cluster's " + i, "more");
    }
    List<RepairSource> useless =
        List.of(
            (from, upTo) -> ByteBuffer.allocate(0),
            (from, upTo) -> {
              throw new IOException("not there");
            },
            (from, upTo) -> ByteBuffer.wrap("no frame".getBytes(UTF_8)),
            (from, upTo) -> frames(other, from));
    for (RepairSource supply : useless) {
      Throwable refused =
          catchThrowableOfType(Exception.class, () -> cold.rebuild(found().sequence(), supply));
      assertThat(refused).isInstanceOfAny(StorageException.class, IOException.class);
      assertThat(bytes()).isEqualTo(damaged);
      assertThat(disk.list(LogFiles.LOG)).noneMatch(name -> name.endsWith(".rebuilt"));
    }
    assertThat(cold.statistics().repaired()).isZero();
  }

  @Test
  void aRebuiltSegmentIsNotInstalledAfterATruncation() throws IOException {
    flip(200);
    SealedSegments.Rebuilt rebuilt = cold.rebuild(found().sequence(), this::copy);

    log.truncateAfter(0);

    assertThat(cold.install(rebuilt)).isFalse();
    assertThat(disk.exists(FIRST)).isFalse();
    assertThat(cold.check(1, bytes -> true)).as("nothing to read").isTrue();
  }

  @Test
  void aFileThatCannotBeOpenedIsNotReportedAsDamaged() throws IOException {
    IOException refusal = new IOException("Too many open files");
    disk.onOpen(
        path -> {
          throw refusal;
        });

    assertThatThrownBy(() -> cold.check(1, bytes -> true)).isSameAs(refusal);

    disk.onOpen(path -> {});
    assertThat(cold.check(1, bytes -> true)).isTrue();
    assertThat(cold.statistics().damaged()).isZero();
  }

  /**
   * A reader has opened the damaged file, but not cached it yet, when the rebuilt file replaces it.
   */
  @Test
  void aFileOpenedDuringARepairIsNotCached() throws IOException {
    flip(200);
    SealedSegments.Rebuilt rebuilt = cold.rebuild(found().sequence(), this::copy);
    disk.onOpen(
        path -> {
          if (path.equals(FIRST)) {
            disk.onOpen(other -> {});
            assertThat(cold.install(rebuilt)).isTrue();
          }
        });

    // the first read triggers the replacement and ends before the damage; the second read needs the
    // new file
    readAll();
    assertThat(cold.statistics().repaired()).isEqualTo(1);
  }

  @Test
  void aTrimmedSegmentIsNeitherSealedNorActive() throws IOException {
    SealedSegment first = log.view().sealed().getFirst();
    assertThat(cold.contains(1)).isTrue();
    assertThat(cold.isActiveOrUnsynced(1)).isFalse();
    assertThat(cold.isActiveOrUnsynced(log.lastSequence())).isTrue();
    assertThat(cold.isActiveOrUnsynced(log.lastSequence() + 1)).isFalse();
    directory.groupCommit(Runnable::run, result -> {}).request();

    assertThat(log.trimBefore(first.last() + 1)).isEqualTo(first.last() + 1);

    assertThat(cold.contains(1)).isFalse();
    assertThat(cold.isActiveOrUnsynced(1)).isFalse();
    assertThat(cold.check(1, bytes -> true)).as("nothing to read").isTrue();
  }

  /**
   * The node thread installs the first rebuilt file only after a second rebuild has begun to
   * overwrite it.
   */
  @Test
  void onlyTheLatestRebuildCanBeInstalled() throws IOException {
    byte[] before = bytes();
    flip(200);
    byte[] damaged = bytes();
    SealedSegments.Rebuilt late = cold.rebuild(found().sequence(), this::copy);
    RepairSource meanwhile =
        (from, upTo) -> {
          assertThatThrownBy(() -> cold.install(late)).isInstanceOf(IOException.class);
          return copy(from, upTo);
        };

    SealedSegments.Rebuilt rebuilt = cold.rebuild(found().sequence(), meanwhile);

    assertThat(bytes()).isEqualTo(damaged);
    assertThat(cold.install(rebuilt)).isTrue();
    assertThat(bytes()).isEqualTo(before);
    assertThat(cold.statistics().repaired()).isEqualTo(1);
  }

  /**
   * Simulates a power failure at each step of the repair. Afterwards the file has either the
   * damaged or the original bytes.
   */
  @Test
  void aCrashDuringARepairLosesNothing() throws IOException {
    byte[] before = bytes();
    flip(200);
    byte[] damaged = bytes();
    DamagedLogException found = found();
    int crashes = 0;
    for (int step = 1; repairCrashes(found, step, before, damaged); step++) {
      crashes++;
    }
    assertThat(crashes).isGreaterThan(5);
  }

  private boolean repairCrashes(DamagedLogException found, int step, byte[] before, byte[] damaged)
      throws IOException {
    LogView view = log.view();
    for (Fate fate : Fate.values()) {
      SimDisk other = disk.copy("other");
      SealedSegmentCache files = new SealedSegmentCache(other, 2);
      LogReader reader = new LogReader(other, () -> view, files);
      SealedSegments segments =
          new SealedSegments(other, reader, new UnsyncedSegments(other), files);
      other.crashAtOperation(step);
      try {
        segments.install(segments.rebuild(found.sequence(), this::copy));
        return false;
      } catch (SimulatedCrash crash) {
        other.crash(fate, new SplittableRandom(step));
        assertThat(other.content(FIRST)).as("step %d", step).isIn(before, damaged);
      }
    }
    return true;
  }

  private interface Damage {
    void apply() throws IOException;
  }

  private DamagedLogException found() {
    return catchThrowableOfType(
        DamagedLogException.class, () -> assertThat(cold.check(1, bytes -> true)).isFalse());
  }

  private void readAll() {
    LogCursor cursor = log.cursor(1);
    while (cursor.next(300, Long.MAX_VALUE) instanceof LogRead.Frames frames) {
      assertThat(frames.lastHash()).isEqualTo(source.hashAt(frames.lastSequence()));
    }
    assertThat(cursor.nextSequence()).isEqualTo(log.lastSequence() + 1);
  }

  private ByteBuffer copy(long from, long upTo) {
    return frames(source, from);
  }

  private static ByteBuffer frames(FrameSource of, long from) {
    ByteBuffer out = ByteBuffer.allocate(4000);
    for (Frame frame : of.frames()) {
      if (frame.first().sequence() >= from && frame.size() <= out.remaining()) {
        out.put(frame.bytes().duplicate());
      }
    }
    return out.flip();
  }

  private byte[] bytes() {
    return disk.content(FIRST);
  }

  private void flip(int at) {
    disk.damage(FIRST, at, 0x20);
  }

  private void write(int at, String text) throws IOException {
    try (DiskFile file = disk.open(FIRST, Disk.Access.WRITE)) {
      file.write(ByteBuffer.wrap(text.getBytes(UTF_8)), at);
    }
  }

  private void truncate(int size) throws IOException {
    try (DiskFile file = disk.open(FIRST, Disk.Access.WRITE)) {
      file.truncate(size);
    }
  }
}
