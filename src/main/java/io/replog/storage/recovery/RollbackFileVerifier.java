package io.replog.storage.recovery;

import io.replog.core.Entry;
import io.replog.core.Hash;
import io.replog.core.HashChain;
import io.replog.storage.disk.Disk;
import io.replog.storage.disk.DiskFile;
import io.replog.storage.disk.UnreadableException;
import io.replog.storage.log.EntryJsonLine;
import io.replog.storage.log.RollbackFile;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.regex.Matcher;
import org.jspecify.annotations.Nullable;

/**
 * Verifies one {@code rolled-back-FIRST-LAST-TIME.ndjson} file for {@link LogVerifier}: the file
 * must have the entries from FIRST to LAST, one per line, with a correct hash chain. Only one
 * thread may use it.
 */
final class RollbackFileVerifier {
  private static final int READ_BYTES = 64 << 10;

  private final HashChain chain = new HashChain();
  private long sequence;
  private @Nullable Hash hash;

  private RollbackFileVerifier(long first) {
    this.sequence = first - 1;
  }

  /** An error and its position in the file in bytes. */
  record Problem(long offset, String what) {}

  /** Returns whether a file in the data directory is a rollback file. */
  static boolean isRollbackFile(String name) {
    return RollbackFile.NAME.matcher(name).matches();
  }

  /** Returns the first error in a file, or null if there is none. */
  static @Nullable Problem check(Disk disk, String name) throws IOException {
    Matcher range = RollbackFile.NAME.matcher(name);
    if (!range.matches()) {
      throw new IllegalArgumentException(name);
    }
    RollbackFileVerifier check = new RollbackFileVerifier(Long.parseLong(range.group(1)));
    try (DiskFile file = disk.open(name, Disk.Access.READ)) {
      return check.lines(file, Long.parseLong(range.group(2)));
    } catch (UnreadableException sector) {
      return new Problem(sector.offset(), sector.problem());
    }
  }

  private @Nullable Problem lines(DiskFile file, long last) throws IOException {
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    ByteBuffer buffer = ByteBuffer.allocate(READ_BYTES);
    long lineStart = 0;
    for (long at = 0; file.read(buffer.clear(), at) > 0; at += buffer.limit()) {
      buffer.flip();
      for (int i = 0; i < buffer.limit(); i++) {
        line.write(buffer.get(i));
        if (buffer.get(i) == '\n') {
          String problem = problem(line.toByteArray());
          if (problem != null) {
            return new Problem(lineStart, problem);
          }
          line.reset();
          lineStart = at + i + 1;
        }
      }
      if (line.size() > EntryJsonLine.MAX_BYTES) {
        return new Problem(lineStart, "the line is longer than any entry");
      }
    }
    if (line.size() > 0) {
      return new Problem(lineStart, "the last line is incomplete");
    }
    return sequence == last
        ? null
        : new Problem(lineStart, "the file ends with entry %d, not %d".formatted(sequence, last));
  }

  private @Nullable String problem(byte[] line) {
    EntryJsonLine read;
    ByteArrayOutputStream again = new ByteArrayOutputStream();
    try {
      read = EntryJsonLine.parse(line);
      read.write(again);
    } catch (IOException e) {
      return "not an entry: " + String.valueOf(e.getMessage()).lines().findFirst().orElse("");
    }
    Entry entry = read.entry();
    if (entry.sequence() != sequence + 1) {
      return "found entry %d where entry %d belongs".formatted(entry.sequence(), sequence + 1);
    }
    Hash before = hash == null ? read.previousHash() : hash;
    if (before == null || !chain.next(before, entry).equals(entry.hash())) {
      return "the hash of entry %d is wrong".formatted(entry.sequence());
    }
    if (!Arrays.equals(line, again.toByteArray())) {
      return "the text of entry %d differs from what the node wrote".formatted(entry.sequence());
    }
    sequence = entry.sequence();
    hash = entry.hash();
    return null;
  }
}
