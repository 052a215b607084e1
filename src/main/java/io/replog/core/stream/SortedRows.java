package io.replog.core.stream;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import org.jspecify.annotations.Nullable;

/**
 * {@linkplain RowCodec#pack Packed rows} in the order of their names, which is that of {@link
 * String#compareTo}. The rows lie in chunks of up to 256. A {@link #copy} shares the chunks, and a
 * write then copies the one that it changes.
 *
 * <p>A row takes at most 7 bytes here: a reference, a fingerprint, and its part of the chunk.
 */
final class SortedRows {
  private static final int MAX_CHUNK = 256;

  /**
   * @param from no name in this chunk is lower, and all names of earlier chunks are
   * @param fingerprints those of the names. Never modified
   * @param owner the {@link #owner} that may replace elements of {@code rows}
   */
  @SuppressWarnings("ArrayRecordComponent")
  private record Chunk(byte[] from, Object[] rows, byte[] fingerprints, Object owner) {}

  /**
   * Where a name is or belongs, until the next change.
   *
   * @param index -1 if the name has no row
   */
  record Slot(int chunk, int index, @Nullable Object row) {}

  private final long seed;

  /** There is always one chunk. Any two neighbours together have over half of a full chunk. */
  private final List<Chunk> chunks;

  /** Identifies the chunks that no copy shares. */
  private Object owner = new Object();

  private int size;

  /** Takes rows with distinct names in any order. Sorted ones cost only one comparison each. */
  SortedRows(long seed, List<byte[]> rows) {
    this(seed, new ArrayList<>(), rows.size());
    byte[][] sorted = rows.toArray(byte[][]::new);
    Arrays.sort(sorted, (a, b) -> compare(a, b, RowCodec.textStart(b, 0), RowCodec.textEnd(b, 0)));
    for (int first = 0; first == 0 || first < size; first += MAX_CHUNK) {
      Object[] part =
          Arrays.copyOfRange(sorted, first, Math.min(size, first + MAX_CHUNK), Object[].class);
      byte[] fingerprints = new byte[part.length];
      for (int i = 0; i < part.length; i++) {
        byte[] row = sorted[first + i];
        fingerprints[i] =
            Fingerprints.of(seed, row, RowCodec.textStart(row, 0), RowCodec.textEnd(row, 0));
      }
      chunks.add(new Chunk(first == 0 ? new byte[0] : name(part[0]), part, fingerprints, owner));
    }
  }

  private SortedRows(long seed, List<Chunk> chunks, int size) {
    this.seed = seed;
    this.chunks = chunks;
    this.size = size;
  }

  int size() {
    return size;
  }

  int chunkCount() {
    return chunks.size();
  }

  /** Returns the rows of a chunk. Nobody may modify the array. */
  Object[] chunk(int index) {
    return chunks.get(index).rows();
  }

  /** Returns the rows as they are now. Any thread may read them, and none may change them. */
  SortedRows copy() {
    owner = new Object();
    return new SortedRows(seed, List.copyOf(chunks), size);
  }

  Slot find(byte[] name) {
    int c = chunkOf(name);
    Chunk chunk = chunks.get(c);
    int index = indexOf(chunk, name);
    return new Slot(c, index, index < 0 ? null : chunk.rows()[index]);
  }

  /** Adds or replaces the row of a name, or removes it if the new row is null. */
  void set(Slot slot, byte[] name, @Nullable Object row) {
    int c = slot.chunk();
    int index = slot.index();
    if (row == null) {
      if (index >= 0) {
        remove(c, index);
      }
    } else if (index < 0) {
      insert(c, name, row);
    } else {
      Chunk chunk = chunks.get(c);
      if (!chunk.owner().equals(owner)) {
        chunk = new Chunk(chunk.from(), chunk.rows().clone(), chunk.fingerprints(), owner);
        chunks.set(c, chunk);
      }
      chunk.rows()[index] = row;
    }
  }

