package io.replog.archive;

import io.replog.storage.log.Checksum;
import java.nio.ByteBuffer;
import java.util.function.Consumer;

/**
 * Wraps an {@link Origin} or an {@link ObjectIndex}: {@code RPLA}, the format version, the length
 * of the content, the content, and the CRC-32C of all that. Every version keeps this layout.
 */
final class Envelope {
  static final int MAX_BYTES = 4096;
  static final int OVERHEAD = 4 * Integer.BYTES;
  private static final int MAGIC = 0x52504c41;
  static final int PLAIN = 1;

  /** The same content. It marks an archive whose log needs kept files. */
  static final int WITH_KEPT_FILES = 2;

  private Envelope() {}

  static ByteBuffer wrap(int length, Consumer<ByteBuffer> content) {
    return wrap(PLAIN, length, content);
  }

  static ByteBuffer wrap(int version, int length, Consumer<ByteBuffer> content) {
    ByteBuffer out = ByteBuffer.allocate(OVERHEAD + length);
    content.accept(out.putInt(MAGIC).putInt(version).putInt(length));
    return out.putInt(Checksum.of(out.array(), 0, out.position())).flip();
  }

  /** Returns the content of the envelope at the beginning of an object. */
  static ByteBuffer open(String key, byte[] bytes) {
    ByteBuffer in = ByteBuffer.wrap(bytes);
    if (bytes.length < OVERHEAD || in.getInt() != MAGIC) {
      throw new ArchiveException.Damaged(key, "it has no header");
    }
    int version = in.getInt();
    int length = in.getInt();
    int end = in.position() + length;
    if (length < 0
        || length > bytes.length - OVERHEAD
        || in.getInt(end) != Checksum.of(bytes, 0, end)) {
      throw new ArchiveException.Damaged(key, "the checksum of its header is wrong");
    }
    if (version < PLAIN || version > WITH_KEPT_FILES) {
      throw new ArchiveException(
          "the archive's object %s has format version %d; this release reads versions 1 to %d"
              .formatted(key, version, WITH_KEPT_FILES));
    }
    return in.limit(end).slice();
  }
}
