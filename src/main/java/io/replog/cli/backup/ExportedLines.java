package io.replog.cli.backup;

import io.replog.cli.backup.ExportMark.Boundary;
import io.replog.cli.backup.ExportMark.Version;
import io.replog.cli.terminal.CommandFailedException;
import io.replog.cli.terminal.TerminalWriter;
import io.replog.core.Entry;
import io.replog.core.Hash;
import io.replog.core.HashChain;
import io.replog.core.stream.StreamEntry;
import io.replog.json.ByteLines;
import io.replog.storage.log.EntryJsonLine;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reads and verifies the entries of a file that {@code replog export} wrote, for {@code import} and
 * for an export that continues the file. Each entry must continue the hash chain of the previous
 * one; the first line also contains the hash before its entry. {@link ExportMark} describes the
 * lines of a compacted log. Not thread-safe.
 */
final class ExportedLines {
  /** Other forms in which an export may have been saved, by a pattern of their first bytes. */
  private static final Map<String, String> OTHER_FORMS =
      Map.of(
          "1f8b.*", "compressed with gzip; unpack it first",
          "28b52ffd", "compressed with zstd; unpack it first",
          "fd377a58", "compressed with xz; unpack it first",
          "425a68..", "compressed with bzip2; unpack it first",
          "504b0304", "a zip archive; unpack it first",
          "(fffe|feff|7b00|007b).*", "UTF-16; convert it with iconv -f UTF-16 -t UTF-8");

  private final ByteLines in;
  private final String name;
  private final HashChain chain = new HashChain();
  private @Nullable Entry last;
  private @Nullable Entry lastMessage;
  private @Nullable Hash origin;
  private long rawBefore;
  private byte[] incompleteLine = {};
  private long completeBytes;
  private long lines;
  private long firstSequence;
  private boolean isCompacted;
  private @Nullable Boundary boundary;

  /**
   * @param name name of the file for error messages
   */
  ExportedLines(InputStream in, String name) throws IOException {
    InputStream file = new BufferedInputStream(in);
    this.in = new ByteLines(file, EntryJsonLine.MAX_BYTES);
    this.name = name;
    file.mark(4);
    String start = HexFormat.of().formatHex(file.readNBytes(4));
    file.reset();
    OTHER_FORMS.forEach(
        (pattern, form) -> {
          if (start.matches(pattern)) {
            throw new CommandFailedException(name + " is " + form);
          }
        });
  }

  /**
   * Returns the next entry, null at the end. Does not return a last line without a line feed,
   * because an interrupted export may have left an incomplete line. {@link #incompleteLine} and
   * {@link #lastEntry} return that line.
   *
   * @throws CommandFailedException if a line is not valid or does not continue the hash chain
   */
  @Nullable Entry next() throws IOException {
    for (byte[] line = line(); line != null; line = line()) {
      lines++;
      Entry entry = isBlank(line) ? null : read(line);
      completeBytes += line.length + 1;
      if (entry != null) {
        return entry;
      }
    }
    return null;
  }

  /** Returns whether the file is the export of a compacted log. */
  boolean isCompacted() {
    return isCompacted;
  }

  /** Returns whether the file is such an export, and no entry of its log has been read. */
  boolean isBeforeLog() {
    return isCompacted
        && (boundary == null || last == null || last.sequence() < boundary.logFrom());
  }

  /** Returns whether the file must go on, because a stream's state may be missing so far. */
  boolean needsMore() {
    return isCompacted
        && (boundary == null || last == null || last.sequence() < boundary.completeAt());
  }

  /** Returns the bytes after the last line feed. Call it after {@link #next} has returned null. */
  byte[] incompleteLine() {
    return incompleteLine.clone();
  }

  /** Returns whether the {@link #incompleteLine} is a whole entry. */
  boolean lacksOnlyLineFeed() {
    try {
      var _ = EntryJsonLine.parse(incompleteLine);
      return true;
    } catch (IOException partOfLine) {
      return false;
    }
  }

  /**
   * Returns the entry after the last line feed, null if there are no more bytes. The next call
   * returns null.
   *
   * @throws CommandFailedException if the line is incomplete or does not continue the hash chain
   */
  @Nullable Entry lastEntry() {
    if (isBlank(incompleteLine)) {
      return null;
    }
    lines++;
    EntryJsonLine read;
    try {
      read = EntryJsonLine.parse(incompleteLine);
    } catch (IOException e) {
      boolean isWhole = new String(incompleteLine, StandardCharsets.UTF_8).strip().endsWith("\"}");
      throw invalid(
          isWhole
              ? String.valueOf(e.getMessage())
              : "the line is incomplete; repeat the export to complete the file");
    }
    check(read);
    incompleteLine = new byte[0];
    last = read.entry();
    return last;
  }

