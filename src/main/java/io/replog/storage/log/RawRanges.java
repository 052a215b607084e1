package io.replog.storage.log;

import io.replog.core.Frame;
import io.replog.core.Hash;
import io.replog.core.stream.StreamEntry;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Remembers which ranges of the log have no message, but only raw entries: those of streams and of
 * compaction. A reader of messages passes such a range without a read, also after a trim has taken
 * it. {@link SegmentedLog} notes the frames that it appends, and readers note older ones.
 *
 * <p>The ranges are only in memory, and any of them may be forgotten. With compaction, the catalog
 * also has the range that a follower needs after a trim. Thread-safe.
 */
public final class RawRanges {
  /** About 1 MB. At this number, the shorter ranges are forgotten. */
  static final int MAX_RANGES = 8192;

  /**
   * Consecutive entries without a message.
   *
   * @param hashBefore hash of the entry before the first one; null if it is not known
   */
  public record Range(long first, long last, @Nullable Hash hashBefore) {}

  private final NavigableMap<Long, Range> byFirst = new TreeMap<>();
  private long generation;
  private volatile long logFirst;
  private volatile long onlyMessagesFrom;

  RawRanges(LogView recovered) {
    generation = recovered.generation();
    logFirst = recovered.first();
    onlyMessagesFrom = recovered.last() + 1;
  }

  /** Returns a sequence from which every entry of the log is known to be a message. */
  public long onlyMessagesFrom() {
    return onlyMessagesFrom;
  }

  /** Returns the range that has a sequence; null if that entry may be a message. */
  public synchronized @Nullable Range at(long sequence) {
    Map.Entry<Long, Range> before = byFirst.floorEntry(sequence);
    return before == null || before.getValue().last() < sequence ? null : before.getValue();
  }

  /** Notes what a reader has seen in this {@linkplain SegmentedLog#generation generation}. */
  public synchronized void note(Range seen, long inGeneration) {
    if (inGeneration == generation) {
      add(seen);
    }
  }

  /** Call it before readers can see the frames. */
  void onAppend(@Nullable Hash hashBefore, List<Frame> frames) {
    Hash previous = hashBefore;
    for (Frame frame : frames) {
      if (StreamEntry.isStreamFrame(frame)) {
        onlyMessagesFrom = frame.last().sequence() + 1;
        add(new Range(frame.first().sequence(), frame.last().sequence(), previous));
      }
      previous = frame.last().hash();
    }
  }

  void onTrim(long first) {
    logFirst = first;
  }

  /** Call it before readers can see the truncated log. */
  synchronized void onTruncation(LogView after) {
    generation = after.generation();
    onlyMessagesFrom = Math.min(onlyMessagesFrom, after.last() + 1);
    byFirst.tailMap(after.last(), false).clear();
    Range cut = at(after.last());
    if (cut != null) {
      byFirst.put(cut.first(), new Range(cut.first(), after.last(), cut.hashBefore()));
    }
  }

  /** Call it before readers can see the empty log. */
  synchronized void onRestart(LogView after) {
    generation = after.generation();
    logFirst = after.first();
    onlyMessagesFrom = after.first();
    byFirst.clear();
  }

  private synchronized void add(Range range) {
    Range before = at(range.first() - 1);
    Range merged = before == null ? range : before;
    Hash hashBefore = merged.hashBefore();
    long last = Math.max(range.last(), merged.last());
    Map<Long, Range> touched = byFirst.subMap(range.first(), true, range.last() + 1, true);
    for (Range other : touched.values()) {
      last = Math.max(last, other.last());
      hashBefore =
          hashBefore == null && other.first() == merged.first() ? other.hashBefore() : hashBefore;
    }
    touched.clear();
    byFirst.put(merged.first(), new Range(merged.first(), last, hashBefore));
    if (byFirst.size() >= MAX_RANGES) {
      // apart, so that the long ranges of the past do not crowd out those of the segments
      forgetShorterHalf(byFirst.headMap(logFirst));
      forgetShorterHalf(byFirst.subMap(Math.min(logFirst, byFirst.lastKey()), byFirst.lastKey()));
    }
  }

  private static void forgetShorterHalf(Map<Long, Range> ranges) {
    ranges.values().stream()
        .sorted(Comparator.comparingLong(range -> range.last() - range.first()))
        .limit(ranges.size() / 2)
        .toList()
        .forEach(range -> ranges.remove(range.first()));
  }
}
