package io.replog.storage.disk;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * An open file of a {@link Disk}. Several threads may read and fsync it at the same time, also
 * while another thread writes.
 */
public interface DiskFile extends Closeable {

  /**
   * Reads from a position until the buffer is full or the file ends.
   *
   * @return number of bytes read, 0 at or beyond the end of the file
   * @throws UnreadableException at a bad sector. The buffer then has all bytes before that sector
   */
  int read(ByteBuffer into, long position) throws IOException;

  /** Reads up to the first bad sector, and returns that sector; null if the read has met none. */
  default @Nullable UnreadableException readUpToDamage(ByteBuffer into, long position)
      throws IOException {
    try {
      read(into, position);
      return null;
    } catch (UnreadableException sector) {
      return sector;
    }
  }

  /**
   * Writes the complete buffer. A gap between the end of the file and the position reads as zeros.
   * After an error, any part of the buffer may be written.
   */
  void write(ByteBuffer from, long position) throws IOException;

  /** Returns the length in bytes. */
  long size() throws IOException;

  /** Truncates the file to a smaller length in bytes. */
  void truncate(long size) throws IOException;

  /**
   * Fsyncs the file: on return, all earlier writes are on the disk. After an error it is unknown
   * which writes are on the disk. Never retry: the second fsync can report success although data is
   * lost.
   */
  void force() throws IOException;
}
