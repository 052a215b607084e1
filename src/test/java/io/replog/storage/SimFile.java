package io.replog.storage;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * The content of a simulated file: the content that programs see, the content on the medium, and
 * the ordered list of changes between them.
 */
final class SimFile {
  static final int SECTOR = 512;

  /** A write. A change without bytes sets the length of the file to {@code position}. */
  private static final class Change {
    private final long position;
    private final byte[] bytes;

    Change(long position, byte[] bytes) {
      this.position = position;
      this.bytes = bytes;
    }
  }

  private static final byte[] TRUNCATION = {};

  private byte[] seen = {};
  private int seenSize;
  private byte[] durable = {};
  private int durableSize;
  private final List<Change> unsynced = new ArrayList<>();
  private final BitSet badSectors = new BitSet();
  private long changes;
  private long forceFailedIn = -1;

  int size() {
    return seenSize;
  }

  byte[] onMedium() {
    return Arrays.copyOf(durable, durableSize);
  }

  /** Returns the end of the sector. */
  int spoilSector(int position) {
    badSectors.set(position / SECTOR);
    return (position / SECTOR + 1) * SECTOR;
  }

  void mendSectors() {
    badSectors.clear();
  }

  /** Returns whether a bad sector has one of these bytes. */
  boolean hasBadSector(long position, long length) {
    long end = Math.min(seenSize, position + length);
    int bad = position < end ? badSectors.nextSetBit((int) (position / SECTOR)) : -1;
    return bad >= 0 && (long) bad * SECTOR < end;
  }

  int read(ByteBuffer into, long position) {
    int length = (int) Math.max(0, Math.min(into.remaining(), seenSize - position));
    if (length > 0) {
      into.put(seen, (int) position, length);
    }
    return length;
  }

  void write(byte[] bytes, long position) {
    if (bytes.length > 0) {
      putSeen(bytes, (int) position);
      add(new Change(position, bytes));
    }
  }

  private void putSeen(byte[] bytes, int position) {
    seen = grown(seen, position + bytes.length);
    System.arraycopy(bytes, 0, seen, position, bytes.length);
    seenSize = Math.max(seenSize, position + bytes.length);
  }

  private static byte[] grown(byte[] array, int size) {
    return size <= array.length ? array : Arrays.copyOf(array, Math.max(size, array.length * 2));
  }

  void truncate(long size) {
    if (size < seenSize) {
      Arrays.fill(seen, (int) size, seenSize, (byte) 0);
      seenSize = (int) size;
      badSectors.clear(Math.ceilDiv(seenSize, SECTOR), Integer.MAX_VALUE);
      add(new Change(size, TRUNCATION));
    }
  }

  private void add(Change change) {
    unsynced.add(change);
    changes++;
  }

  /** Returns the number of changes so far. An fsync that begins now covers all of them. */
  long changes() {
    return changes;
  }

  /** Writes the changes to the medium that existed when the fsync began. */
  void force(long covered) {
    long before = changes - unsynced.size();
    List<Change> forced = unsynced.subList(0, (int) Math.max(0, covered - before));
    for (Change change : forced) {
      apply(change, null);
    }
    forced.clear();
  }

  /** Simulates a failed fsync as on Linux: the pages stay readable and count as clean. */
  void failForce(long boot) {
    unsynced.clear();
    forceFailedIn = boot;
  }

  /**
   * Returns whether an fsync has failed since this boot. The program must not fsync the file again.
   */
  boolean failedIn(long boot) {
    return forceFailedIn == boot;
  }

  /** Simulates a crash: each change since the last fsync is kept, lost or torn. */
  void crash(Fate fate, RandomGenerator random) {
    for (Change change : unsynced) {
      switch (fate.choose(random)) {
        case KEPT -> apply(change, null);
        case TORN -> apply(change, random);
        case LOST, MIXED -> {}
      }
    }
    unsynced.clear();
    seen = Arrays.copyOf(durable, durableSize);
    seenSize = durableSize;
  }

  /**
   * Writes a change to the medium. With a random generator, writes each sector with a probability
   * of one half.
   */
  private void apply(Change change, RandomGenerator random) {
    int position = (int) change.position;
    if (change.bytes.length == 0) {
      if (position < durableSize && (random == null || random.nextBoolean())) {
        Arrays.fill(durable, position, durableSize, (byte) 0);
        durableSize = position;
      }
      return;
    }
    int from = 0;
    while (from < change.bytes.length) {
      int sectorEnd = ((position + from) / SECTOR + 1) * SECTOR - position;
      int to = Math.min(change.bytes.length, sectorEnd);
      if (random == null || random.nextBoolean()) {
        durable = grown(durable, position + to);
        System.arraycopy(change.bytes, from, durable, position + from, to - from);
        durableSize = Math.max(durableSize, position + to);
      }
      from = to;
    }
  }

  /** Flips bits of a byte in memory and on the medium. */
  void damage(int position, int xor) {
    seen[position] ^= (byte) xor;
    if (position < durableSize) {
      durable[position] ^= (byte) xor;
    }
  }

  byte[] content() {
    return Arrays.copyOf(seen, seenSize);
  }

  /** Replaces the content in memory and on the medium. */
  void replace(byte[] content) {
    seen = content.clone();
    seenSize = content.length;
    durable = content.clone();
    durableSize = content.length;
    unsynced.clear();
  }
}
