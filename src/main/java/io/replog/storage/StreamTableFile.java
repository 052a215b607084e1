package io.replog.storage;

import io.replog.core.FrameCodec;
import io.replog.core.Hash;
import io.replog.storage.disk.Disk;
import io.replog.storage.disk.DiskFile;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import java.util.zip.CheckedOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * The file {@code streams}: the table of streams at one entry of the log, which shortens the replay
 * after a start. It is a cache, so a node may always do without it. One thread at a time uses it.
 *
 * <pre>
 * u32  version, which also covers the encoding of a row
 * u64  sequence of the last applied entry
 * 32   hash of that entry
 * u8   flags: 1 if the table has ever had a row, 2 if it precedes the first catalog
 * u32  number of rows
 * for each row: u32 length, then the row as the table stores it
 * u32  CRC-32C of all bytes before
 * </pre>
 */
public final class StreamTableFile {
  public static final String NAME = "streams";

  private static final String TEMPORARY = NAME + ".tmp";
  private static final int VERSION = 2;
  private static final int HAS_HAD_ROW = 1;
  private static final int PRECEDES_CATALOG = 2;
  private static final int BUFFER_BYTES = 256 << 10;

  /**
   * The encoded rows after the entry with this sequence and hash.
   *
   * @param precedesCatalog whether the directory has format 2, but its log has no offer or keep up
   *     to that entry
   */
  public record Content(
      long sequence, Hash hash, boolean hasHadRow, boolean precedesCatalog, List<byte[]> rows) {}

  private final Disk disk;

  StreamTableFile(Disk disk) {
    this.disk = disk;
  }

  /**
   * Returns null if there is no file.
   *
   * @throws IOException also if the file is damaged or has another version
   */
  public @Nullable Content read() throws IOException {
    if (!disk.exists(NAME)) {
      return null;
    }
    try (DiskFile file = disk.open(NAME, Disk.Access.READ)) {
      var checked =
          new CheckedInputStream(new BufferedInputStream(input(file), BUFFER_BYTES), new CRC32C());
      DataInputStream in = new DataInputStream(checked);
      int version = in.readInt();
      require(version == 1 || version == VERSION, "has another version");
      long sequence = in.readLong();
      Hash hash = Hash.of(bytes(in, Hash.BYTES));
      int flags = in.readUnsignedByte();
      List<byte[]> rows = new ArrayList<>();
      for (int left = in.readInt(); left > 0; left--) {
        rows.add(bytes(in, in.readInt()));
      }
      require((int) checked.getChecksum().getValue() == in.readInt(), "has a wrong checksum");
      require(
          version == VERSION || rows.isEmpty(),
          "has version 1, whose rows may lack the attempts and waits of jobs");
      return new Content(
          sequence, hash, (flags & HAS_HAD_ROW) != 0, (flags & PRECEDES_CATALOG) != 0, rows);
    } catch (EOFException e) {
      throw new IOException(disk.describe(NAME) + " is cut off", e);
    }
  }

  /** Replaces the file. A crash or a failure leaves the old one. */
  public void write(Content content) throws IOException {
    disk.delete(TEMPORARY);
    try {
      try (DiskFile file = disk.open(TEMPORARY, Disk.Access.CREATE)) {
        var checked = new CheckedOutputStream(output(file), new CRC32C());
        var out = new DataOutputStream(new BufferedOutputStream(checked, BUFFER_BYTES));
        out.writeInt(VERSION);
        out.writeLong(content.sequence());
        ByteBuffer hash = ByteBuffer.allocate(Hash.BYTES);
        content.hash().write(hash);
        out.write(hash.array());
        out.writeByte(
            (content.hasHadRow() ? HAS_HAD_ROW : 0)
                | (content.precedesCatalog() ? PRECEDES_CATALOG : 0));
        out.writeInt(content.rows().size());
        for (byte[] row : content.rows()) {
          out.writeInt(row.length);
          out.write(row);
        }
        out.flush();
        out.writeInt((int) checked.getChecksum().getValue());
        out.flush();
        file.force();
      }
      disk.rename(TEMPORARY, NAME);
    } finally {
      disk.delete(TEMPORARY);
    }
  }

  /** Deletes what an interrupted write has left, and if asked the file too. */
  public void delete(boolean alsoTheFile) throws IOException {
    disk.delete(TEMPORARY);
    if (alsoTheFile) {
      disk.delete(NAME);
    }
  }

  private byte[] bytes(DataInputStream in, int length) throws IOException {
    require(length > 0 && length <= FrameCodec.MAX_PAYLOAD, "has a row of a wrong length");
    byte[] bytes = new byte[length];
    in.readFully(bytes);
    return bytes;
  }

  private void require(boolean holds, String otherwise) throws IOException {
    if (!holds) {
      throw new IOException(disk.describe(NAME) + " " + otherwise);
    }
  }

  private static InputStream input(DiskFile file) {
    return new InputStream() {
      private long position;

      @Override
      public int read(byte[] into, int offset, int length) throws IOException {
        int count = file.read(ByteBuffer.wrap(into, offset, length), position);
        position += count;
        return count == 0 && length > 0 ? -1 : count;
      }

      @Override
      public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
      }
    };
  }

  private static OutputStream output(DiskFile file) {
    return new OutputStream() {
      private long position;

      @Override
      public void write(byte[] from, int offset, int length) throws IOException {
        file.write(ByteBuffer.wrap(from, offset, length), position);
        position += length;
      }

      @Override
      public void write(int value) throws IOException {
        write(new byte[] {(byte) value}, 0, 1);
      }
    };
  }
}
