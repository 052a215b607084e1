package io.replog.cli.backup;

import static java.util.Objects.requireNonNull;

import io.replog.cli.terminal.CommandFailedException;
import io.replog.core.Entry;
import io.replog.core.stream.ImportMark;
import io.replog.core.stream.Renumbering;
import io.replog.core.stream.StreamEntry;
import io.replog.core.stream.StreamRow;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The entries of an export as {@link ImportCommand} sends them. An export shows no frames, so this
 * class finds the stream frames again, and corrects their links if the log had holes. It also notes
 * the streams whose beginning the file lacks. An {@link ImportMark} encloses each run of entries
 * within which the streams are not whole. The later lines of the file never move a mark, so an
 * import can continue with a file that has grown.
 */
final class ImportSource {
  private final ExportedLines lines;
  private final Renumbering numbers = new Renumbering();
  private final KeptFrames entries;
  private final String name;
  private final boolean renumber;
  private final Set<String> wholeStreams = new HashSet<>();
  private final SortedSet<String> cutStreams = new TreeSet<>();

  /** The new sequence of the first append of each stream that the file describes only later. */
  private final SortedMap<String, Long> beginnings = new TreeMap<>();

  /** The entries that the current stream frame still has to have. */
  private int restOfFrame;

  private final LateRows lateRows = new LateRows();

  /** The entries of one frame that were read, but not yet returned. */
  private final Deque<Entry> ahead = new ArrayDeque<>();

  private boolean isMarked;

  private @Nullable Entry last;

  /** True while the entries may be the end of a stream frame that began before the file. */
  private boolean mayEndFrame = true;

  private long lastLeftOut;

  /**
   * @param renumber whether the file may begin after entry 1
   */
  ImportSource(ExportedLines lines, String name, boolean renumber) {
    this.lines = lines;
    this.entries = new KeptFrames(lines, numbers);
    this.name = name;
    this.renumber = renumber;
  }

  static boolean beginsStreamFrame(Entry entry) {
    return StreamEntry.KEY.equals(entry.key());
  }

  /** Returns the next entry, null at the end. */
  @Nullable Entry next() throws IOException {
    if (isMarked && ahead.isEmpty() && !isInsideFrame() && !needsMark()) {
      isMarked = false;
      numbers.insertBefore(requireNonNull(last).sequence() + 1);
      return KeptFrames.changed(last, StreamEntry.KEY, ImportMark.deletion());
    }
    if (ahead.isEmpty()) {
      readAhead();
    }
    Entry entry = ahead.poll();
    last = entry;
    if (entry == null) {
      return null;
    }
    if (restOfFrame > 0 && entry.key() != null) {
      throw new CommandFailedException(
          "in %s, entry %d has a key, but lies inside the write of a stream"
              .formatted(name, entry.sequence()));
    }
    if (!isMarked && beginsStreamFrame(entry) && needsMark()) {
      isMarked = true;
      ahead.addFirst(entry);
      numbers.insertBefore(entry.sequence());
      return KeptFrames.changed(entry, StreamEntry.KEY, ImportMark.creation());
    }
    if (beginsStreamFrame(entry)) {
      restOfFrame = StreamEntry.frameLength(entry.payload());
    }
    // a kept append may belong to a deleted stream
    if (isInsideFrame()
        && (lines.isCompacted() ? !lines.isBeforeLog() : lines.firstSequence() > 1)) {
      note(StreamEntry.decode(entry.sequence(), entry.payload()));
    }
    if (lines.isCompacted() && isInsideFrame()) {
      entry =
          KeptFrames.changed(entry, entry.key(), numbers.relink(entry.sequence(), entry.payload()));
    } else if (isInsideFrame()) {
      entry =
          KeptFrames.changed(
              entry, entry.key(), numbers.stretch(entry.sequence(), entry.payload()));
    }
    restOfFrame = Math.max(0, restOfFrame - 1);
    return entry;
  }

  /** Returns a message or a whole stream frame; nothing at the end, or if the file ends in it. */
  List<Entry> nextFrame() throws IOException {
    List<Entry> frame = new ArrayList<>(1);
    do {
      Entry entry = next();
      if (entry == null) {
        return List.of();
      }
      frame.add(entry);
    } while (isInsideFrame());
    return List.copyOf(frame);
  }

