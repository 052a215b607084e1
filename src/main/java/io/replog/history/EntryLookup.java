package io.replog.history;

import io.replog.archive.Archive;
import io.replog.archive.ArchiveException;
import io.replog.archive.EntriesLostException;
import io.replog.core.DamagedFrameException;
import io.replog.core.EntryCursor;
import io.replog.core.stream.Links;
import io.replog.history.Result.Found;
import io.replog.history.Result.GivenUp;
import io.replog.history.Result.Hole;
import io.replog.history.Result.NeedsSlowerThread;
import io.replog.history.Result.Unavailable;
import io.replog.storage.disk.StorageException;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.KeptLog;
import io.replog.storage.kept.KeptLookup;
import io.replog.storage.log.LogRead;
import io.replog.storage.log.PayloadLookup;
import io.replog.storage.log.SegmentedLog;
import java.util.Arrays;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds the payloads of committed stream entries, in any order. The first of these sources whose
 * range has the sequence decides:
 *
 * <ol>
 *   <li>the segments;
 *   <li>the kept files, on this disk, or else on a secondary or in the archive;
 *   <li>the archive's packs, which have the entries from before compaction.
 * </ol>
 *
 * <p>A node publishes a catalog before it trims its segments, so in this order a step of compaction
 * cannot hide an entry. One thread at a time.
 */
public final class EntryLookup implements Links.Lookup<RuntimeException> {
  /** A longer frame needs a {@link Reach} that {@linkplain Reach#isLong is long}. */
  public static final int SHORT_FRAME_BYTES = 128 << 10;

  /** The packs return whole blocks. */
  private static final int SHORT_BLOCK_BYTES = 2 << 20;

  /** Ends a read that has to begin again on other threads. */
  public static final class OutOfReach extends RuntimeException {
    private final Reach needed;

    OutOfReach(Reach needed) {
      super(null, null, false, false);
      this.needed = needed;
    }

    public Reach needed() {
      return needed;
    }
  }

  private final WholeLog whole;
  private final SegmentedLog log;
  private final PayloadLookup shortFrames;
  private final KeptLookup kept;
  private final Reach reach;
  private final @Nullable Catalog fixed;

  /** Earlier entries are out of reach. */
  private final long reachesFrom;

  private @Nullable BooleanSupplier deadline;
  private LongConsumer memory = _ -> {};
  private final EntryCursor entry = new EntryCursor();

  /** The last frames of a cursor or of the packs. The parts of a long append share one frame. */
  private LogRead.@Nullable Frames last;

  EntryLookup(
      WholeLog whole, SegmentedLog log, KeptLog kept, Reach reach, @Nullable Catalog fixed) {
    this.whole = whole;
    this.log = log;
    this.shortFrames = log.lookup();
    this.kept = kept.lookup(reach.mayUseArchive(), fixed);
    this.reach = reach;
    this.fixed = fixed;
    this.reachesFrom = reach.mayReadOld() ? 0 : log.recentFrom();
  }

  /** Sets the {@link #deadline}. */
  public EntryLookup until(BooleanSupplier hasPassed) {
    deadline = hasPassed;
    return this;
  }

  /** Sets who learns the length of a long append before its read, and may refuse. */
  public EntryLookup reserving(LongConsumer bytes) {
    memory = bytes;
    return this;
  }

  @Override
  public @Nullable BooleanSupplier deadline() {
    return deadline;
  }

  @Override
  public void reserveFor(long sequence) {
    if (reach.isLong()
        && sequence >= reachesFrom
        && log.cursor(sequence).next(1, SHORT_FRAME_BYTES, Long.MAX_VALUE)
            instanceof LogRead.TooLong(int bytes)) {
      reserve(bytes);
    }
  }

  @Override
  public void reserve(long bytes) {
    if (reach.isLong()) { // any other read would keep the room while it waits for a slower thread
      memory.accept(bytes);
    }
  }

  /** Returns a reader of stream entries in the order of the log, with the reach of this lookup. */
  public StreamScan scan() {
    return new StreamScan(whole, reach);
  }

  /** Returns a search in the timestamps of the log, with the reach of this lookup. */
  public LogTimes times() {
    return new LogTimes(whole, reach);
  }

  public Result<byte[]> find(long sequence) {
    try {
      byte[] payload = atHand(sequence);
      return payload == null ? search(sequence) : new Found<>(payload);
    } catch (StorageException | ArchiveException failure) {
      return new Unavailable<>(failure);
    }
  }

  /**
   * Like {@link #find}, for {@link Links}. Returns null only for an entry that is gone for good.
   *
   * @throws OutOfReach if the read needs a slower thread
   * @throws RuntimeException the cause, if the entry is unavailable
   */
  @Override
  public byte @Nullable [] payloadAt(long sequence) {
    byte[] usual = atHand(sequence);
    if (usual != null) {
      return usual;
    }
    return switch (search(sequence)) {
      case Found<byte[]>(byte[] payload) -> payload;
      case Hole<byte[]> _, GivenUp<byte[]> _ -> null;
      case Unavailable<byte[]>(RuntimeException cause) -> throw cause;
      case NeedsSlowerThread<byte[]>(Reach needed) -> throw new OutOfReach(needed);
    };
  }

