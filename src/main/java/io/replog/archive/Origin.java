package io.replog.archive;

import io.replog.core.Hash;
import java.nio.ByteBuffer;

/**
 * Where the log of an era begins. The first uploader of the era writes it once.
 *
 * @param parent the earlier era that has the entries from {@code first} and below {@code ownFirst}
 * @param ownFirst the first sequence in the era's own objects
 * @param hashBefore hash of the entry before {@code ownFirst}
 */
record Origin(long parent, long first, long ownFirst, long createdMillis, Hash hashBefore) {
  static final long NO_PARENT = -1;
  private static final int BYTES = 4 * Long.BYTES + Hash.BYTES;

  static Origin decode(String key, byte[] bytes) {
    ByteBuffer in = Envelope.open(key, bytes);
    if (in.remaining() != BYTES) {
      throw new ArchiveException.Damaged(key, "it is not an origin");
    }
    return new Origin(in.getLong(), in.getLong(), in.getLong(), in.getLong(), Hash.read(in));
  }

  ByteBuffer encode() {
    return Envelope.wrap(
        BYTES,
        out ->
            hashBefore.write(
                out.putLong(parent).putLong(first).putLong(ownFirst).putLong(createdMillis)));
  }
}
