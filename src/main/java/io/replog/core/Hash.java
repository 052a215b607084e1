package io.replog.core;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/** A SHA-256 value. Immutable; equality is by content. */
public final class Hash {
  /** Length of a hash in bytes. */
  public static final int BYTES = 32;

  private final byte[] bytes;

  private Hash(byte[] bytes) {
    this.bytes = bytes;
  }

  /**
   * Copies a hash from an array.
   *
   * @throws IllegalArgumentException if the array does not have {@value #BYTES} bytes
   */
  public static Hash of(byte[] bytes) {
    if (bytes.length != BYTES) {
      throw new IllegalArgumentException("a hash has " + BYTES + " bytes, not " + bytes.length);
    }
    return new Hash(bytes.clone());
  }

  /** Wraps an array without copying it. The caller must not modify the array afterwards. */
  static Hash owning(byte[] bytes) {
    return new Hash(bytes);
  }

  /** Reads {@value #BYTES} bytes at the buffer's position and moves the position past them. */
  public static Hash read(ByteBuffer buffer) {
    byte[] bytes = new byte[BYTES];
    buffer.get(bytes);
    return new Hash(bytes);
  }

  /**
   * Parses the hexadecimal form.
   *
   * @throws IllegalArgumentException if the text is not 64 hexadecimal digits
   */
  public static Hash parse(String hex) {
    return of(HexFormat.of().parseHex(hex));
  }

  /** Writes {@value #BYTES} bytes at the buffer's position. */
  public void write(ByteBuffer buffer) {
    buffer.put(bytes);
  }

  /** Returns eight bytes, from an offset on, as a number. */
  public long longAt(int offset) {
    return ByteBuffer.wrap(bytes).getLong(offset);
  }

  byte[] raw() {
    return bytes;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Hash that && Arrays.equals(bytes, that.bytes);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(bytes);
  }

  /** 64 lower-case hexadecimal digits. */
  @Override
  public String toString() {
    return HexFormat.of().formatHex(bytes);
  }
}
