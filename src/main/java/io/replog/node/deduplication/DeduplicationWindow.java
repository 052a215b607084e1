package io.replog.node.deduplication;

import io.replog.config.NodeSettings;
import io.replog.core.DamagedFrameException;
import io.replog.core.Deduplicator;
import io.replog.core.Deduplicator.Earlier;
import io.replog.core.ElapsedTime;
import io.replog.core.Frame;
import io.replog.core.FrameCodec;
import io.replog.core.Hash;
import io.replog.core.LogStart;
import io.replog.core.SlewedClock;
import io.replog.core.TokenKeys;
import io.replog.node.local.LocalLog;
import io.replog.node.local.NodeConfig;
import io.replog.node.membership.MasterContext;
import io.replog.storage.log.LogCursor;
import io.replog.storage.log.LogRead;
import io.replog.storage.log.SealedSegment;
import io.replog.storage.log.SegmentHeader;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Fills a {@link Deduplicator} from the log and from new frames. It reads only those frames of the
 * log that {@link FrameSummaries} lacks. The window may cover hundreds of megabytes, so a takeover
 * loads it in parts and sends heartbeats in between. The log must not change until the window is
 * loaded. After an erasure, the window may begin before the log, and {@link KeptKeys} adds that
 * part. On the node's thread only.
 */
public final class DeduplicationWindow {
  private static final int PART_BYTES = 1 << 20;

  /** Capacity of each {@link TokenKeys}: an estimated 6 MB of heap. */
  private static final int MAX_TOKEN_KEYS = 20_000;

  private final LocalLog localLog;
  private final boolean byContent;
  private final Deduplicator deduplicator;
  private final long lastSequence;
  private final LogStart start;

  /** Whether the loading begins with the log's first entry. */
  private final boolean isWholeLog;

  private final ElapsedTime fromFirstEntry;
  private final TokenKeys tokenKeys;
  private final TokenKeys unsatisfiedKeys;
  private final RecentKeys recentKeys;
  private final RecentKeys.Loader recentKeysLoader;
  private LogCursor cursor;
  private @Nullable Hash lastHashAtEnd;
  private long newestSeal;
  private @Nullable KeptKeys keptKeys;

  public DeduplicationWindow(NodeConfig config, LocalLog localLog, RecentKeys recentKeys) {
    this.recentKeys = recentKeys;
    this.recentKeysLoader = recentKeys.new Loader();
    this.localLog = localLog;
    this.byContent = config.deduplicateByContent();
    this.lastSequence = localLog.lastSequence();
    this.deduplicator =
        new Deduplicator(
            config.appends().deduplicationEntries(),
            config.appends().deduplicationBytes(),
            SlewedClock.maxMillisIn(config.appends().deduplicationAge()),
            localLog.epochClocks());
    this.fromFirstEntry = new ElapsedTime(localLog.epochClocks());
    this.tokenKeys = new TokenKeys(MAX_TOKEN_KEYS, config.appends().deduplicationAge());
    this.unsatisfiedKeys = new TokenKeys(MAX_TOKEN_KEYS, config.appends().deduplicationAge());
    deduplicator.committed(lastSequence);
    long fileBytes = fileBytes(config.appends());
    long from =
        Math.max(localLog.log().startKeeping(fileBytes), deduplicator.windowStart(lastSequence));
    this.start = localLog.log().start();
    this.isWholeLog = from <= start.sequence();
    this.cursor = localLog.log().cursor(Math.max(from, start.sequence()));
  }

  /** The window counts only frames, and each entry may have a segment with a header of its own. */
  static long fileBytes(NodeSettings.Appends limits) {
    return limits.deduplicationBytes() + (long) limits.deduplicationEntries() * SegmentHeader.BYTES;
  }

  public Deduplicator deduplicator() {
    return deduplicator;
  }

  public RecentKeys recentKeys() {
    return recentKeys;
  }

  public TokenKeys tokenKeys() {
    return tokenKeys;
  }

  /**
   * Returns the keys of appends whose wait has ended before their write concern was met. Their
   * clients are likely to repeat them, however much others append meanwhile.
   */
  public TokenKeys unsatisfiedKeys() {
    return unsatisfiedKeys;
  }

