package io.replog.config;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipException;

/**
 * Unpacks a user's gzip data, whole or not at all. The JDK's class ends silently at a damaged
 * member that is not the first. Only zero bytes may follow the last member, as for {@code gzip -d}.
 */
public final class StrictGzipInputStream extends GZIPInputStream {
  private static final int TRAILER_BYTES = 8;

  private final Source source;

  /** The position in the source after the inflater's input. */
  private long filled;

  private boolean isReading;

  public StrictGzipInputStream(InputStream packed, int bufferBytes) throws IOException {
    super(new Source(packed), bufferBytes);
    this.source = (Source) in;
  }

  @Override
  public int read(byte[] target, int offset, int length) throws IOException {
    if (isReading || length == 0) {
      return 0; // the JDK calls itself for the next member, and many would overflow the stack
    }
    int count;
    isReading = true;
    try {
      do {
        count = super.read(target, offset, length);
      } while (count == 0);
    } finally {
      isReading = false;
    }
    if (count < 0) {
      long end = filled - inf.getRemaining() + TRAILER_BYTES;
      source.transferTo(OutputStream.nullOutputStream());
      if (source.endOfData > end) {
        throw new ZipException("no whole gzip member follows the first " + end + " bytes");
      }
    }
    return count;
  }

  @Override
  protected void fill() throws IOException {
    super.fill();
    filled = source.position;
  }

  /** Counts the packed bytes. */
  private static final class Source extends InputStream {
    private final InputStream packed;
    private long position;

    /** The position after the last byte that is not zero. */
    private long endOfData;

    Source(InputStream packed) {
      this.packed = packed;
    }

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
      int count = packed.read(target, offset, length);
      for (int i = 0; i < count; i++) {
        position++;
        endOfData = target[offset + i] == 0 ? endOfData : position;
      }
      return count;
    }

    /** Some releases of the JDK look for a further member only if bytes are available. */
    @Override
    public int available() {
      return 1;
    }

    @Override
    public void close() throws IOException {
      packed.close();
    }
  }
}
