package io.replog.http.read;

import io.replog.archive.EntriesLostException;
import io.replog.core.DamagedFrameException;
import io.replog.core.EntryCursor;
import io.replog.core.stream.Links;
import io.replog.http.problem.Problem;
import io.replog.http.problem.ProblemException;
import io.replog.storage.kept.KeptLog;
import io.replog.storage.kept.KeptLookup;
import io.replog.storage.log.LogRead;
import io.replog.storage.log.PayloadLookup;
import io.replog.storage.log.SegmentedLog;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Looks up committed entries in any order, for one {@link ReadableLog#walk}. Keeps the frames of
 * the last read, because the parts of a long append share one.
 */
public final class Payloads implements Links.Lookup<RuntimeException> {
  /** What a walk may read on its threads. Each includes those before it. */
  enum Reach {
    SHORT_FRAMES,
    LONG_FRAMES,
    ARCHIVE
  }

  /** Ends a walk that has to begin again on other threads. */
  static final class OutOfReach extends RuntimeException {
    final Reach needed;

    OutOfReach(Reach needed) {
      super(null, null, false, false);
      this.needed = needed;
    }
  }

  private final ReadableLog whole;
  private final SegmentedLog local;
  private final PayloadLookup shortFrames;
  private final KeptLookup kept;
  private final Reach reach;
  private LogRead.@Nullable Frames last;

  Payloads(ReadableLog whole, SegmentedLog local, KeptLog kept, Reach reach) {
    this.kept = kept.lookup(reach == Reach.ARCHIVE);
    this.whole = whole;
    this.local = local;
    this.shortFrames = local.lookup();
    this.reach = reach;
  }

  /** In the archive, each lookup can fetch a block. The near blocks are fetched ahead. */
  @Override
  public long nearUpTo(long sequence) {
    if (reach != Reach.ARCHIVE) {
      return Long.MAX_VALUE;
    }
    return isKept(sequence) ? kept.nearUpTo(sequence) : whole.readAhead(sequence);
  }

  @Override
  public long givenUpBefore() {
    return kept.givenUpBefore();
  }

  @Override
  public byte @Nullable [] payloadAt(long sequence) {
    byte[] payload = isKept(sequence) ? null : fromFrames(sequence);
    // a step may have overtaken the read of the log
    return payload == null && isKept(sequence) ? fromKeptFile(sequence) : payload;
  }

  private boolean isKept(long sequence) {
    return sequence < local.firstSequence() && kept.covers(sequence);
  }

  private byte @Nullable [] fromKeptFile(long sequence) {
    byte[] payload;
    try {
      payload = kept.payloadAt(sequence);
    } catch (KeptLog.NeedsArchive e) {
      throw new OutOfReach(Reach.ARCHIVE);
    }
    if (reach == Reach.SHORT_FRAMES
        && payload != null
        && payload.length > EntryReader.BULK_READ_BYTES) {
      throw new OutOfReach(Reach.LONG_FRAMES);
    }
    return payload;
  }

  private byte @Nullable [] fromFrames(long sequence) {
    if (last == null || sequence < last.firstSequence() || sequence > last.lastSequence()) {
      byte[] payload = shortFrames.at(sequence);
      if (payload != null) {
        return payload;
      }
      last = read(sequence);
    }
    if (last == null) {
      return null;
    }
    EntryCursor entry = new EntryCursor();
    entry.reset(last.bytes().duplicate());
    try {
      while (entry.next() && entry.sequence() < sequence) {
        // an earlier entry of these frames
      }
    } catch (DamagedFrameException e) {
      throw new IllegalStateException("a frame with a valid CRC cannot be parsed", e);
    }
    int from = entry.payloadAt();
    return Arrays.copyOfRange(entry.bytes(), from, from + entry.payloadLength());
  }

  private LogRead.@Nullable Frames read(long sequence) {
    int maxFrameBytes =
        reach == Reach.SHORT_FRAMES ? EntryReader.BULK_READ_BYTES : Integer.MAX_VALUE;
    LogRead result = local.cursor(sequence).next(1, maxFrameBytes, Long.MAX_VALUE);
    if (result instanceof LogRead.Trimmed && isKept(sequence)) {
      return null;
    }
    if (result instanceof LogRead.Trimmed && whole.archiveReaders() != null) {
      if (reach != Reach.ARCHIVE) {
        throw new OutOfReach(Reach.ARCHIVE);
      }
      try {
        result = whole.history().readPacks(sequence, null, Long.MAX_VALUE);
      } catch (EntriesLostException acceptedGap) {
        return null; // as final as a trim
      }
    }
    return switch (result) {
      case LogRead.Frames frames -> frames;
      case LogRead.TooLong _ -> throw new OutOfReach(Reach.LONG_FRAMES);
      case LogRead.Trimmed(long first) -> {
        Problem missing = whole.history().missing(sequence, first);
        if (missing.kind() != Problem.Kind.TRIMMED) {
          throw new ProblemException(missing);
        }
        yield null;
      }
      case LogRead.AtEnd _, LogRead.Truncated _ ->
          throw new ProblemException(LogTruncatedException.rolledBack(sequence).problem());
    };
  }
}