  private byte @Nullable [] line() throws IOException {
    byte[] line = in.next();
    if (line != null && line.length > EntryJsonLine.MAX_BYTES) {
      lines++;
      throw invalid("the line is too long for an entry");
    }
    if (line == null || in.isTerminated()) {
      return line;
    }
    incompleteLine = line;
    return null;
  }

  /** A byte-order mark counts as white space. */
  private static boolean isBlank(byte[] line) {
    return line.length == 0
        || (line[0] != '{'
            && new String(line, StandardCharsets.UTF_8).replace('\ufeff', ' ').isBlank());
  }

  /** Returns null for a mark. */
  private @Nullable Entry read(byte[] line) {
    EntryJsonLine read;
    try {
      read = EntryJsonLine.parse(line);
    } catch (IOException e) {
      take(ExportMark.parse(line).orElseThrow(() -> invalid(String.valueOf(e.getMessage()))));
      return null;
    }
    check(read);
    Entry entry = read.entry();
    last = entry;
    if (!isBeforeLog() && StreamEntry.KEY.equals(entry.key())) {
      rawBefore = entry.sequence() + StreamEntry.frameLength(entry.payload());
    } else if (!isBeforeLog() && entry.sequence() >= rawBefore) {
      lastMessage = entry;
    }
    return entry;
  }

  private void take(ExportMark mark) {
    switch (mark) {
      case Version version -> {
        if (isCompacted || last != null) {
          throw invalid("only the first line may name a version");
        }
        if (!version.equals(Version.WITH_KEPT_ENTRIES)) {
          throw invalid("this release does not know version " + version.number() + " of exports");
        }
        isCompacted = true;
      }
      case Boundary read -> {
        if (!isCompacted
            || boundary != null
            || !read.equals(
                Boundary.after(
                    lastHash(), read.logFrom(), read.completeAt(), read.from(), read.origin()))) {
          throw invalid("the hash does not match this line and the kept entries before it");
        }
        boundary = read;
        origin = read.origin();
      }
    }
  }

  private Hash lastHash() {
    return last == null ? ExportMark.FIRST_HASH : last.hash();
  }

  private void check(EntryJsonLine read) {
    Entry before = last;
    boolean isKept = isCompacted && boundary == null;
    boolean beginsLog = !isKept && (before == null || isBeforeLog());
    Hash hashBefore = beginsLog ? read.previousHash() : lastHash();
    if (hashBefore == null) {
      throw invalid("the first line has no field previousHash");
    }
    Entry entry = read.entry();
    long next = before == null ? entry.sequence() : before.sequence() + 1;
    long expected =
        isKept
            ? Math.max(next, entry.sequence())
            : beginsLog && boundary != null ? boundary.logFrom() : next;
    if (entry.sequence() != expected) {
      throw invalid("found entry %d, expected entry %d".formatted(entry.sequence(), expected));
    }
    if (!chain.next(hashBefore, entry).equals(entry.hash())) {
      throw invalid(
          "the hash of entry "
              + entry.sequence()
              + " does not match its content and the previous entry");
    }
    if (before == null) {
      firstSequence = entry.sequence();
    }
    if (beginsLog && entry.sequence() == 1) {
      origin = hashBefore;
    }
  }

  /** Returns the sequence of the first entry, 0 if none was read. */
  long firstSequence() {
    return firstSequence;
  }

  /** Returns the sequence from which the file has all entries. That entry may lie in a hole. */
  long beginning() {
    return boundary == null || boundary.from() == 0 ? firstSequence : boundary.from();
  }

  /** Returns the last entry that was read, null if none was. */
  @Nullable Entry last() {
    return last;
  }

  /** Returns the last message that was read after the kept entries, null if none was. */
  @Nullable Entry lastMessage() {
    return lastMessage;
  }

  /** Returns the hash before entry 1, which names the cluster; null if the file lacks it. */
  @Nullable Hash origin() {
    return origin;
  }

  /** Returns the number of bytes of all complete lines that were read. */
  long completeBytes() {
    return completeBytes;
  }

  private CommandFailedException invalid(String why) {
    return new CommandFailedException(
        "%s, line %d: %s".formatted(name, lines, TerminalWriter.escapeLineFeeds(why)));
  }
}
