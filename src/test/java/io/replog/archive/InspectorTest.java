package io.replog.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.replog.archive.ArchiveNote.Past;
import io.replog.core.DamagedFrameException;
import io.replog.core.Hash;
import io.replog.core.NodeState;
import io.replog.storage.SimDisk;
import io.replog.storage.disk.Disk;
import io.replog.storage.log.LogOptions;
import io.replog.storage.log.LogRead;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a master does about each fault of single objects. */
class InspectorTest {
  private final MemoryStore store = new MemoryStore();

  @Test
  void findsTheGapsBetweenObjectsInAnyOrder() {
    SplittableRandom random = new SplittableRandom(1);
    Hash hash = Hash.of(new byte[Hash.BYTES]);
    for (int round = 0; round < 500; round++) {
      List<ObjectName> names =
          random
              .longs(random.nextInt(8), 1, 30)
              .mapToObj(first -> new ObjectName("", first, first + random.nextInt(6), hash))
              .toList();
      assertThat(
              Gap.in(names.stream(), 5, 25).stream()
                  .flatMap(gap -> LongStream.rangeClosed(gap.first(), gap.last()).boxed()))
          .containsExactlyElementsOf(
              LongStream.rangeClosed(5, 25)
                  .filter(entry -> names.stream().noneMatch(name -> name.has(entry)))
                  .boxed()
                  .toList());
    }
  }

  @Test
  void uploadsAgainWhatAStoreHasLostByAReset() throws DamagedFrameException {
    SourceLog source = new SourceLog(store).fill(1);
    MemoryStore earlier = store.copy();
    source.fill(9);
    store.resetTo(earlier);

    source.fill(9).upload().confirm(31, 38);

    assertIntact(source, 1);
  }

  @ParameterizedTest(name = "the store reports MD5s: {0}")
  @ValueSource(booleans = {false, true})
  void replacesEveryDamagedPackOfItsOwnOrAnEarlierMaster(boolean reportsMd5) throws Exception {
    store.reportsMd5 = reportsMd5;
    SourceLog source = new SourceLog(store).fill(20);
    for (int round = 0; round < 2; round++) {
      List<ObjectName> packs = packs(source);
      store.truncate(packs.get(0).key(), 300);
      store.truncate(packs.get(1).key(), 0);
      store.damage(packs.get(2).key(), -1);

      source.upload().confirm(41, 40);

      assertIntact(source, 1);
      assertThat(store.objects.keySet()).noneMatch(key -> key.contains("/damaged/"));
      source.newUploader(Past.HERE);
    }
  }

  @Test
  void surveysReplaceDamagedObjectsThatNoTrimNeeds() throws DamagedFrameException {
    SourceLog source = new SourceLog(store).fill(10);
    List<ObjectName> objects = source.directory.objects(0).toList();
    objects.forEach(object -> store.damage(object.key(), -1));

    for (int i = 0; i < 2 * objects.size() + 1; i++) {
      source.upload().inspector().survey(20);
    }

    assertIntact(source, 1);
  }

  @Test
  void readsAnObjectWhoseNameIsTakenAlready() throws DamagedFrameException {
    MemoryStore other = new MemoryStore();
    new SourceLog(other).fill(2);
    SourceLog source = new SourceLog(store).append(10, "first of 0", "zweite Hälfte");
    source.upload();
    store.objects.put(other.objects.lastKey(), other.objects.lastEntry().getValue());
    store.truncate(other.objects.lastKey(), 100);

    source.append(20, "first of 1", "zweite Hälfte").upload();

    assertIntact(source, 1);
  }

  @Test
  void savesWhatIsIntactOfAPackThatBeginsBeforeTheLocalLog() throws Exception {
    SourceLog source = new SourceLog(store).fill(40);
    source.sync();
    long first = source.log.trimBefore(50);
    ObjectName pack =
        packs(source).stream().filter(name -> name.has(first)).findFirst().orElseThrow();
    assertThat(first).isGreaterThan(pack.first());
    store.damage(pack.key(), -1);
    byte[] damaged = store.objects.get(pack.key());

    source.upload().confirm(81, 80);

    assertIntact(source, 1);
    assertThat(store.objects).containsEntry(pack.key().replace("/pack/", "/damaged/"), damaged);
  }

