package io.replog.storage.kept;

import io.replog.core.stream.Prefixes;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * Merges blocks of a kept file into the order of the log, and returns the stream entries of some
 * prefixes. It has all its blocks in memory, so it cannot fail. One thread at a time.
 */
public final class KeptMatches {
  /** The next matching value of a block. */
  private static final class Head {
    final Block block;
    int index;
    long sequence;

    Head(Block block) {
      this.block = block;
    }
  }

  private final PriorityQueue<Head> heads =
      new PriorityQueue<>(Comparator.comparingLong(head -> head.sequence));
  private final Prefixes prefixes;
  private final long upTo;

  KeptMatches(List<Block> blocks, Prefixes prefixes, long from, long upTo) {
    this.prefixes = prefixes;
    this.upTo = upTo;
    for (Block block : blocks) {
      int found = block.search(from);
      advance(new Head(block), found < 0 ? ~found : found);
    }
  }

  /** Returns null after the last entry. */
  public @Nullable KeptEntry next() {
    Head head = heads.poll();
    if (head == null) {
      return null;
    }
    KeptEntry entry = new KeptEntry(head.sequence, head.block.copy(head.index));
    advance(head, head.index + 1);
    return entry;
  }

  private void advance(Head head, int from) {
    for (int i = from; i < head.block.size() && head.block.sequence(i) <= upTo; i++) {
      ByteBuffer value = head.block.value(i);
      if (prefixes.matchEntry(value.array(), value.arrayOffset(), value.limit())) {
        head.index = i;
        head.sequence = head.block.sequence(i);
        heads.add(head);
        return;
      }
    }
  }
}
