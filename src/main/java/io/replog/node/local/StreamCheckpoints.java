package io.replog.node.local;

import io.replog.core.Hash;
import io.replog.core.stream.StreamTable;
import io.replog.storage.StreamTableFile;
import io.replog.storage.disk.StorageException;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Saves the table of a {@link StreamApplier} in its {@link StreamTableFile}, and restores it at a
 * start. A long log without streams gets the file too, or each start would replay all of it. On the
 * node's thread only, or after its end.
 */
final class StreamCheckpoints {
  private static final Logger LOG = LoggerFactory.getLogger(StreamCheckpoints.class);

  private static final int SEGMENTS_PER_CHECKPOINT = 4;

  /** The replay of this much takes no time, so a shorter log without streams gets no file. */
  private static final long SHORT_REPLAY_BYTES = 16 << 20;

  private final LocalLog localLog;
  private final StreamApplier applier;
  private final CatalogEntries catalogEntries;
  private final StreamTableFile file;
  private final NodeLoop loop;
  private long bytesAtLast;
  private volatile long savedSequence;
  private volatile boolean isWriting;

  /** Guarded by this object, which the writing thread holds. */
  private boolean isClosed;

  StreamCheckpoints(
      LocalLog localLog,
      StreamApplier applier,
      CatalogEntries catalogEntries,
      StreamTableFile file,
      NodeLoop loop) {
    this.localLog = localLog;
    this.applier = applier;
    this.catalogEntries = catalogEntries;
    this.file = file;
    this.loop = loop;
  }

  /** Restores the table if the log has the file's last entry. Returns its sequence, or else 0. */
  long restore() {
    try {
      StreamTableFile.Content content = readUnlessItHidesCatalog();
      if (content != null && localLog.contains(content.sequence(), content.hash())) {
        applier.restore(content.rows(), content.sequence(), content.hasHadRow());
        savedSequence = content.sequence();
      }
    } catch (IOException | StorageException e) {
      LOG.warn("replaying the whole log for its streams reason={}", e.getMessage());
    }
    return savedSequence;
  }

  /** A node without {@code kept/current} must meet each offer and keep in its replay. */
  private StreamTableFile.@Nullable Content readUnlessItHidesCatalog() throws IOException {
    StreamTableFile.Content content = file.read();
    return content == null || content.precedesCatalog() || !catalogEntries.needsReplay()
        ? content
        : null;
  }

  /** Called at every heartbeat. */
  void tick() {
    long interval = (long) SEGMENTS_PER_CHECKPOINT * localLog.log().segmentBytes();
    if (applier.seenBytes() - bytesAtLast >= interval && !isWriting && isOutdated()) {
      bytesAtLast = applier.seenBytes();
      Runnable write = prepare();
      isWriting = true;
      loop.executeInBackground(write);
    }
  }

  /** Deletes a table from before a sequence. Returns false while a write is in the way. */
  boolean deleteBefore(long sequence) throws IOException {
    if (isWriting) {
      return false;
    }
    file.delete(savedSequence < sequence);
    return true;
  }

  /** Waits for a write that runs, and saves the table a last time. */
  synchronized void close() {
    try {
      if (!isClosed && isOutdated()) {
        prepare().run();
      }
    } catch (StorageException e) {
      warn(e);
    }
    isClosed = true;
  }

  private boolean isOutdated() {
    return (applier.hold().hasHadRow() || applier.seenBytes() >= SHORT_REPLAY_BYTES)
        && applier.appliedSequence() != savedSequence
        && applier.undescribed().isEmpty()
        && catalogEntries.isSaved()
        && localLog.isWritable()
        && localLog.space().hasRoomForCaches();
  }

  private Runnable prepare() {
    long sequence = applier.appliedSequence();
    Hash hash = localLog.hashAt(sequence);
    StreamTable.Snapshot snapshot = applier.snapshot();
    boolean hasHadRow = applier.hold().hasHadRow();
    boolean precedesCatalog = localLog.state().usesKeptFiles() && catalogEntries.applied() == null;
    return () -> write(sequence, hash, hasHadRow, precedesCatalog, snapshot);
  }

  private synchronized void write(
      long sequence,
      Hash hash,
      boolean hasHadRow,
      boolean precedesCatalog,
      StreamTable.Snapshot snapshot) {
    try {
      if (!isClosed) {
        file.write(
            new StreamTableFile.Content(
                sequence, hash, hasHadRow, precedesCatalog, snapshot.encodedRows()));
        savedSequence = sequence;
      }
    } catch (IOException | StorageException e) {
      warn(e);
    } finally {
      isWriting = false;
    }
  }

  private static void warn(Exception e) {
    LOG.warn("cannot save the streams, so a start will replay more reason={}", e.getMessage());
  }
}