  /** Returns the rows in order, from the first one whose name is not below the given one. */
  Iterator<Object> from(byte[] name) {
    return new Iterator<>() {
      private int chunk = chunkOf(name);
      private int index = rowsBelow(chunks.get(chunk), name);

      @Override
      public boolean hasNext() {
        while (chunk < chunks.size() && index == chunks.get(chunk).rows().length) {
          chunk++;
          index = 0;
        }
        return chunk < chunks.size();
      }

      @Override
      public Object next() {
        if (!hasNext()) {
          throw new NoSuchElementException();
        }
        return chunks.get(chunk).rows()[index++];
      }
    };
  }

  private void insert(int c, byte[] name, Object row) {
    Chunk old = chunks.get(c);
    int index = rowsBelow(old, name);
    Chunk grown = splice(old, index, old, index, 1);
    grown.rows()[index] = row;
    grown.fingerprints()[index] = Fingerprints.of(seed, name, 0, name.length);
    size++;
    int length = grown.rows().length;
    if (length <= MAX_CHUNK) {
      chunks.set(c, grown);
    } else {
      chunks.set(c, part(grown, 0, length / 2));
      chunks.add(c + 1, part(grown, length / 2, length));
    }
  }

  private void remove(int c, int index) {
    Chunk old = chunks.get(c);
    chunks.set(c, splice(old, index, old, index + 1, 0));
    size--;
    joinIfSmall(c);
    joinIfSmall(c - 1);
  }

  /** Joins a chunk and the next one, if both exist. */
  private void joinIfSmall(int c) {
    if (c >= 0 && c + 1 < chunks.size()) {
      Chunk first = chunks.get(c);
      if (first.rows().length + chunks.get(c + 1).rows().length <= MAX_CHUNK / 2) {
        chunks.set(c, splice(first, first.rows().length, chunks.remove(c + 1), 0, 0));
      }
    }
  }

  /** Returns the rows of a chunk before an index, a gap, and those of a chunk from an index on. */
  private Chunk splice(Chunk head, int to, Chunk tail, int from, int gap) {
    int rest = tail.rows().length - from;
    Object[] rows = Arrays.copyOf(head.rows(), to + gap + rest);
    byte[] fingerprints = Arrays.copyOf(head.fingerprints(), rows.length);
    System.arraycopy(tail.rows(), from, rows, to + gap, rest);
    System.arraycopy(tail.fingerprints(), from, fingerprints, to + gap, rest);
    return new Chunk(head.from(), rows, fingerprints, owner);
  }

  private Chunk part(Chunk whole, int from, int to) {
    return new Chunk(
        from == 0 ? whole.from() : name(whole.rows()[from]),
        Arrays.copyOfRange(whole.rows(), from, to),
        Arrays.copyOfRange(whole.fingerprints(), from, to),
        owner);
  }

  /** Returns the index of the chunk where a name belongs. */
  private int chunkOf(byte[] name) {
    int low = 0;
    int high = chunks.size() - 1;
    while (low < high) {
      int middle = (low + high + 1) >>> 1;
      byte[] from = chunks.get(middle).from();
      if (Utf8.compare(from, 0, from.length, name, 0, name.length) <= 0) {
        low = middle;
      } else {
        high = middle - 1;
      }
    }
    return low;
  }

  /** Returns -1 if the chunk lacks the name. A binary search would miss the CPU's cache more. */
  private int indexOf(Chunk chunk, byte[] name) {
    byte wanted = Fingerprints.of(seed, name, 0, name.length);
    int length = chunk.rows().length;
    int index = -1;
    do {
      index = Fingerprints.indexOf(wanted, chunk.fingerprints(), index + 1, length);
    } while (index < length && compare(chunk.rows()[index], name, 0, name.length) != 0);
    return index < length ? index : -1;
  }

  private static int rowsBelow(Chunk chunk, byte[] name) {
    int low = 0;
    int high = chunk.rows().length;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (compare(chunk.rows()[middle], name, 0, name.length) < 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  private static int compare(Object row, byte[] name, int from, int to) {
    byte[] head = RowCodec.head(row);
    return Utf8.compare(
        head, RowCodec.textStart(head, 0), RowCodec.textEnd(head, 0), name, from, to);
  }

  private static byte[] name(Object row) {
    byte[] head = RowCodec.head(row);
    return Arrays.copyOfRange(head, RowCodec.textStart(head, 0), RowCodec.textEnd(head, 0));
  }
}