  /** Returns whether the log is still as this window's master has left it. */
  public boolean isCurrent() {
    return localLog.lastHash().equals(lastHashAtEnd);
  }

  public boolean isLoaded() {
    return cursor.nextSequence() > lastSequence;
  }

  /** Loads the next part of one segment. Must not be called after the window is loaded. */
  public void loadPart(FrameSummaries summaries) {
    long end = endOfSegment(cursor.nextSequence());
    long bytes = 0;
    while (cursor.nextSequence() <= end && bytes < PART_BYTES / 2) {
      long next = cursor.nextSequence();
      List<FrameSummary> frames = summaries.read(next, end);
      if (frames.isEmpty()) {
        frames = readLog(Math.min(end, summaries.endOfGap(next)));
      } else {
        cursor = localLog.log().cursor(frames.getLast().last() + 1);
      }
      for (FrameSummary frame : frames) {
        load(frame);
        bytes += frame.bytes();
      }
    }
    if (isLoaded()) {
      recentKeysLoader.finish();
    }
  }

  /**
   * Begins to add the keys that only kept files have. Called when the master becomes active.
   *
   * @param flush writes the appends of this turn to the log
   */
  public void begin(MasterContext context, Runnable flush) {
    // Only an erasure moves the boundary past a key of the window. Until that key has left the
    // window, only another erasure moves it further. So the log still has the seal, in any era.
    if (keptKeys == null && isWholeLog && newestSeal > 0) {
      keptKeys = new KeptKeys(context, deduplicator, start, fromFirstEntry, newestSeal, flush);
      keptKeys.advance();
    }
  }

  /** Called when the master loses its role. */
  public void end() {
    lastHashAtEnd = localLog.lastHash();
    if (keptKeys != null) {
      keptKeys.end();
    }
  }

  /** Returns why the window may still lack keys, or null if it is complete. */
  public @Nullable String waitsFor() {
    return keptKeys == null ? null : keptKeys.waitsFor();
  }

  /** Adds the newest frame. Returns the frame's append if it has an identity, otherwise null. */
  public @Nullable Earlier remember(Frame frame) {
    return add(summaryOf(frame));
  }

  private long endOfSegment(long sequence) {
    for (SealedSegment segment : localLog.log().view().sealed()) {
      if (segment.last() >= sequence) {
        return segment.last();
      }
    }
    return lastSequence;
  }

  private List<FrameSummary> readLog(long upTo) {
    if (!(cursor.next(PART_BYTES, upTo) instanceof LogRead.Frames read)) {
      throw new IllegalStateException("the log has changed during a takeover");
    }
    try {
      return FrameCodec.decodeAll(read.bytes()).stream().map(this::summaryOf).toList();
    } catch (DamagedFrameException e) {
      throw new IllegalStateException("the log returned a damaged frame", e);
    }
  }

  private FrameSummary summaryOf(Frame frame) {
    return FrameSummary.of(
        frame, FrameIdentities.of(frame, byContent), localLog.state().clusterId());
  }

  private void load(FrameSummary frame) {
    if (frame.first() == start.sequence()) {
      fromFirstEntry.upTo(frame.epoch(), frame.timestamp());
    }
    newestSeal = Math.max(newestSeal, frame.seal());
    recentKeysLoader.take(frame);
    var _ = add(frame);
  }

  private @Nullable Earlier add(FrameSummary frame) {
    deduplicator.addBytes(frame.bytes());
    FrameIdentities keys = frame.keys();
    if (keys != null) {
      for (String identity : keys.identities()) {
        deduplicator.remember(identity, keys.append(), frame.timestamp());
      }
    }
    if (frame.isClockRecord()) {
      deduplicator.advanceWithoutAging(frame.last(), frame.epoch(), frame.timestamp());
    } else {
      deduplicator.advance(frame.last(), frame.epoch(), frame.timestamp());
    }
    deduplicator.committed(localLog.committedSequence());
    return keys == null ? null : keys.append();
  }
}
