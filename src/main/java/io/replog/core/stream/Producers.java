package io.replog.core.stream;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The producers of a row, the most recently active one last. Immutable. They stay encoded as in the
 * file {@code streams}, and the list decodes only those that a caller reads.
 *
 * <p>A short list is one block. A long list has blocks of about 2 KiB with {@link Fingerprints},
 * and shares all but one or two of them with its previous version. So an append neither reads nor
 * copies the other producers.
 */
final class Producers extends AbstractList<Producer> {
  static final Producers NONE = new Producers(new byte[0][], 0, 0);

  /** Above this size, the list has blocks with fingerprints, which add a byte for each producer. */
  private static final int MAX_SHORT_BYTES = 4096;

  private static final int BLOCK_BYTES = 2048;

  /** A block has two bytes with the number of its fingerprints, then these, then the producers. */
  private static final int HEADER = 2;

  /** No block is empty. Either each has all its fingerprints, or a single one has none. */
  private final byte[][] blocks;

  private final int size;
  private final int bytes;

  /** The position of a producer: its block, its index in there, and its first byte. */
  private record Position(int block, int index, int at) {}

  private Producers(byte[][] blocks, int size, int bytes) {
    this.blocks = blocks;
    this.size = size;
    this.bytes = bytes;
  }

  static Producers copyOf(List<Producer> producers) {
    if (producers instanceof Producers same) {
      return same;
    }
    return producers.isEmpty()
        ? NONE
        : read(ByteBuffer.wrap(RowCodec.encode(producers)), producers.size());
  }

  /** Reads so many producers from a buffer that wraps a whole array. */
  @SuppressWarnings("ByteBufferBackingArray")
  static Producers read(ByteBuffer in, int size) {
    if (size == 0) {
      return NONE;
    }
    int from = in.position();
    int to = skip(in.array(), from, size);
    byte[] block = new byte[HEADER + to - from];
    in.get(block, HEADER, to - from);
    return new Producers(new byte[][] {block}, size, to - from);
  }

  void write(ByteBuffer out) {
    for (byte[] block : blocks) {
      out.put(block, start(block), block.length - start(block));
    }
  }

  /** Returns the number of bytes that {@link #write} writes. */
  int bytes() {
    return bytes;
  }

  boolean isLong() {
    return bytes > MAX_SHORT_BYTES;
  }

  @Override
  public int size() {
    return size;
  }

  @Override
  public Producer get(int index) {
    int left = Objects.checkIndex(index, size);
    int block = 0;
    while (left >= count(blocks[block])) {
      left -= count(blocks[block++]);
    }
    return RowCodec.producer(blocks[block], skip(blocks[block], start(blocks[block]), left));
  }

  @Override
  public Iterator<Producer> iterator() {
    List<Producer> all = new ArrayList<>(size);
    for (byte[] block : blocks) {
      for (int at = start(block); at < block.length; at = skip(block, at, 1)) {
        all.add(RowCodec.producer(block, at));
      }
    }
    return List.copyOf(all).iterator();
  }

  @Nullable Producer find(String id) {
    Position found = positionOf(id.getBytes(UTF_8));
    return found == null ? null : RowCodec.producer(blocks[found.block()], found.at());
  }

  /** Moves a producer to the end, or adds it there. A full list then forgets its first one. */
  Producers with(Producer active, int maxSize) {
    Position known = positionOf(active.id().getBytes(UTF_8));
    Position dropped =
        known == null && size >= maxSize ? new Position(0, 0, start(blocks[0])) : known;
    Producers others = dropped == null ? this : without(dropped);
    return others.plus(RowCodec.encode(List.of(active))).inBlocks();
  }

  /** Returns an equal list. If it is long, it has blocks with fingerprints. */
  Producers inBlocks() {
    if (!isLong() || hasFingerprints()) {
      return this;
    }
    byte[] whole = blocks[0];
    List<byte[]> split = new ArrayList<>();
    for (int from = HEADER, to = from; from < whole.length; from = to) {
      int count = 0;
      for (; to < whole.length && to - from < BLOCK_BYTES; count++) {
        to = skip(whole, to, 1);
      }
      split.add(block(whole, from, to, count));
    }
    return new Producers(split.toArray(byte[][]::new), size, bytes);
  }

  private @Nullable Position positionOf(byte[] id) {
    if (!hasFingerprints()) {
      for (int index = 0, at = HEADER; index < size; index++, at = skip(blocks[0], at, 1)) {
        if (hasId(blocks[0], at, id)) {
          return new Position(0, index, at);
        }
      }
      return null;
    }
    byte wanted = Fingerprints.of(0, id, 0, id.length);
    for (int b = blocks.length - 1; b >= 0; b--) {
      byte[] block = blocks[b];
      int end = start(block);
      int match = Fingerprints.indexOf(wanted, block, HEADER, end);
      for (int index = 0, at = end; match < end; ) {
        at = skip(block, at, match - HEADER - index);
        index = match - HEADER;
        if (hasId(block, at, id)) {
          return new Position(b, index, at);
        }
        match = Fingerprints.indexOf(wanted, block, match + 1, end);
      }
    }
    return null;
  }

