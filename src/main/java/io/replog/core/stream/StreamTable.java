package io.replog.core.stream;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.core.Entry;
import io.replog.core.Frame;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The rows of all streams by name, as they result from the frames that were applied. One thread
 * uses it; other threads get a {@link Snapshot}. Each row is one immutable array, in a hash table
 * with linear probing that is at most half full.
 */
public final class StreamTable {
  private static final int MIN_SLOTS = 16;

  private final long seed;
  private byte[] @Nullable [] slots = new byte[MIN_SLOTS][];
  private int size;
  private long memoryBytes;
  private long producerBytes;

  /**
   * The effect of one entry on a row.
   *
   * @param before null if the stream had no row
   * @param after null if the entry removed the row
   * @param appended the data that the entry added, or null
   */
  public record Applied(
      String name,
      @Nullable StreamRow before,
      @Nullable StreamRow after,
      @Nullable StreamBody appended) {}

  /** The rows at one moment. Any thread may read it. */
  public static final class Snapshot {
    private final byte[] @Nullable [] slots;

    private final long seed;

    private Snapshot(byte[] @Nullable [] slots, long seed) {
      this.slots = slots;
      this.seed = seed;
    }

    byte @Nullable [] encodedRow(String name) {
      return slots[slotOf(slots, seed, utf8(name))];
    }

    /** Decodes the rows one by one, in no particular order. */
    public Stream<StreamRow> rows() {
      return Arrays.stream(slots).filter(Objects::nonNull).map(RowCodec::decode);
    }

    /** Like {@link #rows()}, and decodes only the rows whose names begin with a prefix. */
    public Stream<StreamRow> rows(String prefix) {
      ByteBuffer wanted = utf8(prefix);
      return Arrays.stream(slots)
          .filter(Objects::nonNull)
          .filter(
              row -> {
                int mismatch = RowCodec.name(row).mismatch(wanted);
                return mismatch < 0 || mismatch == wanted.remaining();
              })
          .map(RowCodec::decode);
    }

    /** Returns the table's own arrays, for a file. Nobody may modify them. */
    public List<byte[]> encodedRows() {
      return Arrays.stream(slots).filter(Objects::nonNull).toList();
    }
  }

  /**
   * Creates an empty table.
   *
   * @param seed a random number, so that no client knows which names collide
   */
  public StreamTable(long seed) {
    this.seed = seed;
  }

  /** Creates a table from the {@link Snapshot#encodedRows} of another. */
  public StreamTable(long seed, List<byte[]> encodedRows) {
    this(seed);
    size = encodedRows.size();
    resize(Math.max(MIN_SLOTS, Integer.highestOneBit(Math.max(1, size - 1)) * 4));
    for (byte[] row : encodedRows) {
      insert(row);
      memoryBytes += memoryBytes(row);
      producerBytes += RowCodec.decode(row).producerBytes();
    }
  }

  /** Returns the row of a stream, also of one that is gone, or null. */
  public @Nullable StreamRow get(String name) {
    byte[] row = slots[slotOf(utf8(name))];
    return row == null ? null : RowCodec.decode(row);
  }

  /**
   * Applies a committed frame, and returns its effects in order. A frame of messages has none.
   * Neither has an entry that is malformed, is of an unknown kind, or does not fit the stream's
   * row.
   */
  public List<Applied> apply(Frame frame) {
    if (!StreamEntry.isStreamFrame(frame)) {
      return List.of();
    }
    List<Applied> effects = new ArrayList<>(1);
    List<ByteBuffer> parts = new ArrayList<>(1);
    for (Entry logged : frame.entries()) {
      StreamEntry entry = StreamEntry.decode(logged.sequence(), logged.payload());
      if (entry instanceof StreamEntry.Part part) {
        parts.add(part.text());
        continue;
      }
      if (entry instanceof StreamEntry.Append append) {
        if (append.parts() == parts.size()) {
          parts.add(append.text());
          StreamBody body = new StreamBody(List.copyOf(parts), append.base64());
          apply(entry, logged.sequence(), body, effects);
        }
      } else if (entry != null) {
        apply(entry, logged.sequence(), null, effects);
      }
      parts.clear();
    }
    return effects;
  }

  /** Returns the number of rows. */
  public int size() {
    return size;
  }

  /** Returns the sum of {@link StreamRow#memoryBytes} over all rows. */
  public long memoryBytes() {
    return memoryBytes;
  }

  /** Returns how much of {@link #memoryBytes()} the producers and keys take. */
  public long producerBytes() {
    return producerBytes;
  }

  /** Copies the slots, but not the rows. */
  public Snapshot snapshot() {
    return new Snapshot(slots.clone(), seed);
  }

  /** Counts the array with its header and padding, and two slots. */
  static long memoryBytes(byte @Nullable [] row) {
    return row == null ? 0 : ((16 + row.length + 7) & ~7) + 8;
  }

  private static long producerBytes(@Nullable StreamRow row) {
    return row == null ? 0 : row.producerBytes();
  }

  private void apply(
      StreamEntry entry, long sequence, @Nullable StreamBody body, List<Applied> effects) {
    int slot = slotOf(utf8(entry.name()));
    byte[] old = slots[slot];
    StreamRow before = old == null ? null : RowCodec.decode(old);
    StreamRow after = entry.applyTo(before, sequence);
    if (Objects.equals(before, after)) {
      return;
    }
    byte[] row = after == null ? null : RowCodec.encode(after);
    slots[slot] = row;
    memoryBytes += memoryBytes(row) - memoryBytes(old);
    producerBytes += producerBytes(after) - producerBytes(before);
    if (old == null) {
      size++;
    } else if (row == null) {
      size--;
      closeGap(slot);
    }
    if (size > slots.length / 2) {
      resize(slots.length * 2);
    } else if (size < slots.length / 8 && slots.length > MIN_SLOTS) {
      resize(slots.length / 2);
    }
    effects.add(new Applied(entry.name(), before, after, body));
  }

  /** Inserts the rows behind an emptied slot again, so that a search does not stop before them. */
  private void closeGap(int emptied) {
    for (int slot = next(emptied); slots[slot] != null; slot = next(slot)) {
      byte[] row = slots[slot];
      slots[slot] = null;
      insert(row);
    }
  }

  private void resize(int length) {
    byte[] @Nullable [] old = slots;
    slots = new byte[length][];
    for (byte[] row : old) {
      insert(row);
    }
  }

  private void insert(byte @Nullable [] row) {
    if (row != null) {
      slots[slotOf(RowCodec.name(row))] = row;
    }
  }

  /** Returns the slot that has the name, or else the empty slot where it belongs. */
  private int slotOf(ByteBuffer name) {
    return slotOf(slots, seed, name);
  }

  private static int slotOf(byte[] @Nullable [] slots, long seed, ByteBuffer name) {
    long hash = seed;
    for (int i = name.position(); i < name.limit(); i++) {
      hash = (hash ^ (name.get(i) & 0xff)) * 0x9e3779b97f4a7c15L;
      hash ^= hash >>> 32;
    }
    int slot = (int) hash & (slots.length - 1);
    while (true) {
      byte[] row = slots[slot];
      if (row == null || RowCodec.name(row).equals(name)) {
        return slot;
      }
      slot = (slot + 1) & (slots.length - 1);
    }
  }

  private int next(int slot) {
    return (slot + 1) & (slots.length - 1);
  }

  private static ByteBuffer utf8(String name) {
    return ByteBuffer.wrap(name.getBytes(UTF_8));
  }
}