  /** In the archive, each lookup can fetch a block. The near blocks are fetched ahead. */
  @Override
  public long nearUpTo(long sequence) {
    Archive archive = reach.mayUseArchive() ? whole.archive() : null;
    if (archive == null) {
      return Long.MAX_VALUE;
    }
    return isBeforeSegments(sequence) && kept.covers(sequence)
        ? kept.nearUpTo(sequence)
        : archive.readAhead(sequence);
  }

  @Override
  public boolean usesArchive() {
    return reach.mayUseArchive();
  }

  @Override
  public long givenUpBefore() {
    return kept.givenUpBefore();
  }

  /** Serves nearly all entries of a replay, and allocates nothing but the payload. */
  private byte @Nullable [] atHand(long sequence) {
    if (sequence < reachesFrom) {
      return null;
    }
    if (last != null && last.firstSequence() <= sequence && sequence <= last.lastSequence()) {
      return isBeforeSegments(sequence) && kept.covers(sequence) ? null : payloadIn(last, sequence);
    }
    return isBeforeSegments(sequence)
        ? kept.inLastBlock(sequence, maxFrameBytes())
        : shortFrames.at(sequence);
  }

  private Result<byte[]> search(long sequence) {
    try {
      return isBeforeSegments(sequence) ? fromHistory(sequence) : fromSegments(sequence);
    } catch (StorageException | ArchiveException failure) {
      return new Unavailable<>(failure);
    }
  }

  private Result<byte[]> fromSegments(long sequence) {
    if (sequence < reachesFrom) {
      return new NeedsSlowerThread<>(reach.withOldData());
    }
    return switch (log.cursor(sequence).next(1, maxFrameBytes(), Long.MAX_VALUE)) {
      case LogRead.Frames frames -> found(frames, sequence);

      case LogRead.TooLong _ -> new NeedsSlowerThread<>(reach.withLongFrames());
      case LogRead.Trimmed _ -> fromHistory(sequence); // a trim has overtaken this read
      case LogRead.AtEnd _, LogRead.Truncated _ ->
          new Unavailable<>(new RolledBackException(sequence));
    };
  }

  private Result<byte[]> fromHistory(long sequence) {
    if (fixed == null && whole.kept().awaitsCatalog()) {
      if (!reach.mayUseArchive()) {
        return new NeedsSlowerThread<>(reach.withArchive());
      }
      whole.kept().awaitCatalog();
    }
    return kept.covers(sequence) ? fromKeptFile(sequence) : fromPacks(sequence);
  }

  private Result<byte[]> fromKeptFile(long sequence) {
    if (!reach.mayReadOld()) {
      return new NeedsSlowerThread<>(reach.withOldData());
    }
    byte[] payload;
    try {
      payload = kept.payloadAt(sequence);
    } catch (KeptLog.NeedsArchive e) {
      return new NeedsSlowerThread<>(reach.withArchive());
    }
    if (payload == null) {
      return new Hole<>(sequence, sequence + 1);
    }
    return payload.length > maxFrameBytes()
        ? new NeedsSlowerThread<>(reach.withLongFrames())
        : new Found<>(payload);
  }

  private Result<byte[]> fromPacks(long sequence) {
    Archive archive = whole.archive();
    if (archive == null) {
      return whole.missing(sequence, log.firstSequence());
    } else if (!reach.mayUseArchive()) {
      return new NeedsSlowerThread<>(reach.withArchive());
    }
    LogRead packed;
    try {
      packed = archive.read(sequence, null, Long.MAX_VALUE);
    } catch (EntriesLostException acceptedGap) {
      packed = new LogRead.Trimmed(acceptedGap.last() + 1);
    }
    if (packed instanceof LogRead.Frames frames) {
      return !reach.isLong() && frames.bytes().remaining() > SHORT_BLOCK_BYTES
          ? new NeedsSlowerThread<>(reach.withLongFrames())
          : found(frames, sequence);
    }
    whole.start().requireCertain(sequence);
    // an erasure moves entries from the packs to kept files, and may have overtaken this read
    return kept.covers(sequence)
        ? fromKeptFile(sequence)
        : new GivenUp<>(sequence, ((LogRead.Trimmed) packed).firstSequence());
  }

  private boolean isBeforeSegments(long sequence) {
    return sequence < (fixed == null ? log.firstSequence() : fixed.boundary().sequence());
  }

  private int maxFrameBytes() {
    return reach.isLong() ? Integer.MAX_VALUE : SHORT_FRAME_BYTES;
  }

  private Result<byte[]> found(LogRead.Frames frames, long sequence) {
    last = frames;
    return new Found<>(payloadIn(frames, sequence));
  }

  private byte[] payloadIn(LogRead.Frames frames, long sequence) {
    entry.reset(frames.bytes());
    try {
      while (entry.next() && entry.sequence() < sequence) {
        // an earlier entry of these frames
      }
    } catch (DamagedFrameException e) {
      throw new IllegalStateException("a frame with a valid CRC cannot be parsed", e);
    }
    return Arrays.copyOfRange(entry.bytes(), entry.payloadAt(), entry.hashAt());
  }
}
