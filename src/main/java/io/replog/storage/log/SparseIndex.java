package io.replog.storage.log;

import io.replog.core.Hash;
import io.replog.storage.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A sparse index of one segment file: the position of about one frame per 4 KiB of log. {@link
 * OpenSegment} begins its search for an entry at such a position, and verifies each frame that it
 * passes.
 *
 * <p>One thread adds and truncates; any thread may look up. A lookup of a published sequence is
 * correct during an append. A lookup during a truncation may return a wrong position; {@link
 * LogReader} detects this by the generation of the log and retries.
 *
 * <p>File format (sizes in bytes): magic (8), version (4), number of slots (4), first and last
 * sequence (8 each), length of the segment (4), hash of its last entry (32), the slots (sequence
 * minus first sequence, and position; 4 each), CRC-32C of everything before it (4).
 */
public final class SparseIndex {
  /** Minimum distance between two slots, in bytes of log. */
  static final int INTERVAL = 4096;

  private static final byte[] MAGIC = "RPLGIDX\n".getBytes(StandardCharsets.US_ASCII);
  private static final int VERSION = 1;
  private static final int HEADER_BYTES = 68;
  private static final int SLOT_BYTES = 8;

  private final long first;
  private volatile int count;
  private int[] slots = new int[16];

  public SparseIndex(long first) {
    this.first = first;
  }

  /** Returns an independent copy. */
  SparseIndex copy() {
    SparseIndex copy = new SparseIndex(first);
    copy.slots = slots.clone();
    copy.count = count;
    return copy;
  }

  /** Adds a frame if it is far enough from the last slot. Frames must be added in order. */
  public void add(long sequence, int position) {
    int n = count;
    if (n > 0 && position - slots[2 * n - 1] < INTERVAL) {
      return;
    }
    if (2 * n == slots.length) {
      slots = Arrays.copyOf(slots, slots.length * 2);
    }
    slots[2 * n] = (int) (sequence - first);
    slots[2 * n + 1] = position;
    count = n + 1;
  }

  /** Removes all slots at or after a position. */
  void truncate(int position) {
    int n = count;
    while (n > 0 && slots[2 * n - 1] >= position) {
      n--;
    }
    count = n;
  }

  /** Returns the position of a frame that begins at or before this sequence. */
  int floor(long sequence) {
    return span(sequence).position();
  }

  /** Returns the sequence of a frame that begins at or shortly before a position. */
  long sequenceAt(long position) {
    int published = count;
    int[] all = slots;
    int low = 0;
    int high = Math.min(published, all.length / 2) - 1;
    while (low < high) {
      int middle = (low + high + 1) >>> 1;
      if (all[2 * middle + 1] <= position) {
        low = middle;
      } else {
        high = middle - 1;
      }
    }
    return first + Integer.toUnsignedLong(all[2 * low]);
  }

  long first() {
    return first;
  }

  /**
   * The bytes from {@link #floor} to the end of an entry.
   *
   * @param likelyBytes exact if the entries between two slots have one size
   */
  record Span(int position, int likelyBytes) {}

  Span span(long sequence) {
    int published = count;
    int[] all = slots;
    int n = Math.min(published, all.length / 2);
    long wanted = sequence - first;
    int low = 0;
    int high = n - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      if (Integer.toUnsignedLong(all[2 * middle]) <= wanted) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    int position = high < 0 ? SegmentHeader.BYTES : all[2 * high + 1];
    if (high < 0 || low == n) {
      return new Span(position, INTERVAL);
    }
    long entries = Math.max(1, all[2 * low] - all[2 * high]);
    long bytes = (long) all[2 * low + 1] - position;
    return new Span(position, (int) (bytes * (wanted - all[2 * high] + 1) / entries));
  }

  /** Encodes the index file of a sealed segment. */
  ByteBuffer encode(SealedSegment segment) {
    int n = count;
    ByteBuffer out = ByteBuffer.allocate(HEADER_BYTES + n * SLOT_BYTES + Integer.BYTES);
    out.put(MAGIC).putInt(VERSION).putInt(n).putLong(segment.first()).putLong(segment.last());
    out.putInt(segment.end());
    segment.lastHash().write(out);
    for (int i = 0; i < 2 * n; i++) {
      out.putInt(slots[i]);
    }
    out.putInt(Checksum.of(out.array(), 0, out.position()));
    return out.flip();
  }

  /**
   * Decodes an index file. Returns null if it is damaged, belongs to another segment or has another
   * format version.
   */
  static @Nullable SparseIndex decode(byte[] bytes, SealedSegment segment) {
    ByteBuffer in = ByteBuffer.wrap(bytes);
    int length = bytes.length;
    if (length < HEADER_BYTES + Integer.BYTES
        || in.getInt(length - Integer.BYTES) != Checksum.of(bytes, 0, length - Integer.BYTES)) {
      return null;
    }
    int n = slotsIn(in, length, segment);
    if (n < 0) {
      return null;
    }
    SparseIndex index = new SparseIndex(segment.first());
    index.slots = new int[Math.max(2, 2 * n)];
    for (int i = 0; i < 2 * n; i++) {
      index.slots[i] = in.getInt();
    }
    index.count = n;
    return index;
  }

  /** Returns whether the header of an index file describes this segment. Reads no slot. */
  public static boolean describes(DiskFile file, SealedSegment segment) throws IOException {
    ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES);
    return file.read(header, 0) == HEADER_BYTES
        && slotsIn(header.flip(), file.size(), segment) >= 0;
  }

  /** Reads a header. The result is negative unless it fits the segment and the file's length. */
  private static int slotsIn(ByteBuffer in, long fileBytes, SealedSegment segment) {
    byte[] magic = new byte[MAGIC.length];
    in.get(magic);
    int version = in.getInt();
    int n = in.getInt();
    boolean fits =
        Arrays.equals(magic, MAGIC)
            && version == VERSION
            && in.getLong() == segment.first()
            && in.getLong() == segment.last()
            && in.getInt() == segment.end()
            && Hash.read(in).equals(segment.lastHash())
            && fileBytes == HEADER_BYTES + (long) n * SLOT_BYTES + Integer.BYTES;
    return fits ? n : -1;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof SparseIndex that
        && first == that.first
        && count == that.count
        && Arrays.equals(slots, 0, 2 * count, that.slots, 0, 2 * count);
  }

  @Override
  public int hashCode() {
    return Long.hashCode(first) + count;
  }
}
