package io.replog.node.master;

import io.replog.core.DamagedFrameException;
import io.replog.core.Deduplicator;
import io.replog.core.Deduplicator.Earlier;
import io.replog.core.Entry;
import io.replog.core.Frame;
import io.replog.core.FrameCodec;
import io.replog.core.Hash;
import io.replog.core.HashChain;
import io.replog.core.SlewedClock;
import io.replog.core.stream.StreamEntry;
import io.replog.node.local.LocalLog;
import io.replog.node.local.NodeConfig;
import io.replog.storage.log.LogCursor;
import io.replog.storage.log.LogRead;
import io.replog.storage.log.SegmentHeader;
import org.jspecify.annotations.Nullable;

/**
 * Fills a {@link Deduplicator} from the log and from new frames. The window may cover hundreds of
 * megabytes, so a {@link Takeover} loads it in parts and sends heartbeats in between. The log must
 * not change until the window is loaded. On the node's thread only.
 */
final class DeduplicationWindow {
  private static final int PART_BYTES = 1 << 20;

  private final LocalLog localLog;
  private final boolean byContent;
  private final Deduplicator deduplicator;
  private final LogCursor cursor;
  private final long lastSequence;

  DeduplicationWindow(NodeConfig config, LocalLog localLog) {
    this.localLog = localLog;
    this.byContent = config.deduplicateByContent();
    this.lastSequence = localLog.lastSequence();
    this.deduplicator =
        new Deduplicator(
            config.appends().deduplicationEntries(),
            config.appends().deduplicationBytes(),
            SlewedClock.maxMillisIn(config.appends().deduplicationAge()));
    deduplicator.committed(lastSequence);
    // the window counts only frames, and each entry may have a segment with a header of its own
    long fileBytes =
        config.appends().deduplicationBytes()
            + (long) config.appends().deduplicationEntries() * SegmentHeader.BYTES;
    long from =
        Math.max(localLog.log().startKeeping(fileBytes), deduplicator.windowStart(lastSequence));
    from = Math.max(from, localLog.log().firstSequence());
    this.cursor = localLog.log().cursor(from);
  }

  Deduplicator deduplicator() {
    return deduplicator;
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
      FrameCodec.decodeAll(read.bytes()).forEach(this::remember);
    } catch (DamagedFrameException e) {
      throw new IllegalStateException("the log returned a damaged frame", e);
    }
  }

  /** Adds the newest frame. Returns the frame's append if it has an identity, otherwise null. */
  @Nullable Earlier remember(Frame frame) {
    Entry first = frame.first();
    deduplicator.addBytes(frame.size());
    boolean hasIdentity = (first.key() != null || byContent) && !StreamEntry.isStreamFrame(frame);
    Earlier earlier = hasIdentity ? remember(frame, first) : null;
    deduplicator.advance(frame.last().sequence(), first.epoch(), first.timestamp());
    deduplicator.committed(localLog.committedSequence());
    return earlier;
  }

  private Earlier remember(Frame frame, Entry first) {
    Hash content = HashChain.ofContent(frame.entries().stream().map(Entry::payload).toList());
    Earlier earlier =
        new Earlier(first.sequence(), frame.last().sequence(), first.epoch(), content);
    if (first.key() != null) {
      deduplicator.remember(Deduplicator.identityOf(first.key()), earlier, first.timestamp());
    }
    if (byContent) {
      deduplicator.remember(Deduplicator.identityOf(content), earlier, first.timestamp());
    }
    return earlier;
  }
}