  @Test
  void repairsTheObjectsOfAParentEra() throws Exception {
    SourceLog old = new SourceLog(store).fill(20);
    SourceLog restored = SourceLog.restore(store, new SimDisk("restored"), 1, 30);
    Uploader uploader = restored.append(1000, "new").upload();
    packs(old).forEach(pack -> store.truncate(pack.key(), 200));

    uploader.confirm(32, 31);

    assertThat(new ArchivedLog(restored.directory).verify(1, 31, _ -> {}).hashBefore())
        .isEqualTo(restored.log.lastHash());
  }

  @Test
  void writesNothingIntoAnotherArchiveThatHasTakenItsPlace() {
    SourceLog source = new SourceLog(store).fill(3);
    MemoryStore second = new MemoryStore();
    new SourceLog(second).append(5, "x").upload();
    store.resetTo(second);

    assertThatThrownBy(() -> source.fill(1)).hasMessageContaining("another archive");
    assertThat(store.objects).isEqualTo(second.objects);
  }

  @Test
  void aNewOriginInPlaceOfALostOneKeepsTheOlderObjects() throws DamagedFrameException {
    SourceLog source = new SourceLog(store).fill(9);
    source.log.restartAt(new ArchivedLog(source.directory).startAt(19));
    store.delete(source.directory.key("origin"));
    Archive.allowNewArchive(store, SourceLog.CLUSTER);

    source.newUploader(Past.HERE);

    assertIntact(source, 1);
  }

  @Test
  void aNewOriginInPlaceOfALostOneKeepsTheParentEra() throws Exception {
    new SourceLog(store).fill(5);
    SourceLog source = SourceLog.restore(store, new SimDisk("restored"), 1, 8).fill(9);
    source.log.restartAt(new ArchivedLog(source.directory).startAt(27));
    store.delete(source.directory.key("origin"));
    Archive.allowNewArchive(store, SourceLog.CLUSTER);

    source.newUploader(Past.HERE);

    assertThat(new ArchivedLog(source.directory).first()).isEqualTo(1);
    assertIntact(source, 1);
  }

  @Test
  void packsWithoutTheirOriginAreNoEvidenceAlsoWhileTheLogIsIdle() {
    SourceLog source = new SourceLog(store).fill(20);
    Archiver archiver =
        archive(source, Archive.DEADLINE).lead(1, new ArchiveNote(new SimDisk("n")), source.kept());
    archiver.tick(40, 0, 0);
    archiver.tick(40, 0, 0);
    AtomicLong confirmed = new AtomicLong();
    archiver.confirm(21, confirmed::incrementAndGet);
    store.delete(source.directory.key("origin"));

    archiver.confirm(21, confirmed::incrementAndGet);

    assertThat(confirmed).hasValue(1);
  }

  @Test
  void aReaderFollowsTheArchiveThroughANewBeginningAndBack() throws DamagedFrameException {
    SourceLog source = new SourceLog(store).fill(9);
    source.log.restartAt(new ArchivedLog(source.directory).startAt(19));
    Archive archive = archive(source, Archive.DEADLINE);
    assertThat(archive.firstSequence()).isEqualTo(1);
    MemoryStore share = store.copy();
    store.objects.clear();
    Archive.allowNewArchive(store, SourceLog.CLUSTER);
    source.newUploader(Past.HERE);

    archive.onFloorRaised(); // instead of waiting
    assertThat(archive.read(1, null, 18)).isEqualTo(new LogRead.Trimmed(19));
    store.resetTo(share);
    archive.onFloorRaised();
    assertThat(archive.read(1, null, 18)).isInstanceOf(LogRead.Frames.class);
  }

  @Test
  void aNewEraThatNoEarlierOneLeadsToIsAnError() throws IOException {
    SourceLog old = new SourceLog(store).fill(5);
    MemoryStore earlier = store.copy();
    old.fill(15);
    SourceLog restored = SourceLog.restore(store, new SimDisk("restored"), 31, 40);
    store.resetTo(earlier);

    assertThatThrownBy(restored::upload).hasMessageContaining("no era that leads to entry 31");
  }

