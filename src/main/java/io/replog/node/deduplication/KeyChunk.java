package io.replog.node.deduplication;

import io.replog.core.Deduplicator.ChainStart;
import io.replog.core.Deduplicator.Earlier;
import io.replog.core.Hash;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The keyed appends of a stretch of the log within one epoch, packed into one array, so that the
 * garbage collector has no object to copy for each key. Each has a slot of 72 bytes, whatever the
 * lengths of its key and its messages are. The format never leaves the process.
 */
final class KeyChunk {
  static final int SLOTS = 256;

  // A slot has these fields. Its sequence and timestamp count from the chunk's first frame.
  private static final int FINGERPRINT = 0;
  private static final int LINK = 8;
  private static final int SEQUENCE = 12;
  private static final int TIMESTAMP = 16;

  /** Negative if the append has no {@link ChainStart}. */
  private static final int ENTRIES = 20;

  /** The hash of the {@link ChainStart}, which binds the key; or else the digest of the key. */
  private static final int START = 24;

  /** The first half of {@link Earlier#content}. */
  private static final int CONTENT = START + Hash.BYTES;

  private static final int CONTENT_BYTES = Hash.BYTES / 2;
  private static final int SLOT_BYTES = CONTENT + CONTENT_BYTES;
  static final int BYTES = SLOTS * SLOT_BYTES;

  private final ByteBuffer slots = ByteBuffer.allocate(BYTES);
  private final long epoch;
  private final long firstSequence;
  private final long firstTimestamp;
  private long lastTimestamp;
  private int size;

  /** Takes the first frame of the stretch, which need not have a key. */
  KeyChunk(long sequence, long epoch, long timestamp) {
    this.firstSequence = sequence;
    this.epoch = epoch;
    this.firstTimestamp = timestamp;
    this.lastTimestamp = timestamp;
  }

  long epoch() {
    return epoch;
  }

  long firstSequence() {
    return firstSequence;
  }

  long firstTimestamp() {
    return firstTimestamp;
  }

  long lastTimestamp() {
    return lastTimestamp;
  }

  int size() {
    return size;
  }

  /** Extends the stretch by a frame, unless that frame needs a chunk of its own. */
  boolean tryExtendTo(long sequence, long frameEpoch, long timestamp) {
    if (size == SLOTS
        || frameEpoch != epoch
        || sequence - firstSequence > Integer.MAX_VALUE
        || timestamp < firstTimestamp
        || timestamp - firstTimestamp > Integer.MAX_VALUE) {
      return false;
    }
    lastTimestamp = timestamp;
    return true;
  }

  /** Records the newest frame of the stretch, and returns its slot. */
  int add(Hash keyDigest, Earlier append) {
    int at = size * SLOT_BYTES;
    int entries = Math.toIntExact(append.lastSequence() - append.firstSequence() + 1);
    ChainStart start = append.start();
    slots.putLong(at + FINGERPRINT, keyDigest.longAt(0));
    slots.putInt(at + SEQUENCE, Math.toIntExact(append.firstSequence() - firstSequence));
    slots.putInt(at + TIMESTAMP, Math.toIntExact(lastTimestamp - firstTimestamp));
    slots.putInt(at + ENTRIES, start == null ? -entries : entries);
    (start == null ? keyDigest : start.hashBefore()).write(slots.position(at + START));
    slots.putLong(append.content().longAt(0)).putLong(append.content().longAt(Long.BYTES));
    return size++;
  }

  void removeLast() {
    size--;
  }

  /** Returns the first bytes of the key's digest. */
  long fingerprint(int slot) {
    return slots.getLong(slot * SLOT_BYTES + FINGERPRINT);
  }

  /** Returns the number that {@link KeyTable} has set. */
  int link(int slot) {
    return slots.getInt(slot * SLOT_BYTES + LINK);
  }

  void setLink(int slot, int link) {
    slots.putInt(slot * SLOT_BYTES + LINK, link);
  }

  long sequence(int slot) {
    return firstSequence + slots.getInt(slot * SLOT_BYTES + SEQUENCE);
  }

  long timestamp(int slot) {
    return firstTimestamp + slots.getInt(slot * SLOT_BYTES + TIMESTAMP);
  }

  /** Returns the slot's append if it has this key and these messages; otherwise null. */
  @Nullable Earlier match(int slot, String key, Hash keyDigest, List<byte[]> payloads) {
    int at = slot * SLOT_BYTES;
    int entries = slots.getInt(at + ENTRIES);
    Hash before = Hash.read(slots.position(at + START));
    ChainStart start = entries < 0 ? null : new ChainStart(before, timestamp(slot));
    if (Math.abs(entries) != payloads.size() || (start == null && !before.equals(keyDigest))) {
      return null;
    }
    long first = sequence(slot);
    Hash content = Earlier.contentOf(first, epoch, start, key, payloads);
    return content.longAt(0) == slots.getLong() && content.longAt(Long.BYTES) == slots.getLong()
        ? new Earlier(first, first + payloads.size() - 1, epoch, content, start)
        : null;
  }
}
