package io.replog.node.retention;

import io.replog.core.AppendRequest;
import io.replog.core.WriteConcern;
import io.replog.node.local.LocalLog;
import io.replog.node.membership.MasterContext;
import io.replog.node.stream.StreamImport;
import io.replog.storage.disk.Disk;
import io.replog.storage.log.LogFiles;
import java.io.IOException;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells {@link Retention} that {@code replog import} fills this log. An import needs two things
 * from the master. No step of compaction may take a sequence that the import expects. And no
 * imported append may be deleted, although the table may not know its stream yet: the export of a
 * compacted log describes its streams last. On the node's thread only.
 */
final class Imports {
  private static final Logger LOG = LoggerFactory.getLogger(Imports.class);

  /** An import that is silent for so long has ended. */
  private static final Duration SILENCE = Duration.ofMinutes(1);

  private static final long ENDED = 0;

  private final MasterContext context;
  private final LocalLog localLog;
  private final Disk disk;
  private boolean hasStreams;

  /** The sequence after the import's entries, as long as the log has no others. */
  private long next = 1;

  private long appendedNanos;

  Imports(MasterContext context) {
    this.context = context;
    this.localLog = context.localLog();
    this.disk = localLog.disk();
    hasStreams = !context.config().streams().enabled();
    try {
      if (hasStreams) {
        hasStreams = disk.exists(LogFiles.IMPORTING);
      } else if (disk.exists(LogFiles.IMPORTING)) {
        disk.delete(LogFiles.IMPORTING);
        disk.syncDirectory("");
      }
    } catch (IOException e) {
      warn(e);
    }
  }

  /** Called before an append of messages, or of imported stream frames, gets its sequence. */
  void onAdmitted(AppendRequest request) {
    Long expected = request.expectedSequence();
    if (expected != null
        && expected <= next
        && !request.journal()
        && request.concern().equals(new WriteConcern.Copies(1))) {
      next = expected + request.payloads().size();
      appendedNanos = context.loop().nanoTime();
    } else {
      next = ENDED;
    }
    if (!hasStreams && StreamImport.isImport(request)) {
      hasStreams = true;
      try {
        disk.open(LogFiles.IMPORTING, Disk.Access.CREATE).close();
        disk.syncDirectory("");
      } catch (IOException e) {
        warn(e);
      }
    }
  }

  /**
   * Returns whether all entries of the log have come in the way of an import, and the last one
   * lately. An import expects each sequence, and waits for one copy in memory.
   */
  boolean isRunning() {
    return next > Math.max(1, localLog.lastSequence())
        && context.loop().nanoTime() - appendedNanos < SILENCE.toNanos();
  }

  /**
   * Returns whether this node has imported streams, and has not led with streams enabled since, or
   * an earlier master has imported appends whose streams the table lacks. A replay cannot rule that
   * out.
   */
  boolean hasStreams() {
    if (hasStreams || context.config().streams().enabled()) {
      return hasStreams;
    }
    return !localLog.streams().advance() || !localLog.streams().undescribed().isEmpty();
  }

  private void warn(IOException e) {
    LOG.warn(
        "cannot note an import of streams for the next start node={} file={} why={}",
        context.config().id(),
        disk.describe(LogFiles.IMPORTING),
        e.getMessage());
  }
}
