package io.replog.node.master;

import io.replog.core.DamagedFrameException;
import io.replog.core.Deduplicator;
import io.replog.core.Deduplicator.Earlier;
import io.replog.core.ElapsedTime;
import io.replog.core.Entry;
import io.replog.core.Frame;
import io.replog.core.FrameCodec;
import io.replog.core.Hash;
import io.replog.core.LogStart;
import io.replog.core.SlewedClock;
import io.replog.core.TokenKeys;
import io.replog.core.stream.CatalogEntry;
import io.replog.core.stream.StreamEntry;
import io.replog.node.local.LocalLog;
import io.replog.node.local.NodeConfig;
import io.replog.node.membership.MasterContext;
import io.replog.storage.log.LogCursor;
import io.replog.storage.log.LogRead;
import io.replog.storage.log.SegmentHeader;
import org.jspecify.annotations.Nullable;

/**
 * Fills a {@link Deduplicator} from the log and from new frames. The window may cover hundreds of
 * megabytes, so a {@link Takeover} loads it in parts and sends heartbeats in between. The log must
 * not change until the window is loaded. After an erasure, the window may begin before the log, and
 * {@link KeptKeys} adds that part. On the node's thread only.
 */
final class DeduplicationWindow {
  private static final int PART_BYTES = 1 << 20;

  /** Capacity of each {@link TokenKeys}: an estimated 6 MB of heap. */
  private static final int MAX_TOKEN_KEYS = 20_000;

  private final LocalLog localLog;
  private final boolean byContent;
  private final Deduplicator deduplicator;
  private final LogCursor cursor;
  private final long lastSequence;
  private final LogStart start;

  /** Whether the loading begins with the log's first entry. */
  private final boolean isWholeLog;

  private final ElapsedTime fromFirstEntry;
  private final TokenKeys tokenKeys;
  private final TokenKeys unsatisfiedKeys;
  private @Nullable Hash lastHashAtEnd;
  private long newestSeal;
  private @Nullable KeptKeys keptKeys;

  DeduplicationWindow(NodeConfig config, LocalLog localLog) {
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
    // the window counts only frames, and each entry may have a segment with a header of its own
    long fileBytes =
        config.appends().deduplicationBytes()
            + (long) config.appends().deduplicationEntries() * SegmentHeader.BYTES;
    long from =
        Math.max(localLog.log().startKeeping(fileBytes), deduplicator.windowStart(lastSequence));
    this.start = localLog.log().start();
    this.isWholeLog = from <= start.sequence();
    this.cursor = localLog.log().cursor(Math.max(from, start.sequence()));
  }

  Deduplicator deduplicator() {
    return deduplicator;
  }

  TokenKeys tokenKeys() {
    return tokenKeys;
  }

  /**
   * Returns the keys of appends whose wait has ended before their write concern was met. Their
   * clients are likely to repeat them, however much others append meanwhile.
   */
  TokenKeys unsatisfiedKeys() {
    return unsatisfiedKeys;
  }

  /** Returns whether the log is still as this window's master has left it. */
  boolean isCurrent() {
    return localLog.lastHash().equals(lastHashAtEnd);
  }

  boolean isLoaded() {
    return cursor.nextSequence() > lastSequence;
  }

  /** Reads the next part of the log. Must not be called after the window is loaded. */
  void loadPart() {
    if (!(cursor.next(PART_BYTES, lastSequence) instanceof LogRead.Frames read)) {
      throw new IllegalStateException("the log has changed during a takeover");
    }
    try {
      FrameCodec.decodeAll(read.bytes()).forEach(this::load);
    } catch (DamagedFrameException e) {
      throw new IllegalStateException("the log returned a damaged frame", e);
    }
  }

  /**
   * Begins to add the keys that only kept files have. Called when the master becomes active.
   *
   * @param flush writes the appends of this turn to the log
   */
  void begin(MasterContext context, Runnable flush) {
    // Only an erasure moves the boundary past a key of the window. Until that key has left the
    // window, only another erasure moves it further. So the log still has the seal, in any era.
    if (keptKeys == null && isWholeLog && newestSeal > 0) {
      keptKeys = new KeptKeys(context, deduplicator, start, fromFirstEntry, newestSeal, flush);
      keptKeys.advance();
    }
  }

  /** Called when the master loses its role. */
  void end() {
    lastHashAtEnd = localLog.lastHash();
    if (keptKeys != null) {
      keptKeys.end();
    }
  }

  /** Returns why the window may still lack keys, or null if it is complete. */
  @Nullable String waitsFor() {
    return keptKeys == null ? null : keptKeys.waitsFor();
  }

  /** Adds the newest frame. Returns the frame's append if it has an identity, otherwise null. */
  @Nullable Earlier remember(Frame frame) {
    Entry first = frame.first();
    deduplicator.addBytes(frame.size());
    FrameIdentities keys = FrameIdentities.of(frame, byContent);
    if (keys != null) {
      for (String identity : keys.identities()) {
        deduplicator.remember(identity, keys.append(), first.timestamp());
      }
    }
    if (StreamEntry.isClockRecord(frame)) {
      deduplicator.advanceWithoutAging(frame.last().sequence(), first.epoch(), first.timestamp());
    } else {
      deduplicator.advance(frame.last().sequence(), first.epoch(), first.timestamp());
    }
    deduplicator.committed(localLog.committedSequence());
    return keys == null ? null : keys.append();
  }

  private void load(Frame frame) {
    Entry first = frame.first();
    if (first.sequence() == start.sequence()) {
      fromFirstEntry.upTo(first.epoch(), first.timestamp());
    }
    CatalogEntry entry = CatalogEntry.of(frame, localLog.state().clusterId());
    if (entry != null) {
      newestSeal = Math.max(newestSeal, entry.erasure().requested());
    }
    var _ = remember(frame);
  }
}
