package io.replog.node.local;

import io.replog.core.Entry;
import io.replog.core.Era;
import io.replog.core.Frame;
import io.replog.core.stream.CatalogEntry;
import io.replog.core.stream.CatalogEntry.EpochEnd;
import io.replog.storage.DataDirectory;
import io.replog.storage.log.SegmentedLog;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Remembers where the epochs of a log have ended, also after a trim. One master writes all entries
 * of an epoch, so another log that ends in that epoch, and not later, is a prefix of this one. It
 * knows the ends that this process has seen, and those that an offer or a keep has carried. On the
 * node's thread only.
 */
final class EpochEnds {
  private static final int MAX_EPOCHS = 1000;
  private static final int MAX_CARRIED = 32;

  private final DataDirectory directory;
  private final CatalogEntries entries;
  private final TreeMap<Long, Long> lastByEpoch = new TreeMap<>();
  private boolean hasSearched;

  EpochEnds(DataDirectory directory, CatalogEntries entries) {
    this.directory = directory;
    this.entries = entries;
  }

  /** Takes the frames that follow an entry of this epoch. */
  void onAppended(long epochBefore, List<Frame> frames) {
    long epoch = epochBefore;
    for (Frame frame : frames) {
      Entry first = frame.first();
      if (first.epoch() != epoch) {
        lastByEpoch.put(epoch, first.sequence() - 1);
        epoch = first.epoch();
      }
      // an empty master reconciles its voters before it replays the log that it has copied
      CatalogEntry entry = CatalogEntry.of(frame, directory.state().clusterId());
      if (entry != null) {
        entry.ends().forEach(end -> lastByEpoch.put(end.epoch(), end.last()));
      }
    }
    while (lastByEpoch.size() > MAX_EPOCHS) {
      lastByEpoch.pollFirstEntry();
    }
  }

  void forgetAfter(long sequence) {
    lastByEpoch.values().removeIf(last -> last > sequence);
  }

  boolean reaches(long epoch, long sequence) {
    return known().anyMatch(end -> end.epoch() == epoch && end.last() >= sequence);
  }

  /** Returns the latest ends, for an offer or a keep. The first call searches the log for them. */
  List<EpochEnd> toCarry() {
    if (!hasSearched) {
      search(directory.log());
      hasSearched = true;
    }
    TreeMap<Long, Long> all = new TreeMap<>();
    known()
        .filter(end -> end.last() > 0)
        .forEach(end -> all.merge(end.epoch(), end.last(), Math::max));
    return all.entrySet().stream()
        .skip(Math.max(0, all.size() - MAX_CARRIED))
        .map(end -> new EpochEnd(end.getKey(), end.getValue()))
        .toList();
  }

  /** A forced configuration may continue a log that lacks the entries before an earlier keep. */
  private Stream<EpochEnd> known() {
    CatalogEntry entry = entries.applied();
    long era = Era.of(directory.state().promisedEpoch());
    return Stream.concat(
        entry != null && Era.of(entry.epoch()) == era ? entry.ends().stream() : Stream.empty(),
        lastByEpoch.entrySet().stream().map(end -> new EpochEnd(end.getKey(), end.getValue())));
  }

  /** Epochs never fall along a log, so a binary search finds each end. */
  private void search(SegmentedLog log) {
    long last = log.lastSequence();
    long epoch = log.lastEpoch();
    for (int found = 0; found < MAX_CARRIED && epoch > log.start().epochBefore(); found++) {
      long low = log.start().before();
      long epochAtLow = log.start().epochBefore();
      for (long high = last; high - low > 1; ) {
        long middle = low + (high - low) / 2;
        long epochAtMiddle = log.epochAt(middle);
        if (epochAtMiddle < epoch) {
          low = middle;
          epochAtLow = epochAtMiddle;
        } else {
          high = middle;
        }
      }
      last = low;
      epoch = epochAtLow;
      lastByEpoch.put(epoch, last);
    }
  }
}
