package io.replog.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.replog.storage.SimDisk;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.KeptFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What holds for an archive in every kind of store. */
abstract class ArchiveContract {
  /** Returns the store of this test, which is empty at first. */
  abstract ObjectStore store();

  @Test
  void storesAnObjectOnceAndReadsRanges() {
    assertThat(
            store()
                .create(
                    "a/b",
                    ByteBuffer.wrap(new byte[] {1, 2}),
                    ByteBuffer.wrap(new byte[] {0, 3}, 1, 1)))
        .isTrue();
    assertThat(store().create("a/b", ByteBuffer.allocate(9))).isFalse();

    assertThat(store().read("a/b", 1, 1)).containsExactly(2);
    assertThat(store().read("a/b", 0, 99)).containsExactly(1, 2, 3);
    assertThat(store().read("a/b", 7, 1)).isEmpty();
    assertThat(store().list("", "", 9)).containsExactly("a/");
    assertThat(store().list("none/", "", 9)).isEmpty();
    store().delete("a/b");
    store().delete("a/b");
    assertThat(store().read("a/b", 0, 1)).isNull();
  }

  @Test
  void restoresAndReadsKeptFilesAfterThePacksArePruned() throws IOException {
    CompactedLog master = new CompactedLog(new SourceLog(store()));
    master.fileBytes = KeptObjects.CHUNK_BYTES + 5;
    master.addFile();
    master.leaveFilesToArchive();
    master.addFile();
    String replaced = master.keyOfFile(1);
    long last = master.replaceLastFile();
    long boundary = master.catalog.boundary().sequence();

    assertThat(master.trim(last + 1)).isEqualTo(boundary);
    new ArchivedCluster(store(), null).prune(false, _ -> {});
    assertThat(store().read(replaced, 0, 1)).isNull();
    assertThat(newest().gaps(1, last)).isNotEmpty();

    CompactedLog restored = new CompactedLog(CompactedLog.restore(store(), last));
    assertThat(restored.catalog).isEqualTo(master.catalog);
    assertThat(restored.source.log.start()).isEqualTo(master.catalog.boundary());
    assertThat(restored.source.log.lastHash()).isEqualTo(master.source.log.lastHash());
    Catalog.File remote = master.catalog.files().getFirst();
    assertThat(restored.source.kept().has(remote.name())).isFalse();
    KeptFile file =
        new KeptFile(remote.name(), remote.bytes(), restored.archive.keptFiles().source(remote));
    assertThat(file.streamEntries().getFirst().payload()).hasSizeGreaterThan(master.fileBytes);
  }

  @Test
  void listsMoreThanAThousandObjects() {
    SourceLog source = new SourceLog(store());
    source.packBytes = 1;
    source.fill(1005);

    assertThat(store().list(source.directory.key(EraDirectory.PACK), "", 2000))
        .hasSize(1005)
        .isSorted();
    ArchivedLog log = newest();
    assertThat(log.last()).isEqualTo(2010);
    assertThat(log.verify(1, 2, _ -> {}).before()).isEqualTo(2);
    assertThat(log.verify(1990, 2010, _ -> {}).hashBefore()).isEqualTo(source.log.lastHash());
  }

  @Test
  void restoresEveryFrameAlsoThoseLongerThanABlockOrAPack() throws IOException {
    SourceLog source = new SourceLog(store());
    source.packBytes = 2 << 20;
    String big = "x".repeat(700_000);
    source
        .fill(3)
        .append(40, big, big)
        .append(50, big, big, big, big)
        .append(60, big)
        .append(70, big)
        .fill(2);

    SourceLog restored = restore(1, newest().last());

    assertThat(restored.frames(1, 18)).isEqualTo(source.frames(1, 18));
    assertThat(restored.log.mark().committedSequence()).isEqualTo(18);
  }

  @Test
  void aReaderContinuesInThePackThatReplacedItsTails() {
    SourceLog source = new SourceLog(store()).fill(3);
    ArchivedLog log = newest();
    log.verify(1, 2, _ -> {});
    source.fill(3);

    assertThat(source.directory.objects(EraDirectory.TAIL, 0)).noneMatch(tail -> tail.has(3));
    assertThat(log.verify(3, 12, _ -> {}).hashBefore()).isEqualTo(source.log.lastHash());
  }

  @Test
  void namesAMissingOrDamagedObjectAndRestoresWhatLiesBeforeIt() throws IOException {
    SourceLog source = new SourceLog(store()).fill(14);
    ObjectName second = source.directory.objects(EraDirectory.PACK, 0).toList().get(1);
    byte[] bytes = store().read(second.key(), 0, 9999);
    store().delete(second.key());
    assertThatThrownBy(() -> restore(1, 28))
        .hasMessageContaining("no object with entry " + second.first());

    bytes[bytes.length - 40] ^= 1;
    store().create(second.key(), ByteBuffer.wrap(bytes));
    assertThatThrownBy(() -> restore(1, 28)).hasMessageContaining(second.key() + " is damaged");

    SourceLog restored = restore(1, second.first() - 1).append(999, "new").fill(1);
    assertThat(newest().verify(1, newest().last(), _ -> {}).hashBefore())
        .isEqualTo(restored.log.lastHash());
  }

  @Test
  void aNewEraSharesItsParentsObjectsAndPruneSparesWhatAnEraNeeds() throws IOException {
    SourceLog old = new SourceLog(store()).fill(20);
    SourceLog restored = restore(20, 27);
    assertThat(restored.log.firstSequence()).isEqualTo(19);
    assertThat(restored.log.lastSequence()).isEqualTo(26);
    restored.append(1000, "new").fill(3);
    assertThat(restored.directory.origin().ownFirst()).isEqualTo(27);

    old.upload().raiseFloor(39);
    restored.upload().raiseFloor(12);
    List<String> deleted = new ArrayList<>();
    new ArchivedCluster(store(), null).prune(false, deleted::add);

    assertThat(deleted).singleElement().matches(key -> store().read(key, 0, 1) == null);
    assertThat(newest().first()).isEqualTo(12);
    assertThat(newest().firstSince(135, 33)).isEqualTo(27);
    assertThat(newest().verify(12, 33, _ -> {}).hashBefore()).isEqualTo(restored.log.lastHash());

    old.append(2000, "the old master has survived").upload();
    assertThatThrownBy(this::newest).hasMessageContaining("choose one with --era");
  }

  final ArchivedLog newest() {
    return new ArchivedCluster(store(), null).era(null).log();
  }

  final SourceLog restore(long from, long last) throws IOException {
    return SourceLog.restore(store(), new SimDisk("restored"), from, last);
  }
}
