package io.replog.storage.kept;

import io.replog.core.Hash;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;

/**
 * The unit in which a {@link KeptFile} is read and checked: values in the order of their sequences.
 * Each is stored as its distance to the previous sequence, its length, both as varints, and its
 * bytes. Immutable.
 */
final class Block {
  /** What the values of a block are. */
  enum Kind {
    /** A run of consecutive messages: the hash before it, and its frames. */
    MESSAGES,
    /** The payload of a stream entry. */
    STREAMS,
    /** The number of the block that has a stream entry, in two bytes. */
    DIRECTORY,
    /**
     * The {@code n} and the {@code bytes} of an append in eight bytes each, and the name of its
     * stream.
     */
    SAMPLES
  }

  /**
   * A block in the index of its file.
   *
   * @param entries the number of messages, or else of values
   * @param maxMillis the highest timestamp of its messages
   */
  record Slot(
      Kind kind,
      long first,
      long last,
      int entries,
      long maxMillis,
      long position,
      int length,
      Hash hash) {
    static final int BYTES = 1 + 3 * Long.BYTES + 2 * Integer.BYTES + Hash.BYTES;

    /** The kinds by their numbers in a file. */
    private static final List<Kind> KINDS =
        List.of(Kind.MESSAGES, Kind.STREAMS, Kind.DIRECTORY, Kind.SAMPLES);

    static Slot read(ByteBuffer in, long position) {
      return new Slot(
          KINDS.get(in.get()),
          in.getLong(),
          in.getLong(),
          in.getInt(),
          in.getLong(),
          position,
          in.getInt(),
          Hash.read(in));
    }

    void write(ByteBuffer out) {
      out.put((byte) KINDS.indexOf(kind)).putLong(first).putLong(last).putInt(entries);
      hash.write(out.putLong(maxMillis).putInt(length));
    }
  }

  private final byte[] bytes;
  private final long[] sequences;

  /** Where the length of each value is. */
  private final int[] positions;

  /** Throws an unchecked exception of {@link ByteBuffer} if the bytes are malformed. */
  Block(byte[] bytes) {
    this.bytes = bytes;
    ByteBuffer in = ByteBuffer.wrap(bytes);
    int count = 0;
    for (; in.hasRemaining(); count++) {
      varint(in);
      skipValue(in);
    }
    sequences = new long[count];
    positions = new int[count];
    in.rewind();
    for (int i = 0; i < count; i++) {
      sequences[i] = varint(in) + (i == 0 ? 0 : sequences[i - 1]);
      positions[i] = in.position();
      skipValue(in);
    }
  }

  /** Encodes values that are sorted by sequence. */
  static byte[] encode(List<KeptEntry> values) {
    ByteBuffer out =
        ByteBuffer.allocate(values.stream().mapToInt(value -> value.payload().length + 14).sum());
    long previous = 0;
    for (KeptEntry value : values) {
      putVarint(out, value.sequence() - previous);
      putVarint(out, value.payload().length);
      out.put(value.payload());
      previous = value.sequence();
    }
    return Arrays.copyOf(out.array(), out.position());
  }

  int size() {
    return sequences.length;
  }

  int memoryBytes() {
    return bytes.length + (Long.BYTES + Integer.BYTES) * size();
  }

  long sequence(int index) {
    return sequences[index];
  }

  /** Returns the place of a sequence like {@link Arrays#binarySearch(long[], long)}. */
  int search(long sequence) {
    return Arrays.binarySearch(sequences, sequence);
  }

  /** Returns a view that nobody may modify. */
  ByteBuffer value(int index) {
    ByteBuffer in = ByteBuffer.wrap(bytes).position(positions[index]);
    int length = (int) varint(in);
    return in.slice(in.position(), length);
  }

  byte[] copy(int index) {
    ByteBuffer value = value(index);
    return Arrays.copyOfRange(bytes, value.arrayOffset(), value.arrayOffset() + value.limit());
  }

  private static void skipValue(ByteBuffer in) {
    long length = varint(in);
    if (length > in.remaining()) {
      throw new BufferUnderflowException();
    }
    in.position(in.position() + (int) length);
  }

  private static long varint(ByteBuffer in) {
    long value = 0;
    for (int shift = 0; shift < 63; shift += 7) {
      byte next = in.get();
      value |= (next & 0x7fL) << shift;
      if (next >= 0) {
        return value;
      }
    }
    throw new IllegalArgumentException("a varint has more than 9 bytes");
  }

  private static void putVarint(ByteBuffer out, long value) {
    long rest = value;
    for (; rest > 0x7f; rest >>>= 7) {
      out.put((byte) (rest | 0x80));
    }
    out.put((byte) rest);
  }
}
