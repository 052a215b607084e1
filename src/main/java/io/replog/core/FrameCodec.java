package io.replog.core;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes frames. Segment files and the network use the same format:
 *
 * <pre>
 * varint  length of the body in bytes, never 0 (a zero byte is the preallocated end of a segment)
 * u32     CRC-32C of the length's bytes and the body, big-endian
 * body:
 *   u8      flags: 1 = the first entry has a key, 2 = a batch
 *   varint  epoch
 *   varint  sequence of the first entry
 *   u48     timestamp in ms since 1970 UTC, big-endian
 *   varint  number of entries                                       only in a batch
 *   varint  length of the key, then the key in UTF-8                only with a key
 *   for each entry:
 *     varint  length of the payload                                 only in a batch
 *     bytes   payload in UTF-8
 *     32      hash
 * </pre>
 *
 * Varints are little-endian base 128 as in Protocol Buffers, in their shortest form. A single entry
 * below sequence 2,000,000 takes 49 bytes in addition to a payload of 100 bytes.
 */
public final class FrameCodec {
  /** Maximum payload of an entry in bytes. */
  public static final int MAX_PAYLOAD = 1 << 20;

  /**
   * Maximum body of a frame in bytes. It fits the largest request, with a hash and a length for
   * every message.
   */
  public static final int MAX_BODY = 1 << 29;

  /** Maximum idempotency key in bytes of UTF-8 (200 characters of up to 4 bytes). */
  public static final int MAX_KEY = 800;

  /** Number of bytes that {@link #claim} reads. Every frame is longer. */
  public static final int CLAIM_BYTES = 34;

  static final int KEYED = 1;
  static final int BATCH = 2;
  static final int CRC_BYTES = 4;
  static final int TIMESTAMP_BYTES = 6;

  private FrameCodec() {}

  /**
   * Encodes the entries of an append as a frame. Computes their sequences and hashes.
   *
   * @param previous hash of the entry before {@code firstSequence}
   * @param key idempotency key or null; it is stored with the first entry
   * @param payloads messages, at least one
   */
  public static Frame encode(
      HashChain chain,
      Hash previous,
      long firstSequence,
      long epoch,
      long timestamp,
      @Nullable String key,
      List<byte[]> payloads) {
    byte @Nullable [] keyBytes = key == null ? null : key.getBytes(StandardCharsets.UTF_8);
    List<Entry> entries = new ArrayList<>(payloads.size());
    Hash hash = previous;
    long sequence = firstSequence;
    for (byte[] payload : payloads) {
      byte @Nullable [] entryKey = sequence == firstSequence ? keyBytes : null;
      hash = chain.next(hash, sequence, epoch, timestamp, entryKey, payload);
      entries.add(
          new Entry(sequence, epoch, timestamp, entryKey == null ? null : key, payload, hash));
      sequence++;
    }
    return new Frame(write(entries, keyBytes), List.copyOf(entries));
  }

  private static ByteBuffer write(List<Entry> entries, byte @Nullable [] key) {
    Entry first = entries.getFirst();
    boolean batch = entries.size() > 1;
    long body = 1L + varintSize(first.epoch()) + varintSize(first.sequence()) + TIMESTAMP_BYTES;
    body += batch ? varintSize(entries.size()) : 0;
    body += key == null ? 0 : varintSize(key.length) + key.length;
    for (Entry entry : entries) {
      int payload = entry.payload().length;
      body += (batch ? varintSize(payload) : 0) + payload + Hash.BYTES;
    }
    if (body > MAX_BODY) {
      throw new IllegalArgumentException(
          "frame body of " + body + " bytes exceeds the limit of " + MAX_BODY);
    }
    ByteBuffer out = ByteBuffer.allocate(varintSize(body) + CRC_BYTES + (int) body);
    putVarint(out, body);
    int crcAt = out.position();
    out.position(crcAt + CRC_BYTES);
    out.put((byte) ((key == null ? 0 : KEYED) | (batch ? BATCH : 0)));
    putVarint(out, first.epoch());
    putVarint(out, first.sequence());
    out.putShort((short) (first.timestamp() >>> 32)).putInt((int) first.timestamp());
    if (batch) {
      putVarint(out, entries.size());
    }
    if (key != null) {
      putVarint(out, key.length);
      out.put(key);
    }
    for (Entry entry : entries) {
      if (batch) {
        putVarint(out, entry.payload().length);
      }
      out.put(entry.payload());
      entry.hash().write(out);
    }
    out.putInt(crcAt, crc(out, 0, crcAt, out.limit()));
    return out.flip().asReadOnlyBuffer();
  }

