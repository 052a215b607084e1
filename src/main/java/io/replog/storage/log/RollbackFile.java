package io.replog.storage.log;

import io.replog.core.Cursor;
import io.replog.core.DamagedFrameException;
import io.replog.core.Entry;
import io.replog.core.FrameCodec;
import io.replog.core.Hash;
import io.replog.storage.disk.Disk;
import io.replog.storage.disk.DiskFile;
import io.replog.storage.disk.StorageException;
import io.replog.storage.disk.UnreadableException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A file with the entries that a truncation or a restart removed from the log. Before the removal,
 * {@code LocalLog} writes them to {@code rolled-back-FIRST-LAST-TIME.ndjson} in the data directory,
 * one JSON object per line, so that an operator can recover them. {@code CursorLocator} searches
 * these files when a client continues after an entry that was rolled back.
 */
public final class RollbackFile {
  private static final Logger LOG = LoggerFactory.getLogger(RollbackFile.class);
  public static final Pattern NAME =
      Pattern.compile("rolled-back-([0-9]{1,18})-([0-9]{1,18})-.*\\.ndjson");

  private static final String LAST_COPY = "-last-copy.ndjson";
  private static final int BATCH_BYTES = 1 << 20;
  private static final int READ_BYTES = 8 << 10;

  /** The members before and after the message, in the order of {@link EntryJsonLine#write}. */
  private static final Pattern HEAD =
      Pattern.compile("^\\{\"sequence\":(\\d{1,18}),\"epoch\":(\\d{1,18}),");

  private static final Pattern TAIL =
      Pattern.compile(",\"hash\":\"([0-9a-f]{64})\"(?:,\"previousHash\":\"([0-9a-f]{64})\")?}$");

