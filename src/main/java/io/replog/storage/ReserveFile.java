package io.replog.storage;

import io.replog.storage.disk.Disk;
import io.replog.storage.disk.DiskFile;
import io.replog.storage.disk.DiskFullException;
import io.replog.storage.log.LogFiles;
import io.replog.storage.log.LogOptions;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.SplittableRandom;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reserves disk space, so that a node whose disk is full can still save its state. The reserve is a
 * file without meaningful content. {@link DataDirectory} deletes this file if the disk does not
 * take the state. It then keeps half of the room, and creates a missing file again at the next
 * start, or when it checks whether a full disk takes appends again.
 *
 * <p>Only the node thread uses this class.
 */
final class ReserveFile {
  private static final Logger LOG = LoggerFactory.getLogger(ReserveFile.class);
  private static final int MAX_BYTES = 1 << 20;

  private final Disk disk;
  private final int bytes;

  /** Uses 1 MiB, or the size of a segment if that is smaller. */
  ReserveFile(Disk disk, LogOptions options) {
    this.disk = disk;
    this.bytes = Math.min(MAX_BYTES, options.segmentBytes());
  }

  /**
   * Creates the reserve if it does not exist. Deletes the file that an interrupted {@link
   * #tryWrite} has left.
   */
  void ensureExists() throws IOException {
    disk.delete(LogFiles.RESERVE_PROBE);
    if (!disk.exists(LogFiles.RESERVE)) {
      write(LogFiles.RESERVE, bytes, true);
    }
  }

  /**
   * Checks that the disk takes new files and new data, by writing a second file of the same size.
   * The free space that the file system reports does not show an exceeded quota or too many open
   * files.
   */
  void tryWrite() throws IOException {
    ensureExists();
    if (disk.usableBytes() < bytes) {
      throw new IOException(
          "only %d bytes are free, %d are needed".formatted(disk.usableBytes(), bytes));
    }
    write(LogFiles.RESERVE_PROBE, bytes, false);
    disk.delete(LogFiles.RESERVE_PROBE);
  }

  /** Follows {@link #delete}. Otherwise appends would take the room that the next state needs. */
  void keepHalf() throws IOException {
    int size = (int) Math.min(bytes / 2, disk.usableBytes());
    try {
      if (size >= bytes / 4) {
        write(LogFiles.RESERVE, size, true);
      }
    } catch (DiskFullException e) {
      LOG.warn("no room for a new reserve: {}", e.getMessage());
    }
  }

  /**
   * Writes a file of this size.
   *
   * @throws DiskFullException if the disk did not take it
   * @throws IOException if an fsync failed
   */
  private void write(String path, int size, boolean durable) throws IOException {
    boolean complete = false;
    try (DiskFile file = writeRandomBytes(path, size)) {
      if (durable) {
        file.force();
      }
      complete = true;
    } finally {
      if (!complete) {
        disk.delete(path);
      }
    }
  }

  private DiskFile writeRandomBytes(String path, int size) throws IOException {
    DiskFile file = null;
    try {
      disk.delete(path);
      file = disk.open(path, Disk.Access.CREATE);
      byte[] content = new byte[size];
      // random, so that a compressing file system cannot shrink it
      new SplittableRandom(bytes).nextBytes(content);
      file.write(ByteBuffer.wrap(content), 0);
      return file;
    } catch (IOException e) {
      if (file != null) {
        file.close();
      }
      throw new DiskFullException(disk.describe(path), e);
    }
  }

  /** Deletes the reserve. Returns whether it existed. */
  boolean delete() throws IOException {
    boolean existed = disk.exists(LogFiles.RESERVE);
    if (existed) {
      LOG.warn("no room for the state: deleting the reserve of {} bytes", bytes);
      disk.delete(LogFiles.RESERVE);
    }
    return existed;
  }
}
