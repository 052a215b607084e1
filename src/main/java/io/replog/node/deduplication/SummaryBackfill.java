package io.replog.node.deduplication;

import io.replog.core.DamagedFrameException;
import io.replog.core.FrameCodec;
import io.replog.core.Hash;
import io.replog.node.local.LocalLog;
import io.replog.node.local.NodeLoop;
import io.replog.node.membership.MasterContext;
import io.replog.storage.disk.StorageException;
import io.replog.storage.log.LogCursor;
import io.replog.storage.log.LogRead;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the frames that {@link FrameSummaries} lacks, for a standby that has started or has led. It
 * reads small parts, at up to 20 MiB/s. On the node's thread only.
 */
public final class SummaryBackfill {
  private static final Logger LOG = LoggerFactory.getLogger(SummaryBackfill.class);

  private static final int PART_BYTES = 512 << 10;
  private static final Duration PAUSE_PER_PART = Duration.ofMillis(25);
  private static final Duration RETRY = Duration.ofSeconds(10);

  private final NodeLoop loop;
  private final LocalLog localLog;
  private final FrameSummaries summaries;
  private @Nullable LogCursor cursor;
  private NodeLoop.@Nullable Timer pause;

  public SummaryBackfill(MasterContext context, FrameSummaries summaries) {
    this.loop = context.loop();
    this.localLog = context.localLog();
    this.summaries = summaries;
  }

  /** Called at every heartbeat. The log itself reports damage for repair. */
  public void advance() {
    if (pause != null || localLog.failure() != null || localLog.postponesUpkeep()) {
      return;
    }
    try {
      long bytes = 0;
      for (long from = summaries.firstMissing();
          from <= localLog.lastSequence();
          from = summaries.firstMissing()) {
        if (bytes >= PART_BYTES / 2) {
          pauseFor(PAUSE_PER_PART.multipliedBy(bytes).dividedBy(PART_BYTES));
          return;
        }
        bytes += readPart(from);
      }
    } catch (StorageException | DamagedFrameException e) {
      LOG.warn(
          "cannot prepare the deduplication window retryIn={} reason={}", RETRY, e.getMessage());
      pauseFor(RETRY);
    }
  }

  public void end() {
    if (pause != null) {
      pause.cancel();
    }
  }

  /** Returns the bytes that it has read; 0 if a truncation has outdated the cursor. */
  private int readPart(long from) throws DamagedFrameException {
    if (cursor == null || cursor.nextSequence() != from) {
      cursor = localLog.log().cursor(from);
    }
    Hash before = cursor.previousHash();
    LogRead read = cursor.next(PART_BYTES, summaries.endOfGap(from));
    if (read instanceof LogRead.Truncated) {
      cursor = null;
      return 0;
    }
    if (!(read instanceof LogRead.Frames frames)) {
      throw new IllegalStateException("the log has no frame with entry " + from + ": " + read);
    }
    summaries.add(
        before != null ? before : localLog.hashAt(frames.firstSequence() - 1),
        FrameCodec.decodeAll(frames.bytes()));
    return frames.bytes().remaining();
  }

  private void pauseFor(Duration time) {
    pause =
        loop.schedule(
            time,
            () -> {
              pause = null;
              advance();
            });
  }
}
