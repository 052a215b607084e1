package io.replog.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.replog.archive.ObjectIndex.Block;
import io.replog.storage.SimDisk;
import io.replog.storage.log.LogOptions;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Spans of blocks, in an archive with packs of six blocks. Each block has one entry. */
class ReadAheadTest {
  private static final int LAST = 18;

  private final MemoryStore store = new MemoryStore();
  private final AtomicInteger requests = new AtomicInteger();
  private final BlockCache cache = new BlockCache(store);
  private final SourceLog source =
      new SourceLog(store, new SimDisk("source"), LogOptions.DEFAULT.withoutPreallocation());
  private final ArchivedLog log;
  private final List<Block> pack;

  ReadAheadTest() {
    source.packBytes = 6 * 540_000;
    for (int i = 1; i <= LAST; i++) {
      source.append(i, String.valueOf(i % 10).repeat(530_000));
    }
    source.upload();
    log = new ArchivedLog(source.directory);
    pack = LongStream.rangeClosed(1, 6).mapToObj(log::blockOf).toList();
    assertThat(pack).extracting(Block::key).containsOnly(pack.getFirst().key());
    store.beforeRequest = requests::incrementAndGet;
  }

  @Test
  void oneRequestFetchesTheMissingBlocksOfASpan() {
    assertIntact(0, 2);
    cache.load(pack);
    cache.load(pack);

    assertIntact(0, 1, 2, 3, 4, 5);
    assertThat(requests).hasValue(3);
  }

  @Test
  void damageInASpanSparesItsOtherBlocks() {
    store.damage(pack.get(1).key(), pack.get(1).position() + 100);
    store.truncate(pack.get(4).key(), pack.get(4).position() + 100);
    cache.load(pack);

    assertIntact(0, 2, 3);
    assertThat(requests).hasValue(1);
    for (int i : new int[] {1, 4, 5}) {
      assertThatThrownBy(() -> cache.get(pack.get(i)))
          .hasMessageContaining("is damaged: in entries " + (i + 1));
    }
  }

  @Test
  void aStoreThatFailsInTheMiddleEndsAScanAndLeavesNoFailureInTheCache() {
    store.beforeRequest =
        () -> {
          if (requests.incrementAndGet() > 2) {
            throw new ArchiveException("the store is down");
          }
        };
    assertThatThrownBy(() -> log.verify(1, LAST, _ -> {})).hasMessage("the store is down");
    cache.load(pack);

    store.beforeRequest = () -> {};
    assertIntact(0, 1, 2, 3, 4, 5);
    assertThat(new ArchivedLog(source.directory).verify(1, LAST, _ -> {}).hashBefore())
        .isEqualTo(source.log.lastHash());
  }

  @Test
  void theNearBlocksEndAtALimitOrBeforeAMissingObject() {
    assertThat(log.readAhead(2, LAST)).isEqualTo(10);
    assertThat(log.readAhead(2, 4)).isEqualTo(4);

    store.delete(log.blockOf(7).key());
    assertThat(new ArchivedLog(source.directory).readAhead(2, LAST)).isEqualTo(6);
  }

  private void assertIntact(int... blocks) {
    for (int i : blocks) {
      assertThat(cache.get(pack.get(i)))
          .extracting(FrameRun::bytes)
          .isEqualTo(source.frames(i + 1, i + 1));
    }
  }
}
