package io.replog.node.stream;

import io.replog.core.stream.StreamRow;
import io.replog.node.local.LocalLog;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The table of streams as the active master sees it: with the rows that result from entries which
 * have a sequence but are not applied yet, and with the true counts of forks. On the node's thread
 * only.
 */
public final class StreamOverlay {
  /** These take 4 to 30 MB. */
  private static final int MAX_MEMBERS = 100_000;

  /**
   * @param row null if the stream was removed
   * @param sequence the last entry of the frame that made this version
   */
  private record Version(@Nullable StreamRow row, long sequence) {
    int members() {
      return row == null ? 0 : row.producers().size() + row.readers().size();
    }
  }

  /** The frame that ends with {@code sequence} adds {@code bytes} to the table. */
  private record Growth(long sequence, long bytes) {}

  private final LocalLog localLog;

  /** The newest version of each stream among the frames in the log, the oldest first. */
  private final LinkedHashMap<String, Version> written = new LinkedHashMap<>();

  /** The same for the frames of this turn, which the disk may still refuse. */
  private final LinkedHashMap<String, Version> unwritten = new LinkedHashMap<>();

  private final ArrayDeque<Growth> growths = new ArrayDeque<>();
  private long addedBytes;

  /** The true counts of the sources whose row in the table counts too many forks, or is unused. */
  private final Map<String, Long> recounted = new LinkedHashMap<>();

  /** The producers and readers of each stream's newest version. An older one shares them. */
  private long members;

  private long latestUseMillis;

  public StreamOverlay(LocalLog localLog) {
    this.localLog = localLog;
  }

  @Nullable StreamRow row(String name) {
    Version version = newest(name);
    if (version != null) {
      return version.row();
    }
    StreamRow row = localLog.streams().row(name);
    Long forks = recounted.get(name);
    return row == null || forks == null ? row : row.withForks(forks);
  }

  /** Returns whether an entry that the table lacks deletes this stream. */
  boolean hasDeleted(StreamRow row) {
    Version version = newest(row.name());
    StreamRow newer = version == null ? row : version.row();
    return newer == null || newer.gone() || newer.id() != row.id();
  }

  /** Notes that the table counts so many forks too many for a stream. */
  void recount(String name, long surplus) {
    StreamRow row = localLog.streams().row(name);
    if (row != null) {
      recounted.put(name, row.forks() - surplus);
    }
  }

  /** Returns some sources that need a {@code state} or a deletion, and have none on its way. */
  List<String> miscounted(BooleanSupplier onlyWithoutForks, int limit) {
    boolean takesAll = recounted.isEmpty() || !onlyWithoutForks.getAsBoolean();
    return recounted.entrySet().stream()
        .filter(source -> takesAll || source.getValue() == 0)
        .map(Map.Entry::getKey)
        .filter(name -> newest(name) == null)
        .limit(limit)
        .toList();
  }

  /** Returns whether a deleted source without forks still waits for its {@code delete}. */
  boolean hasUnusedRows() {
    return Stream.of(recounted.keySet(), written.keySet(), unwritten.keySet())
        .flatMap(Set::stream)
        .map(this::row)
        .anyMatch(row -> row != null && row.isUnused());
  }

  /**
   * Returns whether the rows of uncommitted frames use up their memory. One small append keeps a
   * version of its row, with up to 1000 producers and 100 readers.
   */
  boolean isCrowded() {
    dropApplied();
    return members > MAX_MEMBERS;
  }

  /** Returns the sequence that has to be committed for {@link #row} to be final; may be 0. */
  long sequenceOf(String name) {
    Version version = newest(name);
    return version == null ? 0 : version.sequence();
  }

  /** Returns the highest {@code used} that this master has written. */
  long latestUseMillis() {
    return latestUseMillis;
  }

  /** Returns the memory of the table once it has these rows; rather too much than too little. */
  long memoryBytes() {
    dropApplied();
    return localLog.streams().memoryBytes() + addedBytes;
  }

  /** Adds the rows of a frame that has just got its sequences. */
  void put(Map<String, @Nullable StreamRow> rows, long lastSequence, long bytes) {
    rows.forEach(
        (name, row) -> {
          Version version = new Version(row, lastSequence);
          count(newest(name), version);
          latestUseMillis = Math.max(latestUseMillis, row == null ? 0 : row.usedMillis());
          unwritten.putLast(name, version);
        });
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
    unwritten.forEach((name, version) -> count(version, written.get(name)));
    unwritten.clear();
    localLog.streams().recent().withdrawAfter(localLog.lastSequence());
    while (!growths.isEmpty() && growths.getLast().sequence() > localLog.lastSequence()) {
      addedBytes -= growths.removeLast().bytes();
    }
  }

  /** Forgets the versions that the table has. */
  void dropApplied() {
    long applied = localLog.streams().appliedSequence();
    while (!written.isEmpty() && written.firstEntry().getValue().sequence() <= applied) {
      Map.Entry<String, Version> oldest = written.pollFirstEntry();
      if (!unwritten.containsKey(oldest.getKey())) {
        count(oldest.getValue(), null);
      }
      keepCount(oldest.getKey(), oldest.getValue().row());
    }
    while (!growths.isEmpty() && growths.getFirst().sequence() <= applied) {
      addedBytes -= growths.removeFirst().bytes();
    }
  }

  /** Compares the last version of a source with what its entries have made of the table's row. */
  private void keepCount(String name, @Nullable StreamRow row) {
    boolean wasMiscounted = recounted.remove(name) != null;
    if (row != null && (wasMiscounted || row.forks() > 0 || row.gone())) {
      StreamRow applied = localLog.streams().row(name);
      if (applied != null && (applied.forks() != row.forks() || row.isUnused())) {
        recounted.put(name, row.forks());
      }
    }
  }

  /** Notes that a stream's newest version has changed. */
  private void count(@Nullable Version before, @Nullable Version after) {
    members += (after == null ? 0 : after.members()) - (before == null ? 0 : before.members());
  }

  private @Nullable Version newest(String name) {
    Version version = unwritten.get(name);
    return version == null ? written.get(name) : version;
  }
}
