package io.replog.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.replog.core.Hash;
import io.replog.core.stream.CatalogEntry;
import io.replog.storage.kept.Catalog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kept files in an archive whose store loses and damages objects. */
class KeptArchiveTest {
  private final MemoryStore store = new MemoryStore();
  private final CompactedLog master = new CompactedLog(new SourceLog(store));

  @Test
  void anOfferWaitsForTheStore() {
    store.beforeRequest =
        () -> {
          throw new ArchiveException("down");
        };
    CatalogEntry offer = master.offer(master.build(false));
    assertThat(master.archiver.hasKeptFiles(offer)).isFalse();

    store.beforeRequest = () -> {};
    master.tick();
    assertThat(master.archiver.hasKeptFiles(offer)).isTrue();
    assertThat(keys("kept")).hasSize(1);
    assertThat(keys("catalog")).isEmpty();
    assertThat(keys("pack"))
        .map(key -> ByteBuffer.wrap(store.objects.get(key)).getInt(4))
        .containsOnly(2);
  }

  @Test
  void theMasterUploadsAgainWhatIsMissingOrDamaged() {
    master.addFile();
    for (String kind : List.of("kept", "offer", "catalog")) {
      String key = keys(kind).getFirst();
      byte[] bytes = store.objects.remove(key);
      master.tick();
      assertThat(store.objects.get(key)).as(key).isEqualTo(bytes);
      if (!kind.equals("catalog")) {
        store.damage(key, 20);
        master.tick();
        assertThat(store.objects.get(key)).as(key).isEqualTo(bytes);
      }
    }
    assertThat(master.archive.status().lastError()).isNull();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void noFileLeavesTheDisksWhileItsCopyIsMissingOrDamaged(boolean reportsMd5) {
    store.reportsMd5 = reportsMd5;
    long last = master.addFile();
    String key = master.keyOfFile(0);
    store.damage(key, 20);
    assertThat(master.confirms(last)).isFalse();
    master.tick();
    store.objects.remove(key);
    assertThat(master.confirms(last)).isFalse();
    master.tick();

    List<String> reads = new ArrayList<>();
    store.onRead = reads::add;
    assertThat(master.confirms(last)).isTrue();
    assertThat(reads.contains(key)).isEqualTo(!reportsMd5);
  }

  @Test
  void theLossOfALastCopyIsAGapAndStopsTrimsUntilTheFileIsGivenUp() throws IOException {
    master.addFile();
    master.leaveFilesToArchive();
    Catalog.File file = master.catalog.files().getFirst();
    store.objects.remove(master.keyOfFile(0));
    master.tick();

    assertThat(master.archive.status().gaps()).containsExactly(new Gap(1, 3, false));
    assertThat(master.archive.status().lastError()).contains("give-up-file " + file.name());
    assertThat(master.trim(4)).asString().contains("does not have all kept files");
    assertThatThrownBy(() -> CompactedLog.restore(store, master.newest.sequence()))
        .hasMessageContaining(file.name().toString());

    master.lost = List.of(file.name());
    master.keep(master.catalog);
    assertThat(master.archive.status().lastError()).isNull();
    assertThat(master.trim(4)).isEqualTo(4L);
    assertThat(CompactedLog.restore(store, master.newest.sequence()).kept().readCurrent())
        .isEqualTo(master.newest);
  }

  @Test
  void aNewArchiveGetsAllFilesBeforeAnyEntry() throws IOException {
    for (int i = 0; i < 20; i++) {
      master.addFile();
    }
    store.objects.clear();
    store.afterChange =
        () -> {
          if (!keys("pack").isEmpty() || !keys("tail").isEmpty()) {
            assertThat(keys("kept")).hasSize(20);
          }
        };
    master.lead(store);

    long last = master.newest.sequence();
    assertThat(CompactedLog.restore(store, last).kept().readCurrent()).isEqualTo(master.newest);
    assertThatThrownBy(() -> CompactedLog.restore(store, last - 1))
        .hasMessageContaining("at least entry " + last);
  }

  @Test
  void aRestoreTakesTheCatalogOfItsLastKeepEvenWithoutAMarker() throws IOException {
    long first = master.addFile();
    Hash earlier = master.newest.catalog();
    long last = master.replaceLastFile();
    store.objects.remove(keys("catalog").getLast());

    assertThat(CompactedLog.restore(store, first - 2).kept().readCurrent()).isNull();
    assertThat(CompactedLog.restore(store, last - 1).kept().readCurrent().catalog())
        .isEqualTo(earlier);
    assertThat(CompactedLog.restore(store, last).kept().readCurrent()).isEqualTo(master.newest);
  }

  @Test
  void pruningKeepsEveryRestorePointAboveTheFloorAndTheFilesOfAnOpenOffer() throws IOException {
    master.addFile();
    String dead = master.keyOfFile(0);
    long oldest = master.replaceLastFile();
    long floor = master.catalog.boundary().sequence();
    master.replaceLastFile();
    Catalog next = master.build(true);
    master.offer(next);
    assertThat(prune()).isEmpty();

    master.trim(floor);
    assertThat(prune()).filteredOn(key -> key.contains("/kept/")).containsExactly(dead);
    master.keep(next);
    for (long last = oldest; last <= master.newest.sequence(); last++) {
      assertThat(CompactedLog.restore(store, last).log.lastSequence()).isEqualTo(last);
    }
    assertThatThrownBy(() -> CompactedLog.restore(store, oldest - 1))
        .hasMessageContaining("at least entry " + oldest);
  }

  @Test
  void pruningDeletesNothingUnlessTheFilesCanReplaceThePacks() {
    master.addFile();
    master.trim(master.addFile());
    MemoryStore whole = store.copy();
    for (Runnable mishap :
        List.<Runnable>of(
            () -> store.objects.remove(master.keyOfFile(0)),
            () -> store.damage(master.keyOfFile(0), 20),
            () -> keys("offer").forEach(store.objects::remove),
            () -> keys("catalog").forEach(store.objects::remove))) {
      store.resetTo(whole);
      mishap.run();
      int objects = store.objects.size();
      assertThatThrownBy(this::prune).isInstanceOf(ArchiveException.class);
      assertThat(store.objects).hasSize(objects);
    }
  }

  @Test
  void aNewEraUsesItsParentsFilesUntilItHasReplacedThem() throws IOException {
    master.addFile();
    master.leaveFilesToArchive();
    long last = master.addFile();
    CompactedLog child = new CompactedLog(CompactedLog.restore(store, last));
    assertThat(keys("kept")).hasSize(2);

    last = child.replaceLastFile();
    child.trim(last);
    prune();

    assertThat(keys("kept")).containsExactly(master.keyOfFile(0), child.keyOfFile(1));
    assertThat(CompactedLog.restore(store, last).kept().readCurrent()).isEqualTo(child.newest);
    assertThat(prune()).isEmpty();
  }

  private List<String> prune() {
    List<String> deleted = new ArrayList<>();
    new ArchivedCluster(store, null).prune(false, deleted::add);
    return deleted;
  }

  private List<String> keys(String kind) {
    return store.objects.keySet().stream().filter(key -> key.contains("/" + kind + "/")).toList();
  }
}