  /**
   * Reads the length of the frame at the buffer's position. Does not check the frame and does not
   * move the position.
   *
   * @return length of the whole frame in bytes, 0 if there is no frame (a zero byte), or -1 if the
   *     buffer has too few bytes to tell
   * @throws DamagedFrameException if the length is invalid
   */
  public static int frameSize(ByteBuffer in) throws DamagedFrameException {
    long length = 0;
    for (int i = 0; i < 5; i++) {
      if (in.position() + i >= in.limit()) {
        return -1;
      }
      byte b = in.get(in.position() + i);
      length |= (long) (b & 0x7f) << (7 * i);
      if (b >= 0) {
        if (length > MAX_BODY || varintSize(length) != i + 1) {
          throw new DamagedFrameException("invalid frame length " + length);
        }
        return length == 0 ? 0 : i + 1 + CRC_BYTES + (int) length;
      }
    }
    throw new DamagedFrameException("the frame length has more than 5 bytes");
  }

  /**
   * Decodes the frame at the buffer's position and moves the position past it. Checks the length,
   * the CRC and the fields, but not the hash chain (see {@link FrameChecker}).
   *
   * @throws DamagedFrameException if the bytes are not a whole valid frame; the position is then
   *     unchanged
   */
  public static Frame decode(ByteBuffer in) throws DamagedFrameException {
    int size = checkedSize(in);
    int start = in.position();
    ByteBuffer bytes = in.slice(start, size).asReadOnlyBuffer();
    Frame frame = new Frame(bytes, decodeEntries(bytes.duplicate()));
    in.position(start + size);
    return frame;
  }

  /**
   * Decodes all frames of a buffer, whose position stays unchanged. Checks each like {@link
   * #decode}.
   */
  public static List<Frame> decodeAll(ByteBuffer frames) throws DamagedFrameException {
    ByteBuffer in = frames.duplicate();
    List<Frame> decoded = new ArrayList<>();
    while (in.hasRemaining()) {
      decoded.add(decode(in));
    }
    return decoded;
  }

  /**
   * Decodes those frames of a buffer whose key is present and empty, and skips the others without
   * checking them. The buffer must consist of whole frames; its position stays unchanged.
   */
  public static List<Frame> decodeWithEmptyKey(ByteBuffer frames) throws DamagedFrameException {
    ByteBuffer in = frames.duplicate();
    List<Frame> decoded = new ArrayList<>();
    while (in.hasRemaining()) {
      int start = in.position();
      int size = frameSize(in);
      if (hasEmptyKey(in)) {
        decoded.add(decode(in.position(start)));
      }
      in.position(start + size);
    }
    return decoded;
  }

  private static boolean hasEmptyKey(ByteBuffer frame) throws DamagedFrameException {
    skipToBody(frame);
    int flags = flags(frame);
    if ((flags & KEYED) == 0) {
      return false;
    }
    getVarint(frame); // epoch
    getVarint(frame); // sequence
    timestamp(frame);
    if ((flags & BATCH) != 0) {
      getVarint(frame);
    }
    return getVarint(frame) == 0;
  }

  /**
   * Decodes only the header of the frame at the buffer's position and moves the position past the
   * frame. Checks the length and the CRC. Faster than {@link #decode} because it does not create
   * entries.
   *
   * @throws DamagedFrameException if the bytes are not a whole valid frame; the position is then
   *     unchanged
   */
  public static FrameHeader header(ByteBuffer in) throws DamagedFrameException {
    int size = checkedSize(in);
    int start = in.position();
    FrameHeader header;
    try {
      header = header(in.slice(start, size), size);
    } catch (BufferUnderflowException e) {
      throw new DamagedFrameException("a field extends beyond the end of the frame");
    }
    in.position(start + size);
    return header;
  }

  private static FrameHeader header(ByteBuffer frame, int size) throws DamagedFrameException {
    skipToBody(frame);
    int flags = flags(frame);
    long epoch = getVarint(frame);
    long sequence = getVarint(frame);
    long timestamp = timestamp(frame);
    long count = (flags & BATCH) == 0 ? 1 : getVarint(frame);
    checkNumbers(epoch, sequence, count, frame.remaining());
    Hash lastHash = Hash.read(frame.position(size - Hash.BYTES));
    return new FrameHeader(size, epoch, sequence, sequence + count - 1, timestamp, lastHash);
  }

  private static void checkNumbers(long epoch, long sequence, long count, int remaining)
      throws DamagedFrameException {
    if (epoch < 1 || sequence < 1 || count < 1 || count > remaining / Hash.BYTES) {
      throw new DamagedFrameException(
          "invalid frame: epoch " + epoch + ", sequence " + sequence + ", " + count + " entries");
    }
    if (sequence > Long.MAX_VALUE - count) {
      throw new DamagedFrameException("the frame's sequence " + sequence + " is too high");
    }
  }

  /**
   * Reads a header from bytes that may or may not be a frame. The search for frames after a damaged
   * part of a file uses it. Does not check the CRC and does not move the position.
   *
   * @return null if the bytes cannot be a frame, or if the buffer has fewer than {@value
   *     #CLAIM_BYTES} bytes
   */
  public static @Nullable UncheckedFrameHeader claim(ByteBuffer in) {
    if (in.remaining() < CLAIM_BYTES) {
      return null;
    }
    try {
      int size = frameSize(in);
      if (size < CRC_BYTES + TIMESTAMP_BYTES + Hash.BYTES) {
        return null;
      }
      ByteBuffer frame = in.slice();
      skipToBody(frame);
      if ((frame.get(frame.position()) & ~(KEYED | BATCH)) != 0) {
        return null;
      }
      flags(frame);
      long epoch = getVarint(frame);
      long sequence = getVarint(frame);
      return new UncheckedFrameHeader(size, epoch, sequence, timestamp(frame));
    } catch (DamagedFrameException | BufferUnderflowException noFrame) {
      return null;
    }
  }

