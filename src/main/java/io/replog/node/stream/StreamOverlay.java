package io.replog.node.stream;

import io.replog.core.stream.StreamRow;
import io.replog.node.local.LocalLog;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The table of streams as the active master sees it: with the rows that result from entries which
 * have a sequence but are not applied yet. On the node's thread only.
 */
public final class StreamOverlay {
  /**
   * @param row null if the stream was removed
   * @param sequence the last entry of the frame that made this version
   */
  private record Version(@Nullable StreamRow row, long sequence) {}

  /** The frame that ends with {@code sequence} adds {@code bytes} to the table. */
  private record Growth(long sequence, long bytes) {}

  private final LocalLog localLog;

  /** The newest version of each stream among the frames in the log, the oldest first. */
  private final LinkedHashMap<String, Version> written = new LinkedHashMap<>();

  /** The same for the frames of this turn, which the disk may still refuse. */
  private final LinkedHashMap<String, Version> unwritten = new LinkedHashMap<>();

  private final ArrayDeque<Growth> growths = new ArrayDeque<>();
  private long addedBytes;

  public StreamOverlay(LocalLog localLog) {
    this.localLog = localLog;
  }

  @Nullable StreamRow row(String name) {
    Version version = newest(name);
    return version == null ? localLog.streams().row(name) : version.row();
  }

  /** Returns the sequence that has to be committed for {@link #row} to be final; may be 0. */
  long sequenceOf(String name) {
    Version version = newest(name);
    return version == null ? 0 : version.sequence();
  }

  /** Returns the memory of the table once it has these rows; rather too much than too little. */
  long memoryBytes() {
    dropApplied();
    return localLog.streams().memoryBytes() + addedBytes;
  }

  /** Adds the rows of a frame that has just got its sequences. */
  void put(Map<String, @Nullable StreamRow> rows, long lastSequence, long bytes) {
    rows.forEach((name, row) -> unwritten.putLast(name, new Version(row, lastSequence)));
    if (bytes > 0) {
      growths.add(new Growth(lastSequence, bytes));
      addedBytes += bytes;
    }
    if (lastSequence <= localLog.lastSequence()) {
      onWritten();
    }
  }

  /** The log has all frames that have a sequence. */
  public void onWritten() {
    if (!unwritten.isEmpty()) {
      dropApplied();
      unwritten.forEach(written::putLast);
      unwritten.clear();
    }
  }

  /** The frames of this turn are not in the log, and later ones get their sequences. */
  public void onRefused() {
    unwritten.clear();
    while (!growths.isEmpty() && growths.getLast().sequence() > localLog.lastSequence()) {
      addedBytes -= growths.removeLast().bytes();
    }
  }

  /** Forgets the versions that the table has. */
  void dropApplied() {
    long applied = localLog.streams().appliedSequence();
    while (!written.isEmpty() && written.firstEntry().getValue().sequence() <= applied) {
      written.pollFirstEntry();
    }
    while (!growths.isEmpty() && growths.getFirst().sequence() <= applied) {
      addedBytes -= growths.removeFirst().bytes();
    }
  }

  private @Nullable Version newest(String name) {
    Version version = unwritten.get(name);
    return version == null ? written.get(name) : version;
  }
}
