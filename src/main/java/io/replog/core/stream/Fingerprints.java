package io.replog.core.stream;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * Hashes of one byte. A search compares eight of them at a time, and then reads only the few names
 * whose fingerprint matches.
 */
final class Fingerprints {
  private static final long MULTIPLIER = 0x9e3779b97f4a7c15L;
  private static final long LOW_BITS = 0x0101010101010101L;
  private static final long HIGH_BITS = 0x8080808080808080L;
  private static final VarHandle WORDS =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

  private Fingerprints() {}

  static byte of(long seed, byte[] text, int from, int to) {
    long hash = seed + to - from;
    int at = from;
    for (; at <= to - Long.BYTES; at += Long.BYTES) {
      hash = (hash ^ (long) WORDS.get(text, at)) * MULTIPLIER;
      hash ^= hash >>> 32;
    }
    long rest = 0;
    for (; at < to; at++) {
      rest = rest << Byte.SIZE | (text[at] & 0xff);
    }
    return (byte) (((hash ^ rest) * MULTIPLIER) >>> 56);
  }

  /** Returns the first index in a range that has the fingerprint, or else {@code to}. */
  static int indexOf(byte wanted, byte[] fingerprints, int from, int to) {
    long pattern = (wanted & 0xff) * LOW_BITS;
    int at = from;
    for (; at <= to - Long.BYTES; at += Long.BYTES) {
      long difference = (long) WORDS.get(fingerprints, at) ^ pattern;
      long zeros = (difference - LOW_BITS) & ~difference & HIGH_BITS;
      if (zeros != 0) {
        return at + Long.numberOfTrailingZeros(zeros) / Byte.SIZE;
      }
    }
    while (at < to && fingerprints[at] != wanted) {
      at++;
    }
    return at;
  }
}