  /** Enough for {@link #HEAD} or {@link #TAIL}. */
  private static final int PART_BYTES = 200;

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
    }
    return disk.describe(name);
  }

  /**
   * Writes the whole log, unless an earlier attempt has. The file is durable on return.
   *
   * @return the full path of the file
   */
  public static String writeLastCopy(SegmentedLog log, long usableBytes) {
    Disk disk = log.disk();
    long first = log.firstSequence();
    String name =
        "rolled-back-%d-%d-%d%s".formatted(first, log.lastSequence(), log.lastEpoch(), LAST_COPY);
    // an estimate, so that not every retry fills the disk
    long bytes =
        log.view().end()
            + log.view().sealed().stream().mapToLong(SealedSegment::end).sum()
            + (log.lastSequence() - first + 1) * PART_BYTES;
    try {
      if (disk.exists(name)) {
        disk.syncDirectory("");
      } else if (bytes > usableBytes) {
        throw new IOException("it needs about " + bytes + " free bytes; enlarge the disk");
      } else {
        write(disk, name, log, first);
      }
    } catch (IOException e) {
      throw StorageException.of(disk.describe(name), e);
    }
    return disk.describe(name);
  }

  /** Returns whether a file has a whole log, with committed entries that the cluster may lack. */
  public static boolean isLastCopy(String name) {
    return name.endsWith(LAST_COPY);
  }

  /**
   * Describes the truncation that removed an entry.
   *
   * @param after cursor of the last entry that stayed in the log
   * @param epoch epoch of the removed entry
   */
  public record Truncation(Cursor after, long epoch) {}

  /**
   * Finds the truncation that removed an entry. Returns empty if no file has this entry.
   *
   * @param unreadable the files with a bad sector, which this method adds to and reads no more
   */
  static Optional<Truncation> cutOf(Disk disk, Cursor rolledBack, Set<String> unreadable) {
    try {
      for (String name : disk.list("")) {
        Matcher range = NAME.matcher(name);
        if (range.matches()
            && !isLastCopy(name)
            && !unreadable.contains(name)
            && Long.parseLong(range.group(1)) <= rolledBack.sequence()
            && rolledBack.sequence() <= Long.parseLong(range.group(2))) {
          try {
            Truncation cut = cutOf(disk, name, Long.parseLong(range.group(1)), rolledBack);
            if (cut != null) {
              return Optional.of(cut);
            }
          } catch (UnreadableException sector) {
            if (unreadable.add(name)) {
              LOG.warn(
                  "ignoring rolled-back entries why={}. Save what you need of this file, and delete"
                      + " it",
                  sector.getMessage());
            }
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
      Line line = search(file, rolledBack.sequence());
      if (!rolledBack.isOf(Hash.parse(tail(file, line.start()).group(1)))) {
        return null;
      }
      String before = tail(file, 0).group(2);
      return before == null
          ? null
          : new Truncation(Cursor.of(first - 1, Hash.parse(before)), line.epoch());
    }
  }

  /** A line that begins at the position {@code start} of a file. */
  private record Line(long start, long sequence, long epoch) {}

  /**
   * Finds the line of an entry by binary search, since files can be long and clients can ask for
   * any entry. A line can have 6 MB, so the search parses only the beginning of a line.
   */
  private static Line search(DiskFile file, long sequence) throws IOException {
    long low = 0;
    long high = file.size();
    while (low < high) {
      long middle = low + (high - low) / 2;
      long start = middle == 0 ? 0 : lineFeed(file, middle - 1, high) + 1;
      if (start >= high) {
        high = middle;
        continue;
      }
      Matcher head = find(HEAD, file, start, start + PART_BYTES);
      Line line = new Line(start, Long.parseLong(head.group(1)), Long.parseLong(head.group(2)));
      if (line.sequence() == sequence) {
        return line;
      }
      if (line.sequence() < sequence) {
        low = start + 1;
      } else {
        high = middle;
      }
    }
    throw new IOException("the file does not have entry " + sequence);
  }

  /** Matches {@link #TAIL} in the line that begins at a position. */
  private static Matcher tail(DiskFile file, long start) throws IOException {
    long end = lineFeed(file, start, file.size());
    return find(TAIL, file, Math.max(start, end - PART_BYTES), end);
  }

  private static Matcher find(Pattern pattern, DiskFile file, long from, long to)
      throws IOException {
    ByteBuffer part = ByteBuffer.allocate((int) (Math.min(to, file.size()) - from));
    while (part.hasRemaining()) {
      if (file.read(part, from + part.position()) <= 0) {
        throw new IOException("the file ends within a line");
      }
    }
    Matcher matcher = pattern.matcher(new String(part.array(), StandardCharsets.ISO_8859_1));
    if (!matcher.find()) {
      throw new IOException("the line at byte " + from + " is not an entry");
    }
    return matcher;
  }

  /** Returns the position of the next line feed, or at least {@code to} if none comes before. */
  private static long lineFeed(DiskFile file, long from, long to) throws IOException {
    ByteBuffer buffer = ByteBuffer.allocate(READ_BYTES);
    for (long at = from; at < to; at += buffer.position()) {
      if (file.read(buffer.clear(), at) <= 0) {
        throw new IOException("the file ends within a line");
      }
      int found =
          new String(buffer.array(), 0, buffer.position(), StandardCharsets.ISO_8859_1)
              .indexOf('\n');
      if (found >= 0) {
        return at + found;
      }
    }
    return to;
  }

  private static void write(Disk disk, String name, SegmentedLog log, long fromSequence)
      throws IOException {
    disk.delete(LogFiles.ROLLED_BACK_TEMPORARY);
    boolean written = false;
    try (DiskFile file = disk.open(LogFiles.ROLLED_BACK_TEMPORARY, Disk.Access.CREATE)) {
      LogCursor cursor = log.cursor(fromSequence);
      while (cursor.next(BATCH_BYTES, log.lastSequence()) instanceof LogRead.Frames read) {
        appendLines(file, read.bytes(), fromSequence, log);
      }
      file.force();
      written = true;
    } catch (DamagedFrameException e) {
      throw new IllegalStateException("the log returned a damaged frame", e);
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
