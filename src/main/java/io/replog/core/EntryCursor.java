package io.replog.core;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Iterates over the entries of frames without allocating objects: the methods return offsets into
 * {@link #bytes()}. {@link FrameCodec} describes the format.
 *
 * <p>The caller must have checked the CRC of the frames. The cursor still rejects malformed fields
 * and never reads beyond the frames.
 *
 * <p>Not thread-safe.
 */
public final class EntryCursor {
  private static final VarHandle INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);
  private static final VarHandle SHORT =
      MethodHandles.byteArrayViewVarHandle(short[].class, ByteOrder.BIG_ENDIAN);

  private static final int NO_KEY = -1;

  private byte[] bytes = {};
  private int at;
  private int limit;

  private int frameEnd;
  private long left;
  private boolean batch;
  private boolean isStreamFrame;

  private long epoch;
  private long timestamp;
  private long sequence;
  private int keyAt;
  private int keyLength;
  private int payloadAt;
  private int payloadLength;

  /**
   * Starts to iterate over other frames, before the first entry.
   *
   * @param frames whole frames from position to limit, backed by an array
   */
  public void reset(ByteBuffer frames) {
    bytes = frames.array();
    at = frames.arrayOffset() + frames.position();
    limit = frames.arrayOffset() + frames.limit();
    left = 0;
  }

  /**
   * Moves to the next entry.
   *
   * @return false if there are no more entries
   * @throws DamagedFrameException if the bytes at this position are not a whole entry
   */
  public boolean next() throws DamagedFrameException {
    if (left == 0) {
      if (at == limit) {
        return false;
      }
      beginFrame();
    } else {
      sequence++;
      keyLength = NO_KEY;
    }
    payloadLength = batch ? length(FrameCodec.MAX_PAYLOAD) : frameEnd - Hash.BYTES - at;
    if (payloadLength < 0 || payloadLength > frameEnd - Hash.BYTES - at) {
      throw new DamagedFrameException("invalid payload length " + payloadLength);
    }
    payloadAt = at;
    at += payloadLength + Hash.BYTES;
    left--;
    if (left == 0 && at != frameEnd) {
      throw new DamagedFrameException("the frame has " + (frameEnd - at) + " extra bytes");
    }
    return true;
  }

  /** Returns whether there are no more entries. */
  public boolean isAtEnd() {
    return left == 0 && at == limit;
  }

  private void beginFrame() throws DamagedFrameException {
    frameEnd = limit;
    long size = varint();
    at += FrameCodec.CRC_BYTES;
    if (size <= 0 || size > limit - at) {
      throw new DamagedFrameException("the frame is cut off");
    }
    frameEnd = at + (int) size;
    need(1);
    int flags = bytes[at++];
    epoch = varint();
    sequence = varint();
    need(FrameCodec.TIMESTAMP_BYTES);
    long high = (short) SHORT.get(bytes, at) & 0xffffL;
    timestamp = (high << 32) | ((int) INT.get(bytes, at + Short.BYTES) & 0xffffffffL);
    at += FrameCodec.TIMESTAMP_BYTES;
    batch = (flags & FrameCodec.BATCH) != 0;
    left = batch ? varint() : 1;
    if (left < 1) {
      throw new DamagedFrameException("invalid number of entries in a frame: " + left);
    }
    keyLength = NO_KEY;
    if ((flags & FrameCodec.KEYED) != 0) {
      keyLength = length(FrameCodec.MAX_KEY);
      keyAt = at;
      at += keyLength;
    }
    isStreamFrame = keyLength == 0;
  }

  private int length(int max) throws DamagedFrameException {
    long length = varint();
    if (length > max || length > frameEnd - at) {
      throw new DamagedFrameException("invalid field length " + length);
    }
    return (int) length;
  }

  private void need(int count) throws DamagedFrameException {
    if (count > frameEnd - at) {
      throw new DamagedFrameException("a field extends beyond the end of the frame");
    }
  }

  private long varint() throws DamagedFrameException {
    long value = 0;
    for (int shift = 0; shift < 63; shift += 7) {
      need(1);
      byte b = bytes[at++];
      value |= (long) (b & 0x7f) << shift;
      if (b >= 0) {
        return value;
      }
    }
    throw new DamagedFrameException("a varint has more than 9 bytes");
  }

  /** Returns a copy of the current entry. */
  public Entry entry() {
    return new Entry(
        sequence,
        epoch,
        timestamp,
        hasKey() ? new String(bytes, keyAt, keyLength, StandardCharsets.UTF_8) : null,
        Arrays.copyOfRange(bytes, payloadAt, hashAt()),
        Hash.read(ByteBuffer.wrap(bytes, hashAt(), Hash.BYTES)));
  }

  /** The array that all offsets refer to. Callers must not modify it. */
  public byte[] bytes() {
    return bytes;
  }

  public long sequence() {
    return sequence;
  }

  /** Returns the sequence of the last entry of the current frame. */
  public long lastOfFrame() {
    return sequence + left;
  }

  public long epoch() {
    return epoch;
  }

  /** Milliseconds since 1970 UTC. */
  public long timestamp() {
    return timestamp;
  }

  /**
   * Returns false for an entry of a stream or of compaction. Their frames have the empty key, which
   * no client can give to a message. The text of the entry does not matter.
   */
  public boolean isMessage() {
    return !isStreamFrame;
  }

  public boolean hasKey() {
    return keyLength != NO_KEY;
  }

  public int keyAt() {
    return keyAt;
  }

  /** Length of the key in bytes. Valid only if {@link #hasKey()}. */
  public int keyLength() {
    return keyLength;
  }

  public int payloadAt() {
    return payloadAt;
  }

  /** Length of the payload in bytes. */
  public int payloadLength() {
    return payloadLength;
  }

  /** The first four bytes of the hash, as in {@link Cursor}. */
  public int hashPrefix() {
    return (int) INT.get(bytes, hashAt());
  }

  /** Offset of the {@value Hash#BYTES} bytes of the hash. */
  public int hashAt() {
    return payloadAt + payloadLength;
  }
}
