package io.replog.storage.log;

import io.replog.core.Cursor;
import io.replog.core.DamagedFrameException;
import io.replog.core.Entry;
import io.replog.core.FrameCodec;
import io.replog.core.Hash;
import io.replog.storage.disk.Disk;
import io.replog.storage.disk.DiskFile;
import io.replog.storage.disk.StorageException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A file with the entries that a truncation or a restart removed from the log. Before the removal,
 * {@code LocalLog} writes them to {@code rolled-back-FIRST-LAST-TIME.ndjson} in the data directory,
 * one JSON object per line, so that an operator can recover them. {@code CursorLocator} searches
 * these files when a client continues after an entry that was rolled back.
 */
public final class RollbackFile {
  public static final Pattern NAME =
      Pattern.compile("rolled-back-([0-9]{1,18})-([0-9]{1,18})-.*\\.ndjson");

  private static final int BATCH_BYTES = 1 << 20;
  private static final int READ_BYTES = 8 << 10;

  private RollbackFile() {}

  /**
   * Writes all entries from a sequence to the end of the log. The file is durable on return.
   *
   * @param timeMillis milliseconds since 1970 UTC, part of the file name
   * @return the full path of the file
   */
  public static String write(SegmentedLog log, long fromSequence, long timeMillis) {
    long last = log.lastSequence();
    Disk disk = log.disk();
    String name = "rolled-back-%d-%d-%d.ndjson".formatted(fromSequence, last, timeMillis);
    try {
      for (int again = 2; disk.exists(name); again++) {
        name = "rolled-back-%d-%d-%d-%d.ndjson".formatted(fromSequence, last, timeMillis, again);
      }
      write(disk, name, log, fromSequence);
    } catch (IOException e) {
      throw StorageException.of(disk.describe(name), e);
    } catch (DamagedFrameException e) {
      throw new IllegalStateException("the log returned a damaged frame", e);
    }
    return disk.describe(name);
  }

  /**
   * Describes the truncation that removed an entry.
   *
   * @param after cursor of the last entry that stayed in the log
   * @param epoch epoch of the removed entry
   */
  public record Truncation(Cursor after, long epoch) {}

  /** Finds the truncation that removed an entry. Returns empty if no file has this entry. */
  static Optional<Truncation> cutOf(Disk disk, Cursor rolledBack) {
    try {
      for (String name : disk.list("")) {
        Matcher range = NAME.matcher(name);
        if (range.matches()
            && Long.parseLong(range.group(1)) <= rolledBack.sequence()
            && rolledBack.sequence() <= Long.parseLong(range.group(2))) {
          Truncation cut = cutOf(disk, name, Long.parseLong(range.group(1)), rolledBack);
          if (cut != null) {
            return Optional.of(cut);
          }
        }
      }
      return Optional.empty();
    } catch (IOException e) {
      throw StorageException.of(disk.describe(""), e);
    }
  }

  private static @Nullable Truncation cutOf(Disk disk, String name, long first, Cursor rolledBack)
      throws IOException {
    try (DiskFile file = disk.open(name, Disk.Access.READ)) {
      Entry entry = line(file, rolledBack.sequence()).entry();
      Hash before = EntryJsonLine.parse(lineFrom(file, 0)).previousHash();
      return before != null && rolledBack.isOf(entry.hash())
          ? new Truncation(Cursor.of(first - 1, before), entry.epoch())
          : null;
    }
  }

  /**
   * Finds the line of an entry by binary search, since files can be long and clients can ask for
   * any entry.
   */
  private static EntryJsonLine line(DiskFile file, long sequence) throws IOException {
    long low = 0;
    long high = file.size();
    while (low < high) {
      long middle = low + (high - low) / 2;
      long start = middle == 0 ? 0 : middle + lineFrom(file, middle - 1).length;
      if (start >= high) {
        high = middle;
        continue;
      }
      byte[] bytes = lineFrom(file, start);
      EntryJsonLine line = EntryJsonLine.parse(bytes);
      if (line.entry().sequence() == sequence) {
        return line;
      }
      if (line.entry().sequence() < sequence) {
        low = start + bytes.length + 1;
      } else {
        high = middle;
      }
    }
    throw new IOException("the file does not have entry " + sequence);
  }

  /** Reads from a position to the end of the line. */
  private static byte[] lineFrom(DiskFile file, long position) throws IOException {
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    ByteBuffer buffer = ByteBuffer.allocate(READ_BYTES);
    while (file.read(buffer.clear(), position + line.size()) > 0) {
      buffer.flip();
      while (buffer.hasRemaining()) {
        byte next = buffer.get();
        if (next == '\n') {
          return line.toByteArray();
        }
        line.write(next);
      }
    }
    throw new IOException("the file ends within a line");
  }

  private static void write(Disk disk, String name, SegmentedLog log, long fromSequence)
      throws IOException, DamagedFrameException {
    disk.delete(LogFiles.ROLLED_BACK_TEMPORARY);
    boolean written = false;
    try (DiskFile file = disk.open(LogFiles.ROLLED_BACK_TEMPORARY, Disk.Access.CREATE)) {
      LogCursor cursor = log.cursor(fromSequence);
      while (cursor.next(BATCH_BYTES, log.lastSequence()) instanceof LogRead.Frames read) {
        appendLines(file, read.bytes(), fromSequence, log);
      }
      file.force();
      written = true;
    } finally {
      if (!written) {
        disk.delete(LogFiles.ROLLED_BACK_TEMPORARY);
      }
    }
    disk.rename(LogFiles.ROLLED_BACK_TEMPORARY, name);
    disk.syncDirectory("");
  }

  /**
   * Appends frames as JSON lines. The first line of the file also has the hash of the entry before
   * it, so that the hash chain of the file can be verified. One frame can have 63 MB of JSON, so
   * this method writes in parts.
   */
  private static void appendLines(
      DiskFile file, ByteBuffer frames, long fromSequence, SegmentedLog log)
      throws IOException, DamagedFrameException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    while (frames.hasRemaining()) {
      for (Entry entry : FrameCodec.decode(frames).entries()) {
        if (out.size() >= BATCH_BYTES) {
          file.write(ByteBuffer.wrap(out.toByteArray()), file.size());
          out.reset();
        }
        if (entry.sequence() == fromSequence) {
          new EntryJsonLine(entry, log.hashAt(fromSequence - 1).orElseThrow()).write(out);
        } else if (entry.sequence() > fromSequence) {
          new EntryJsonLine(entry, null).write(out);
        }
      }
    }
    file.write(ByteBuffer.wrap(out.toByteArray()), file.size());
  }
}
