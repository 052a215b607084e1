package io.replog.http.response;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import java.util.regex.Pattern;
import java.util.zip.CRC32;
import java.util.zip.Deflater;
import java.util.zip.DeflaterOutputStream;

/**
 * Compresses the chunks of one response into one gzip member (RFC 1952). Each chunk gets a
 * compressor of its own, because one that waits for a slow client would keep 256 KiB outside the
 * heap.
 */
public final class GzipChunks {
  private static final byte[] HEADER = {0x1f, (byte) 0x8b, Deflater.DEFLATED, 0, 0, 0, 0, 0, 0, -1};
  private static final Pattern ACCEPTED =
      Pattern.compile("(?i)(^|,)\\s*(x-)?gzip\\s*(;\\s*q=(1|0?\\.0*[1-9])[\\d.]*\\s*)?(,|$)");

  private final CRC32 checksum = new CRC32();
  private long length;

  /** Returns whether the values of {@code Accept-Encoding} ask for gzip. */
  public static boolean isAccepted(List<String> encodings) {
    return encodings.stream().anyMatch(ACCEPTED.asPredicate());
  }

  /** Returns the next chunk of the compressed body. Only the last chunk may be empty. */
  public byte[] pack(byte[] chunk, boolean isLast) throws IOException {
    ByteArrayOutputStream packed = new ByteArrayOutputStream();
    if (length == 0) {
      packed.write(HEADER);
    }
    checksum.update(chunk);
    length += chunk.length;
    try (Deflater deflater = new Deflater(Deflater.BEST_SPEED, true)) {
      var out = new DeflaterOutputStream(packed, deflater, MemoryBudget.MIN_CHUNK_BYTES, true);
      out.write(chunk);
      if (isLast) {
        out.finish();
        packed.write(
            ByteBuffer.allocate(8)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putInt((int) checksum.getValue())
                .putInt((int) length)
                .array());
      } else {
        out.flush();
      }
    }
    return packed.toByteArray();
  }
}