  /** A block that has shrunk joins a neighbour, so that blocks stay half full on average. */
  private Producers without(Position dropped) {
    if (size == 1) {
      return NONE;
    }
    int b = dropped.block();
    byte[] old = blocks[b];
    int at = dropped.at();
    int end = skip(old, at, 1);
    int fingerprint = HEADER + dropped.index();
    int gap = hasFingerprints() ? 1 : 0;
    byte[] rest = header(fingerprints(old) - gap, old.length - gap - (end - at));
    System.arraycopy(old, HEADER, rest, HEADER, dropped.index());
    System.arraycopy(old, fingerprint + gap, rest, fingerprint, at - gap - fingerprint);
    System.arraycopy(old, end, rest, at - gap, old.length - end);

    byte[][] next;
    if (b > 0 && fit(blocks[b - 1], rest)) {
      next = replace(b - 1, 2, join(blocks[b - 1], rest));
    } else if (b + 1 < blocks.length && fit(rest, blocks[b + 1])) {
      next = replace(b, 2, join(rest, blocks[b + 1]));
    } else {
      next = replace(b, 1, rest);
    }
    return new Producers(next, size - 1, bytes - (end - at));
  }

  private Producers plus(byte[] producer) {
    if (size == 0) {
      return read(ByteBuffer.wrap(producer), 1);
    }
    byte[] last = blocks[blocks.length - 1];
    byte[] added = block(producer, 0, producer.length, hasFingerprints() ? 1 : 0);
    byte[][] next =
        !hasFingerprints() || fit(last, added)
            ? replace(blocks.length - 1, 1, join(last, added))
            : replace(blocks.length, 0, added);
    return new Producers(next, size + 1, bytes + producer.length);
  }

  /** Returns the blocks with one block in the place of so many. */
  private byte[][] replace(int from, int count, byte[] block) {
    byte[][] next = Arrays.copyOf(blocks, blocks.length - count + 1);
    next[from] = block;
    System.arraycopy(blocks, from + count, next, from + 1, blocks.length - from - count);
    return next;
  }

  private boolean hasFingerprints() {
    return size > 0 && fingerprints(blocks[0]) > 0;
  }

  private int count(byte[] block) {
    return hasFingerprints() ? fingerprints(block) : size;
  }

  /** Copies encoded producers into a block with so many fingerprints. */
  private static byte[] block(byte[] source, int from, int to, int fingerprints) {
    byte[] block = header(fingerprints, HEADER + fingerprints + to - from);
    for (int i = 0, at = from; i < fingerprints; i++, at = skip(source, at, 1)) {
      block[HEADER + i] =
          Fingerprints.of(0, source, RowCodec.textStart(source, at), RowCodec.textEnd(source, at));
    }
    System.arraycopy(source, from, block, HEADER + fingerprints, to - from);
    return block;
  }

  private static boolean fit(byte[] first, byte[] second) {
    return first.length + second.length <= BLOCK_BYTES
        || Math.min(first.length, second.length) == HEADER;
  }

  private static byte[] join(byte[] first, byte[] second) {
    int count = fingerprints(first) + fingerprints(second);
    return ByteBuffer.wrap(header(count, first.length + second.length - HEADER))
        .position(HEADER)
        .put(first, HEADER, fingerprints(first))
        .put(second, HEADER, fingerprints(second))
        .put(first, start(first), first.length - start(first))
        .put(second, start(second), second.length - start(second))
        .array();
  }

  /** Returns a block of this length that has only its header. */
  private static byte[] header(int fingerprints, int length) {
    byte[] block = new byte[length];
    block[0] = (byte) (fingerprints >> Byte.SIZE);
    block[1] = (byte) fingerprints;
    return block;
  }

  private static int fingerprints(byte[] block) {
    return block[0] << Byte.SIZE | (block[1] & 0xff);
  }

  /** Returns where the first producer of a block begins. */
  private static int start(byte[] block) {
    return HEADER + fingerprints(block);
  }

  /** Compares the last byte first, because ids often have a long common prefix. */
  private static boolean hasId(byte[] block, int at, byte[] id) {
    int end = RowCodec.textEnd(block, at);
    return (id.length == 0 || block[end - 1] == id[id.length - 1])
        && Arrays.equals(block, RowCodec.textStart(block, at), end, id, 0, id.length);
  }

  /** Returns the position after so many producers, each of which has an id and two numbers. */
  private static int skip(byte[] block, int from, int producers) {
    int at = from;
    for (int i = 0; i < producers; i++) {
      at = RowCodec.numberEnd(block, RowCodec.numberEnd(block, RowCodec.textEnd(block, at)));
    }
    return at;
  }
}