  /** Returns whether the last entry that was read leaves a stream frame incomplete. */
  boolean isInsideFrame() {
    return restOfFrame > 0;
  }

  /** See {@link ExportedLines#needsMore}. */
  boolean needsMore() {
    return lines.needsMore();
  }

  /** Returns whether the entries so far leave an {@link ImportMark} in the cluster. */
  boolean isMarked() {
    return isMarked;
  }

  /** Returns the live streams that have entries in the file, but not their first ones. */
  SortedSet<String> cutStreams() {
    return cutStreams;
  }

  /** Returns the whole streams of the file that a log lacks appends of, if it begins so late. */
  List<String> streamsBefore(long firstSequence) {
    return beginnings.entrySet().stream()
        .filter(stream -> stream.getValue() < firstSequence)
        .map(Map.Entry::getKey)
        .toList();
  }

  /** Returns the last sequence of a stream frame that began before the file, or 0. */
  long lastLeftOut() {
    return lastLeftOut;
  }

  private boolean needsMark() {
    return lines.needsMore() || lateRows.awaitsAny();
  }

  /** Reads the next entry. Of a trimmed log, it reads a whole frame, which a mark may precede. */
  private void readAhead() throws IOException {
    Entry first = read();
    if (first == null) {
      return;
    }
    ahead.add(first);
    if (beginsStreamFrame(first) && !lines.isCompacted() && lines.firstSequence() > 1) {
      for (int rest = StreamEntry.frameLength(first.payload()) - 1; rest > 0; rest--) {
        Entry entry = read();
        if (entry == null) {
          return; // the import leaves this frame out
        }
        ahead.add(entry);
      }
      ahead.forEach(lateRows::add);
    }
  }

  /**
   * Returns the next entry of the file, but not the rest of a frame that began before it. Those
   * entries would become messages, which no erasure removes.
   */
  private @Nullable Entry read() throws IOException {
    for (Entry entry = entries.next(); entry != null; entry = entries.next()) {
      if (!renumber) {
        requireOwnSequences(entry);
      }
      mayEndFrame &= entry.key() == null && lines.firstSequence() > 1 && !lines.isCompacted();
      StreamEntry rest = mayEndFrame ? StreamEntry.decode(entry.sequence(), entry.payload()) : null;
      if (rest == null) {
        mayEndFrame = false;
        return entry;
      }
      note(rest);
      numbers.dropFirst();
      lastLeftOut = entry.sequence();
    }
    return null;
  }

  private void requireOwnSequences(Entry entry) {
    if (lines.isCompacted()) {
      throw new CommandFailedException(
          name
              + " is the export of a compacted log, which has holes; use --renumber to give its"
              + " messages new sequences");
    }
    if (lines.firstSequence() != 1) {
      throw new CommandFailedException(
          ("%s begins with entry %d, not with entry 1; use --renumber to give its messages new"
                  + " sequences")
              .formatted(name, entry.sequence()));
    }
  }

  private void note(@Nullable StreamEntry entry) {
    if (entry == null) {
      return;
    }
    switch (entry) {
      case StreamEntry.Create create when !mayEndFrame -> note(create.row());
      case StreamEntry.State state when !mayEndFrame -> note(state.row());
      case StreamEntry.Delete delete -> forget(delete.name());
      case StreamEntry.Update update when update.change().cut() != null && lines.isCompacted() -> {
        cutStreams.remove(update.name());
        wholeStreams.add(update.name());
      }
      case StreamEntry.Create _,
          StreamEntry.State _,
          StreamEntry.Update _,
          StreamEntry.Append _,
          StreamEntry.Copy _,
          StreamEntry.Part _ -> {
        if (!wholeStreams.contains(entry.name())) {
          cutStreams.add(entry.name());
        }
      }
    }
  }

  private void note(StreamRow row) {
    forget(row.name());
    if (!row.gone()) {
      boolean isWhole =
          numbers.survives(row.oldestNeeded()) || (lines.isCompacted() && row.forgets());
      (isWhole ? wholeStreams : cutStreams).add(row.name());
      if (isWhole && row.end().n() > row.floor().n() && !row.settings().trimmedWithLog()) {
        beginnings.put(row.name(), numbers.numberFrom(row.tail().first()));
      }
    }
  }

  private void forget(String stream) {
    beginnings.remove(stream);
    wholeStreams.remove(stream);
    cutStreams.remove(stream);
  }
}
