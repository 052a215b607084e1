package io.replog.history;

import io.replog.archive.Archive;
import io.replog.archive.ArchiveException;
import io.replog.archive.EntriesLostException;
import io.replog.core.DamagedFrameException;
import io.replog.core.EntryCursor;
import io.replog.core.Hash;
import io.replog.core.stream.CatalogEntry;
import io.replog.core.stream.Prefixes;
import io.replog.history.EntryLookup.OutOfReach;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.KeptEntry;
import io.replog.storage.kept.KeptFileException;
import io.replog.storage.kept.KeptLog;
import io.replog.storage.kept.KeptMatches;
import io.replog.storage.kept.ServedCatalog;
import io.replog.storage.log.LogCursor;
import io.replog.storage.log.LogRead;
import io.replog.storage.log.SegmentedLog;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Reads the committed stream entries of some prefixes in the order of the log, for the feed. It
 * takes its sources in the order of {@link EntryLookup}, and its methods throw like {@link
 * EntryLookup#payloadAt}. Kept files have only appends and their parts, so only the segments are
 * sure to have the other entries. One thread at a time.
 */
public final class StreamScan {
  /** Takes the matching entries of one {@link #read}. */
  public interface Visitor {
    /**
     * Returns false to end the read.
     *
     * @param group is equal for the entries of one frame, and for those of one kept file
     * @param millis the timestamp of the frame, or the latest one that the kept file can have,
     *     which is the highest long if nothing bounds it
     * @param isFrame false for an entry of a kept file
     */
    boolean visit(long sequence, byte[] payload, long group, long millis, boolean isFrame);
  }

  /**
   * The end of one {@link #read}, which is the end of a frame.
   *
   * @param isLost whether an operator has accepted the loss of the entries up to there
   */
  public record Run(long last, boolean isLost) {}

  private final WholeLog whole;
  private final SegmentedLog log;
  private final KeptLog kept;
  private final Reach reach;
  private final EntryCursor entry = new EntryCursor();
  private @Nullable LogCursor cursor;

  StreamScan(WholeLog whole, Reach reach) {
    this.whole = whole;
    this.log = whole.log();
    this.kept = whole.kept();
    this.reach = reach;
  }

  /** Returns the first entry of the segments. It grows while a read runs. */
  public long segmentsFrom() {
    return log.firstSequence();
  }

  /** Returns the hash of a committed entry, or null if the segments begin after its successor. */
  public @Nullable Hash hashAt(long sequence) {
    LogRead.Frames frame =
        sequence >= log.firstSequence() && sequence != log.lastSequence()
            ? inSegments(log.cursor(sequence), 1, Long.MAX_VALUE)
            : null;
    return frame != null && frame.lastSequence() == sequence
        ? frame.lastHash()
        : log.hashAt(sequence).orElse(null);
  }

  /**
   * Reads one buffer of frames or one kept file, or passes a range that has no entries.
   *
   * @param upTo the end of a committed frame, at or after {@code from}
   */
  public Run read(Prefixes prefixes, long from, long upTo, Visitor visitor) {
    if (from >= log.firstSequence()) {
      if (cursor == null || cursor.nextSequence() != from) {
        cursor = log.cursor(from);
      }
      LogRead.Frames frames = inSegments(cursor, EntryLookup.SHORT_FRAME_BYTES, upTo);
      if (frames != null) {
        return visit(frames, prefixes, from, upTo, visitor);
      }
    }
    long last = Math.min(upTo, log.firstSequence() - 1);
    if (last < from) {
      throw new RolledBackException(from); // the log has restarted
    }
    ServedCatalog catalog = catalog(whole, reach);
    return catalog != null && catalog.start() <= from
        ? inKeptFiles(catalog, prefixes, from, last, visitor)
        : inPacks(prefixes, from, last, visitor);
  }

  /** Returns the catalog for the entries before the segments; null if the cluster has none. */
  static @Nullable ServedCatalog catalog(WholeLog whole, Reach reach) {
    if (whole.kept().awaitsCatalog()) {
      if (!reach.mayUseArchive()) {
        throw new OutOfReach(reach.withArchive());
      }
      whole.kept().awaitCatalog();
    }
    return whole.kept().catalog();
  }

  /** Returns null if a trim has overtaken the read. */
  private LogRead.@Nullable Frames inSegments(LogCursor at, int bytes, long upTo) {
    long sequence = at.nextSequence();
    if (!reach.mayReadOld() && sequence < log.recentFrom()) {
      throw new OutOfReach(reach.withOldData());
    }
    int maxFrameBytes = reach.isLong() ? Integer.MAX_VALUE : EntryLookup.SHORT_FRAME_BYTES;
    return switch (at.next(bytes, maxFrameBytes, upTo)) {
      case LogRead.Frames frames -> frames;
      case LogRead.Trimmed _ -> null;
      case LogRead.TooLong _ -> throw new OutOfReach(reach.withLongFrames());
      case LogRead.AtEnd _, LogRead.Truncated _ -> throw new RolledBackException(sequence);
    };
  }

  private Run inKeptFiles(
      ServedCatalog catalog, Prefixes prefixes, long from, long upTo, Visitor visitor) {
    Catalog.File file = catalog.filesFrom(from).stream().findFirst().orElse(null);
    if (file == null || file.first() > upTo) {
      return new Run(upTo, false);
    }
    long last = Math.min(upTo, file.last());
    if (file.streamBytes() == 0) {
      return new Run(last, false);
    } else if (!reach.mayReadOld()) {
      throw new OutOfReach(reach.withOldData());
    }
    KeptMatches matches;
    try {
      matches = kept.matches(file, reach.mayUseArchive(), prefixes, from, last);
    } catch (KeptLog.NeedsArchive e) {
      throw new OutOfReach(reach.withArchive());
    } catch (KeptFileException | ArchiveException failure) {
      if (!catalog.equals(kept.catalog())) {
        return new Run(from - 1, false); // a step may have replaced the file
      } else if (isGivenUp(file)) {
        return new Run(last, true);
      }
      throw failure;
    }
    long millis = LogTimes.latestMillis(catalog, file);
    KeptEntry next = matches.next();
    while (next != null
        && visitor.visit(next.sequence(), next.payload(), file.first(), millis, false)) {
      next = matches.next();
    }
    return new Run(last, false);
  }

  private boolean isGivenUp(Catalog.File file) {
    CatalogEntry keep = kept.directory().readCurrent();
    return keep != null && keep.lost().contains(file.name());
  }

  private Run inPacks(Prefixes prefixes, long from, long upTo, Visitor visitor) {
    Archive archive = whole.archive();
    long last = upTo;
    boolean isLost = false;
    if (archive == null) {
      if (whole.missing(from, upTo + 1) instanceof Result.Unavailable<?>(RuntimeException cause)) {
        throw cause;
      }
    } else if (!reach.mayUseArchive()) {
      throw new OutOfReach(reach.withArchive());
    } else {
      try {
        LogRead packed = archive.read(from, null, Long.MAX_VALUE);
        if (packed instanceof LogRead.Frames frames) {
          return visit(frames, prefixes, from, upTo, visitor);
        }
        last = ((LogRead.Trimmed) packed).firstSequence() - 1;
      } catch (EntriesLostException gap) {
        last = gap.last();
        isLost = true;
      }
      whole.start().requireCertain(from);
    }
    // an erasure moves entries from the packs to kept files, and may have overtaken this read
    ServedCatalog catalog = kept.catalog();
    last = Math.clamp(catalog == null ? last : Math.min(last, catalog.start() - 1), from - 1, upTo);
    return new Run(last, isLost && last >= from);
  }

  private Run visit(
      LogRead.Frames frames, Prefixes prefixes, long from, long upTo, Visitor visitor) {
    entry.reset(frames.bytes());
    try {
      boolean goesOn = true;
      while (goesOn && entry.next() && entry.sequence() <= upTo) {
        if (entry.sequence() >= from
            && !entry.isMessage()
            && prefixes.matchEntry(entry.bytes(), entry.payloadAt(), entry.payloadLength())) {
          byte[] payload = Arrays.copyOfRange(entry.bytes(), entry.payloadAt(), entry.hashAt());
          goesOn =
              visitor.visit(
                  entry.sequence(), payload, entry.lastOfFrame(), entry.timestamp(), true);
        }
      }
    } catch (DamagedFrameException e) {
      throw new IllegalStateException("a frame with a valid CRC cannot be parsed", e);
    }
    return new Run(Math.min(upTo, frames.lastSequence()), false);
  }
}