  /** Checks the length and the CRC of the frame at the buffer's position, and returns its size. */
  public static int checkedSize(ByteBuffer in) throws DamagedFrameException {
    int size = frameSize(in);
    if (size <= 0 || size > in.remaining()) {
      throw new DamagedFrameException(size == 0 ? "no frame here" : "the frame is cut off");
    }
    int start = in.position();
    int crcAt = start;
    while (in.get(crcAt) < 0) {
      crcAt++;
    }
    crcAt++;
    int expected = in.getInt(crcAt);
    int found = crc(in, start, crcAt, start + size);
    if (expected != found) {
      throw new DamagedFrameException(
          "CRC-32C is %08x, not %08x as written".formatted(found, expected));
    }
    return size;
  }

  private static List<Entry> decodeEntries(ByteBuffer body) throws DamagedFrameException {
    try {
      skipToBody(body);
      int flags = flags(body);
      long epoch = getVarint(body);
      long sequence = getVarint(body);
      long timestamp = timestamp(body);
      boolean batch = (flags & BATCH) != 0;
      long count = batch ? getVarint(body) : 1;
      checkNumbers(epoch, sequence, count, body.remaining());
      String key = (flags & KEYED) == 0 ? null : text(body, length(body, MAX_KEY));
      List<Entry> entries = new ArrayList<>((int) count);
      for (int i = 0; i < count; i++) {
        int length = batch ? length(body, MAX_PAYLOAD) : body.remaining() - Hash.BYTES;
        if (length < 0 || length > MAX_PAYLOAD) {
          throw new DamagedFrameException("invalid payload length " + length);
        }
        byte[] payload = new byte[length];
        body.get(payload);
        entries.add(
            new Entry(
                sequence + i, epoch, timestamp, i == 0 ? key : null, payload, Hash.read(body)));
      }
      if (body.hasRemaining()) {
        throw new DamagedFrameException("the frame has " + body.remaining() + " extra bytes");
      }
      return List.copyOf(entries);
    } catch (BufferUnderflowException e) {
      throw new DamagedFrameException("a field extends beyond the end of the frame");
    }
  }

  private static void skipToBody(ByteBuffer in) throws DamagedFrameException {
    getVarint(in);
    in.position(in.position() + CRC_BYTES);
  }

  private static int flags(ByteBuffer in) throws DamagedFrameException {
    int flags = in.get();
    if ((flags & ~(KEYED | BATCH)) != 0) {
      throw new DamagedFrameException("unknown flags " + flags);
    }
    return flags;
  }

  private static long timestamp(ByteBuffer in) {
    return ((in.getShort() & 0xffffL) << 32) | (in.getInt() & 0xffffffffL);
  }

  private static int length(ByteBuffer in, int limit) throws DamagedFrameException {
    long length = getVarint(in);
    if (length > limit || length > in.remaining()) {
      throw new DamagedFrameException("invalid field length " + length);
    }
    return (int) length;
  }

  private static String text(ByteBuffer in, int length) {
    byte[] bytes = new byte[length];
    in.get(bytes);
    return new String(bytes, StandardCharsets.UTF_8);
  }

  /** CRC-32C of the frame without the four bytes of the checksum itself. */
  private static int crc(ByteBuffer frame, int start, int crcAt, int end) {
    CRC32C crc = new CRC32C();
    int bodyAt = crcAt + CRC_BYTES;
    if (frame.hasArray()) {
      crc.update(frame.array(), frame.arrayOffset() + start, crcAt - start);
      crc.update(frame.array(), frame.arrayOffset() + bodyAt, end - bodyAt);
    } else {
      crc.update(frame.slice(start, crcAt - start));
      crc.update(frame.slice(bodyAt, end - bodyAt));
    }
    return (int) crc.getValue();
  }

  private static int varintSize(long value) {
    return value == 0 ? 1 : (Long.SIZE - Long.numberOfLeadingZeros(value) + 6) / 7;
  }

  private static void putVarint(ByteBuffer out, long value) {
    long rest = value;
    while ((rest & ~0x7fL) != 0) {
      out.put((byte) ((rest & 0x7f) | 0x80));
      rest >>>= 7;
    }
    out.put((byte) rest);
  }

  private static long getVarint(ByteBuffer in) throws DamagedFrameException {
    long value = 0;
    for (int shift = 0; shift < 63; shift += 7) {
      byte b = in.get();
      value |= (long) (b & 0x7f) << shift;
      if (b >= 0) {
        return value;
      }
    }
    throw new DamagedFrameException("a varint has more than 9 bytes");
  }
}
