package io.replog.node.deduplication;

import io.replog.config.NodeSettings;
import io.replog.core.Frame;
import io.replog.core.Hash;
import io.replog.node.local.LocalLog;
import io.replog.node.local.NodeConfig;
import io.replog.node.membership.MasterContext;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A cache with a {@link FrameSummary} of each frame that a {@link DeduplicationWindow} would load,
 * so that a takeover need not read them. A summary may be missing, but it never outlives its frame.
 * The active master has the window itself, and keeps no summaries. On the node's thread only.
 */
public final class FrameSummaries {
  private static final int MAX_CHUNK_BYTES = 32 << 10;

  // A truncation moves the window back. The cache is prepared for one of this size.
  private static final int SPARE_ENTRIES = 10_000;
  private static final int SPARE_BYTES = 16 << 20;

  private final NodeConfig config;
  private final LocalLog localLog;
  private final int chunkBytes;

  /** By their first sequence. They never overlap. */
  private final TreeMap<Long, SummaryChunk> chunks = new TreeMap<>();

  public FrameSummaries(MasterContext context) {
    this.config = context.config();
    this.localLog = context.localLog();
    this.chunkBytes =
        Math.clamp(
            localLog.log().segmentBytes() / 2, 2 * SummaryChunk.MAX_SUMMARY_BYTES, MAX_CHUNK_BYTES);
  }

  /** Takes consecutive frames of the log that have no summary yet. */
  public void add(Hash hashBefore, List<Frame> frames) {
    Hash previous = hashBefore;
    SummaryChunk chunk = null;
    for (Frame frame : frames) {
      FrameIdentities keys =
          config.deduplicateByContent()
              ? FrameIdentities.of(frame, true)
              : FrameIdentities.ofKey(frame, previous);
      FrameSummary summary = FrameSummary.of(frame, keys, localLog.state().clusterId());
      if (chunk == null || !chunk.mayAdd(summary)) {
        chunk = chunkFor(summary);
      }
      chunk.add(summary);
      previous = frame.last().hash();
    }
    long wanted = firstWanted();
    while (!chunks.isEmpty() && chunks.firstEntry().getValue().last() < wanted) {
      chunks.pollFirstEntry();
    }
  }

  /** Drops the summaries of the frames that the log no longer has. */
  public void dropRemoved() {
    long first = localLog.log().firstSequence();
    long last = localLog.lastSequence();
    while (!chunks.isEmpty() && chunks.firstKey() < first) {
      keepPart(chunks.pollFirstEntry().getValue(), first, last);
    }
    while (!chunks.isEmpty() && chunks.lastEntry().getValue().last() > last) {
      keepPart(chunks.pollLastEntry().getValue(), first, last);
    }
  }

  public void clear() {
    chunks.clear();
  }

  /**
   * Returns the next few summaries, from the frame that contains a sequence. The list is empty if
   * that frame has none.
   */
  List<FrameSummary> read(long from, long upTo) {
    SummaryChunk chunk = chunkWith(from);
    return chunk == null ? List.of() : chunk.read(from, upTo);
  }

  /** Returns the first sequence that lacks its summary, or the one after the log's end. */
  long firstMissing() {
    long next = firstWanted();
    for (SummaryChunk chunk = chunkWith(next); chunk != null; chunk = chunkWith(next)) {
      next = chunk.last() + 1;
    }
    return next;
  }

  /** Returns the last sequence of the gap that contains a sequence without a summary. */
  long endOfGap(long missing) {
    Long next = chunks.higherKey(missing);
    return next == null ? localLog.lastSequence() : next - 1;
  }

  private long firstWanted() {
    NodeSettings.Appends limits = config.appends();
    long end = Math.max(localLog.committedSequence(), localLog.lastSequence() - SPARE_ENTRIES);
    return Math.max(
        localLog.log().startKeeping(DeduplicationWindow.fileBytes(limits) + SPARE_BYTES),
        end - limits.deduplicationEntries() + 1);
  }

  private void keepPart(SummaryChunk removed, long from, long upTo) {
    removed.read(from, upTo).forEach(summary -> chunkFor(summary).add(summary));
  }

  private SummaryChunk chunkFor(FrameSummary summary) {
    SummaryChunk chunk = chunkWith(summary.first() - 1);
    if (chunk == null || !chunk.mayAdd(summary)) {
      chunk = new SummaryChunk(summary.first(), chunkBytes);
      chunks.put(chunk.first(), chunk);
    }
    return chunk;
  }

  private @Nullable SummaryChunk chunkWith(long sequence) {
    Map.Entry<Long, SummaryChunk> floor = chunks.floorEntry(sequence);
    return floor == null || floor.getValue().last() < sequence ? null : floor.getValue();
  }
}
