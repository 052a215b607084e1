package io.replog.history;

import io.replog.archive.Archive;
import io.replog.archive.EntriesLostException;
import io.replog.core.LogStart;
import io.replog.core.stream.SinceSearch;
import io.replog.history.EntryLookup.OutOfReach;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.ServedCatalog;
import io.replog.storage.log.SegmentedLog;
import java.util.List;

/**
 * Tells a read of streams with {@code since} which parts of the log it may pass unread. Timestamps
 * can fall between epochs, and a kept file has only the timestamp and the epoch of its end. So a
 * read may pass only a file that lies within one epoch. The methods throw like {@link
 * EntryLookup#payloadAt}. One thread at a time.
 */
public final class LogTimes implements SinceSearch.Timestamps {
  private final WholeLog whole;
  private final SegmentedLog log;
  private final Reach reach;

  LogTimes(WholeLog whole, Reach reach) {
    this.whole = whole;
    this.log = whole.log();
    this.reach = reach;
  }

  /**
   * Returns the first entry of the segments that has a time or a later one, or the entry after
   * their end. Returns 1 if the segments begin after that time.
   */
  public long firstInSegments(long millis) {
    long found = searchSegments(millis);
    LogStart start = log.start();
    return start.sequence() > 1 && start.timestampBefore() >= millis ? 1 : found;
  }

  @Override
  public long firstSince(long millis, long from) {
    long found = searchSegments(millis);
    long segmentsFrom = log.firstSequence(); // a trim can overtake the search
    if (from >= segmentsFrom) {
      return Math.max(from, found);
    }
    ServedCatalog catalog = StreamScan.catalog(whole, reach);
    if (catalog == null || from < catalog.start()) {
      return inPacks(millis, from, catalog == null ? segmentsFrom : catalog.start(), found);
    }
    for (Catalog.File file : catalog.filesFrom(from)) {
      if (file.streamBytes() > 0 && latestMillis(catalog, file) >= millis) {
        return Math.max(from, Math.min(file.first(), found));
      }
    }
    return Math.max(from, found);
  }

  @Override
  public long latestMillis(long sequence) {
    ServedCatalog catalog = whole.kept().published();
    Catalog.File file =
        catalog == null || sequence >= log.firstSequence() ? null : catalog.fileOf(sequence);
    return catalog == null || file == null ? Long.MAX_VALUE : latestMillis(catalog, file);
  }

  /**
   * Returns the latest timestamp that a file's entries can have; the highest long if the file may
   * span epochs, or if the catalog was rebuilt and so lacks the timestamp.
   */
  static long latestMillis(ServedCatalog catalog, Catalog.File file) {
    List<Catalog.File> files = catalog.files();
    int index = files.size() - catalog.filesFrom(file.first()).size();
    long earliestEpoch = index == 0 ? 1 : files.get(index - 1).end().epochBefore();
    LogStart end = file.end();
    boolean isKnown = end.epochBefore() == earliestEpoch && end.timestampBefore() != 0;
    return isKnown ? end.timestampBefore() : Long.MAX_VALUE;
  }

  /** Returns at most {@code end}, unless the segments follow the packs directly. */
  private long inPacks(long millis, long from, long end, long inSegments) {
    Archive archive = whole.archive();
    if (archive == null) {
      return from; // the read finds out whether these entries are given up
    } else if (!reach.mayUseArchive()) {
      throw new OutOfReach(reach.withArchive());
    }
    long found;
    try {
      found = Math.min(archive.firstSince(millis), whole.isCompacted() ? end : inSegments);
    } catch (EntriesLostException gap) {
      return from; // the read reports the gap if it needs those entries
    }
    // an erasure may have moved entries below the floor to kept files
    return from < archive.floor() ? from : Math.max(from, found);
  }

  /** The search reads frames of any length and age. */
  private long searchSegments(long millis) {
    Reach needed = reach.withLongFrames();
    needed = log.isOld(log.firstSequence()) ? needed.withOldData() : needed;
    if (needed != reach) {
      throw new OutOfReach(needed);
    }
    return log.firstSince(millis);
  }
}