  @Test
  void aRestoredMasterTakesNoShorterArchiveAtItsFirstStart() throws IOException {
    SourceLog old = new SourceLog(store).fill(10);
    MemoryStore shorter = new MemoryStore();
    SourceLog begunAgain = new SourceLog(shorter);
    begunAgain.log.restartAt(new ArchivedLog(old.directory).startAt(21));
    begunAgain.fill(10);
    old.fill(10);
    Disk disk = new SimDisk("restored");
    SourceLog restored = SourceLog.restore(store, disk, 31, 40);
    store.resetTo(shorter);

    Archive archive = archive(restored, Archive.DEADLINE);
    Archiver archiver = archive.lead(restored.epoch, new ArchiveNote(disk), restored.kept());
    archiver.tick(40, 0, 0);
    archiver.tick(40, 0, 0);

    assertThat(archive.status().lastError()).contains("lacks the entries before 21");
  }

  @ParameterizedTest(name = "restored from entry {0}")
  @ValueSource(longs = {1, 35})
  void aRestoredEraDoesNotInheritTheTrimOfALaterOne(long from) throws IOException {
    SourceLog old = new SourceLog(store).fill(20);
    SourceLog.restore(store, new SimDisk("mistake"), 1, 40).upload().raiseFloor(30);
    ArchivedCluster cluster = new ArchivedCluster(store, null);
    Restore restore =
        new Restore(
            new ArchivedLog(old.directory),
            from,
            40,
            null,
            why -> {
              throw new ArchiveException(why);
            });
    Disk disk = new SimDisk("again");
    NodeState state =
        restore.masterState("master-0", cluster.highestEra(), new SplittableRandom(1));
    restore.into(disk, SourceLog.SMALL, state, "memory:", _ -> {});

    SourceLog again = new SourceLog(store, disk).append(1000, "new");
    again.upload();
    new ArchivedCluster(store, null).prune(false, _ -> {});

    assertThat(new ArchivedLog(again.directory).first()).isEqualTo(1);
    assertIntact(again, 1);
  }

  @Test
  void continuesAnArchiveOfTheFirstFormat() throws Exception {
    Path fixture = Path.of("src/test/resources/archive-format-1");
    try (Stream<Path> files = Files.walk(fixture)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        store.create(
            fixture.relativize(file).toString(), ByteBuffer.wrap(Files.readAllBytes(file)));
      }
    }
    MemoryStore written = store.copy();
    store.objects.clear();
    new SourceLog(store).fill(6);
    SourceLog source =
        SourceLog.restore(store, new SimDisk("node"), 1, 10).append(1000, "second era");
    store.resetTo(written);

    source.newUploader(Past.HERE);
    source.fill(9).upload().confirm(30, 29);

