package io.replog.storage.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.file.FileSystemException;

/**
 * A sector of an open file cannot be read: the disk has a bad sector, or the file system has found
 * a wrong checksum. Every {@link DiskFile} reads through {@link #read}, which decides that. Readers
 * treat the place as damaged, and never as the end of the file. A failure to open a file is no
 * damage: the process may have too many open files.
 */
public final class UnreadableException extends IOException {
  private static final long serialVersionUID = 1;
  private static final int SECTOR_BYTES = 512;

  private final String file;
  private final long offset;
  private final String error;

  /** A read of the operating system, which may fail as a whole for one bad sector. */
  public interface SystemRead {
    int read(ByteBuffer into, long position) throws IOException;
  }

  private UnreadableException(String file, long offset, IOException cause) {
    super("%s cannot be read at byte %d: %s".formatted(file, offset, cause.getMessage()), cause);
    this.file = file;
    this.offset = offset;
    this.error = String.valueOf(cause.getMessage());
  }

  /** Implements {@link DiskFile#read}. Repeats a failed read once, sector by sector. */
  public static int read(SystemRead system, String file, ByteBuffer into, long position)
      throws IOException {
    int start = into.position();
    try {
      return system.read(into, position);
    } catch (IOException repeatedBelow) {
      into.position(start);
    }
    for (long at = position; into.hasRemaining(); at = endOfSector(at)) {
      int wanted = (int) Math.min(into.remaining(), endOfSector(at) - at);
      int count;
      try {
        count = system.read(into.slice(into.position(), wanted), at);
      } catch (ClosedChannelException | FileSystemException notOpen) {
        throw notOpen;
      } catch (IOException e) {
        throw new UnreadableException(file, at, e);
      }
      into.position(into.position() + count);
      if (count < wanted) {
        break;
      }
    }
    return into.position() - start;
  }

  private static long endOfSector(long position) {
    return (position / SECTOR_BYTES + 1) * SECTOR_BYTES;
  }

  /** Returns the full path of the file. */
  public String file() {
    return file;
  }

  /** Returns the position of the first byte that the read did not get. */
  public long offset() {
    return offset;
  }

  /** Returns the position after the sector. */
  public long end() {
    return endOfSector(offset);
  }

  /** Returns the message without the file. */
  public String problem() {
    return "byte %d cannot be read: %s".formatted(offset, error);
  }
}
