package io.replog.node.deduplication;

import io.replog.core.Deduplicator.Earlier;
import io.replog.core.Hash;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A queue of keyed appends in the log's order, with an index by key. The index is a table of hash
 * chains, as in zlib: a bucket has the position of its newest key, and each key links to the
 * bucket's previous one. So a search finds a key's newest use first, and the oldest keys leave
 * without a change of the index.
 */
final class KeyTable {
  private static final int MIN_BUCKETS = 64;
  private static final int MAX_KEYS_PER_BUCKET = 4;
  private static final long NONE = -1;

  /** The place of a key, until the table changes. */
  record Slot(KeyChunk chunk, int index) {}

  private final List<KeyChunk> chunks = new ArrayList<>();
  private long[] buckets = {};

  /** The position of the first chunk's first slot. A link to a lower one ends its chain. */
  private long firstPosition;

  KeyTable() {
    buildIndex();
  }

  /** Returns a live view, the oldest chunk first. */
  List<KeyChunk> chunks() {
    return chunks;
  }

  long bytes() {
    return (long) chunks.size() * KeyChunk.BYTES + (long) buckets.length * Long.BYTES;
  }

  /** Records the newest frame, with or without a key. */
  void advance(long sequence, long epoch, long timestamp) {
    if (!chunks.isEmpty() && !chunks.getLast().tryExtendTo(sequence, epoch, timestamp)) {
      chunks.add(new KeyChunk(sequence, epoch, timestamp));
    }
  }

  /** Records the newest frame and its key. */
  void add(Hash keyDigest, Earlier append, long timestamp) {
    if (chunks.isEmpty()) {
      chunks.add(new KeyChunk(append.firstSequence(), append.epoch(), timestamp));
    }
    advance(append.firstSequence(), append.epoch(), timestamp);
    link(chunks.size() - 1, chunks.getLast().add(keyDigest, append));
    if (slots() > (long) buckets.length * MAX_KEYS_PER_BUCKET) {
      buildIndex();
    }
  }

  /** Takes over the chunks of a table whose frames precede all of this one. */
  void addOlder(KeyTable older) {
    chunks.addAll(0, older.chunks);
    buildIndex();
  }

  @Nullable Slot findNewest(Hash keyDigest) {
    long fingerprint = keyDigest.longAt(0);
    for (long position = buckets[bucketOf(fingerprint)]; position >= firstPosition; ) {
      KeyChunk chunk = chunks.get((int) ((position - firstPosition) / KeyChunk.SLOTS));
      int slot = (int) (position % KeyChunk.SLOTS);
      if (chunk.fingerprint(slot) == fingerprint) {
        return new Slot(chunk, slot);
      }
      position = previous(position, chunk.link(slot));
    }
    return null;
  }

  void removeOldestChunk() {
    chunks.removeFirst();
    firstPosition += KeyChunk.SLOTS;
    if (buckets.length > Math.max(MIN_BUCKETS, slots() * 2)) {
      buildIndex();
    }
  }

  /** Removes the frames above a sequence. An earlier use of a removed key is found again. */
  void removeAfter(long sequence) {
    while (!chunks.isEmpty()) {
      KeyChunk chunk = chunks.getLast();
      for (int slot = chunk.size() - 1; slot >= 0 && chunk.sequence(slot) > sequence; slot--) {
        buckets[bucketOf(chunk.fingerprint(slot))] =
            previous(positionOf(chunks.size() - 1, slot), chunk.link(slot));
        chunk.removeLast();
      }
      if (chunk.firstSequence() <= sequence) {
        return;
      }
      chunks.removeLast();
    }
  }

  private long slots() {
    return (long) chunks.size() * KeyChunk.SLOTS;
  }

  private void buildIndex() {
    buckets = new long[Math.toIntExact(Math.max(MIN_BUCKETS, Long.highestOneBit(slots())) / 2)];
    Arrays.fill(buckets, NONE);
    for (int chunk = 0; chunk < chunks.size(); chunk++) {
      for (int slot = 0; slot < chunks.get(chunk).size(); slot++) {
        link(chunk, slot);
      }
    }
  }

  /** A link is the distance to the bucket's previous key, or 0 without one. */
  private void link(int chunk, int slot) {
    long position = positionOf(chunk, slot);
    int bucket = bucketOf(chunks.get(chunk).fingerprint(slot));
    long previous = buckets[bucket];
    chunks.get(chunk).setLink(slot, previous < firstPosition ? 0 : (int) (position - previous));
    buckets[bucket] = position;
  }

  private static long previous(long position, int link) {
    return link == 0 ? NONE : position - link;
  }

  private long positionOf(int chunk, int slot) {
    return firstPosition + (long) chunk * KeyChunk.SLOTS + slot;
  }

  private int bucketOf(long fingerprint) {
    return (int) fingerprint & (buckets.length - 1);
  }
}
