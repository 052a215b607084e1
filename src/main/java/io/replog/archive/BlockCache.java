package io.replog.archive;

import io.replog.archive.ObjectIndex.Block;
import io.replog.core.DamagedFrameException;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;

/**
 * Fetches blocks for an {@link ArchivedLog}, checks them, and keeps the recent ones. Thread-safe.
 */
final class BlockCache {
  /**
   * About this many blocks form a span, which one request fetches. A request costs as much
   * processor time as a block. A span is in memory twice while it arrives, so the default heap gets
   * three blocks, and a smaller one fewer.
   */
  static final int SPAN_BLOCKS = Math.clamp(Runtime.getRuntime().maxMemory() / (120 << 20), 1, 4);

  /** A slow client keeps one run in memory. */
  private static final int RUN_BYTES = 128 << 10;

  private static final int MAX_BYTES = (SPAN_BLOCKS < 4 ? 16 : 32) * ObjectIndex.BLOCK_BYTES;

  private final ObjectStore store;
  private final BoundedCache<Block, List<FrameRun>> blocks =
      new BoundedCache<>(MAX_BYTES, block -> Math.max(block.length(), 4096));

  BlockCache(ObjectStore store) {
    this.store = store;
  }

  List<FrameRun> get(Block block) {
    return blocks.get(block, () -> check(block, fetch(block, block), block.position()));
  }

  /**
   * Fetches the missing ones of an object's consecutive blocks with one request. A failure reaches
   * only the readers who wait for such a block.
   */
  void load(List<Block> span) {
    SequencedMap<Block, CompletableFuture<List<FrameRun>>> missing = new LinkedHashMap<>();
    for (Block block : span) {
      CompletableFuture<List<FrameRun>> load = new CompletableFuture<>();
      if (blocks.putIfAbsent(block, load) == null) {
        missing.put(block, load);
      }
    }
    if (!missing.isEmpty()) {
      Block first = missing.firstEntry().getKey();
      CompletableFuture<byte[]> bytes =
          CompletableFuture.supplyAsync(
              () -> fetch(first, missing.lastEntry().getKey()), Runnable::run);
      missing.forEach(
          (block, load) -> {
            var _ =
                load.completeAsync(
                    () -> check(block, bytes.join(), first.position()), Runnable::run);
          });
    }
  }

  static byte[] fetch(ObjectStore store, String key, int position, int length) {
    byte[] bytes = store.read(key, position, length);
    if (bytes == null) {
      throw new ArchiveException.Damaged("the archive has no object " + key);
    }
    return bytes;
  }

  private byte[] fetch(Block first, Block last) {
    int length = last.position() + last.length() - first.position();
    return fetch(store, first.key(), first.position(), length);
  }

  /**
   * @param fetched the object's bytes from {@code position} on; too few if the object is cut off
   */
  private static List<FrameRun> check(Block block, byte[] fetched, int position) {
    int from = Math.min(block.position() - position, fetched.length);
    ByteBuffer bytes =
        ByteBuffer.wrap(fetched, from, Math.min(block.length(), fetched.length - from));
    try {
      List<FrameRun> runs = FrameRun.split(block.start(), bytes, RUN_BYTES);
      if (!FrameRun.checkChain(block.start(), bytes).equals(block.end())) {
        throw new DamagedFrameException("the frames do not end where the index says");
      }
      return runs.stream().map(FrameRun::compact).toList();
    } catch (DamagedFrameException e) {
      throw new ArchiveException.Damaged(
          block.key(),
          "in entries %d to %d, %s"
              .formatted(block.start().sequence(), block.end().before(), e.getMessage()));
    }
  }
}