    assertThat(source.upload().inspector().gaps()).isEmpty();
    assertIntact(source, 3);
  }

  @Test
  void takesTheEmptyFileOfAnEarlierReleaseForAnArchiveAtAnyUrl() throws IOException {
    Disk disk = new SimDisk("old");
    disk.open(ArchiveNote.FILE, Disk.Access.CREATE).close();
    ArchiveNote note = new ArchiveNote(disk);
    note.require();
    assertThat(note.past(SourceLog.CLUSTER, "s3://a")).isEqualTo(Past.HERE);

    note.onArchiveOpened(SourceLog.CLUSTER, "s3://a");

    assertThat(new ArchiveNote(disk).past(SourceLog.CLUSTER, "s3://a/")).isEqualTo(Past.HERE);
    assertThat(new ArchiveNote(disk).past(SourceLog.CLUSTER, "s3://b")).isEqualTo(Past.ELSEWHERE);
  }

  @Test
  void theNoteKeepsTheLatestOriginOnDiskAndForgetsItWithTheArchive() {
    ArchiveNote master = new ArchiveNote(new SimDisk("master"));
    master.onArchiveOpened(SourceLog.CLUSTER, "s3://a");
    master.onOriginTaken(500);
    var outdated = master.state();
    master.onOriginTaken(7);
    Disk disk = new SimDisk("secondary");
    new ArchiveNote(disk).adopt(master.state());

    ArchiveNote restarted = new ArchiveNote(disk);
    restarted.learn(outdated);
    assertThat(restarted.originFirst()).isEqualTo(7);

    restarted.adopt(new ArchiveNote(new SimDisk("none")).state());
    assertThat(restarted.originFirst()).isNull();
  }

  @Test
  void aNewEraMayBeginLaterByATrimOfItsParent() throws IOException {
    new SourceLog(store).fill(20).upload().raiseFloor(31);
    SourceLog next = SourceLog.restore(store, new SimDisk("next"), 31, 40);

    assertThat(new OriginSearch(next.log, 40, 0, Past.HERE).open(next.directory, 1L).first())
        .isEqualTo(31);
  }

  @Test
  void aSilentStoreFailsEveryReadAlsoThoseThatWaitForAThread() {
    SourceLog source = new SourceLog(store).fill(3);
    Archive archive = archive(source, Duration.ofSeconds(1));
    CompletableFuture<Void> answer = new CompletableFuture<>();
    store.beforeRequest = answer::join;
    try {
      assertThat(
              Stream.generate(
                      () -> CompletableFuture.supplyAsync(archive::start, archive.readers()))
                  .limit(400)
                  .toList())
          .allSatisfy(
              read ->
                  assertThatThrownBy(() -> read.get(1, TimeUnit.MINUTES))
                      .hasMessageContaining("no answer from the archive's store within 1 s"));
    } finally {
      answer.complete(null);
    }
    assertThat(archive.read(1, null, 6)).isInstanceOf(LogRead.Frames.class);
  }

  /** An hour after the start, with the default settings, but KiB in place of MiB. */
  @ParameterizedTest(name = "{0} bytes a second")
  @ValueSource(ints = {50, 300, 1000, 4000})
  void theChecksAddAtMostATenthToTheRequests(int rate) throws IOException {
    SourceLog source =
        new SourceLog(store, new SimDisk("busy"), new LogOptions(64 << 10, 256, 512, 2));
    store.reportsMd5 = true;
    AtomicLong requests = new AtomicLong();
    AtomicLong changes = new AtomicLong();
    store.beforeRequest = requests::incrementAndGet;
    store.afterChange = changes::incrementAndGet;
    Archiver archiver =
        new Archive(
                new Archive.Options(
                    "memory", store, Duration.ofSeconds(10), 8 << 10, Runnable::run),
                source.log,
                () -> NodeState.formatted("m", SourceLog.CLUSTER).withCluster(SourceLog.CLUSTER))
            .lead(1, new ArchiveNote(new SimDisk("note")), source.kept());
    int atStart = 0;
    for (int second = 0; second < 3600; second++) {
      for (int bytes = 0; bytes < rate; bytes += 250) {
        source.append(1, "x".repeat(Math.min(rate, 200)));
      }
      archiver.tick(source.log.lastSequence(), second * 1_000_000_000L, 0);
      if (second == 0) {
        requests.set(0);
        changes.set(0);
        atStart = store.objects.size();
      }
      long before = source.log.startKeeping(64 << 10);
      if (second % 10 == 0 && before > source.log.firstSequence()) {
        source.sync();
        archiver.confirm(before, () -> source.log.trimBefore(before));
      }
    }

    // without the checks, each upload reads the origin and writes, and each deletion is one request
    long uploads = (changes.get() + store.objects.size() - atStart) / 2;
    long plain = changes.get() + uploads;
    System.out.printf(
        "%d bytes/s: %d requests, %d without the checks%n", rate, requests.get(), plain);
    assertThat(source.log.firstSequence()).isGreaterThan(1);
    assertThat(requests.get()).isBetween(plain, plain + plain / 10);
  }

  private Archive archive(SourceLog source, Duration deadline) {
    return new Archive(
        new Archive.Options("memory", store, Duration.ofSeconds(10), 500, Runnable::run),
        source.log,
        () -> NodeState.formatted("master-0", SourceLog.CLUSTER).withCluster(SourceLog.CLUSTER),
        deadline);
  }

  private static List<ObjectName> packs(SourceLog source) {
    return source.directory.objects(EraDirectory.PACK, 0).toList();
  }

  private static void assertIntact(SourceLog source, long from) {
    ArchivedLog log = new ArchivedLog(source.directory);
    assertThat(log.verify(from, source.log.lastSequence(), _ -> {}).hashBefore())
        .isEqualTo(source.log.lastHash());
  }
}
