package io.replog.node.stream;

import io.replog.archive.Archive;
import io.replog.archive.ArchiveException;
import io.replog.core.DamagedFrameException;
import io.replog.core.Entry;
import io.replog.core.Frame;
import io.replog.core.FrameCodec;
import io.replog.core.Refusal;
import io.replog.core.stream.OffsetCheck;
import io.replog.core.stream.StreamRequest;
import io.replog.core.stream.StreamRow;
import io.replog.node.local.LocalLog;
import io.replog.storage.disk.StorageException;
import io.replog.storage.log.LogRead;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads one {@link OffsetCheck} for {@link StreamWrites}, off the node's thread. A slow store must
 * delay no read of the local log, so a check that needs the archive begins again on its threads.
 * The callbacks run on the thread that reads.
 */
record OffsetReader(
    LocalLog localLog,
    StreamRow source,
    StreamRequest.Action action,
    Consumer<OffsetCheck> onResult,
    Consumer<Refusal> onFailure) {

  private static final class NeedsArchive extends Exception {
    private static final long serialVersionUID = 1;

    private final transient Archive archive;

    NeedsArchive(Archive archive) {
      super(null, null, false, false);
      this.archive = archive;
    }
  }

  void start(Executor readers) {
    submit(readers, false);
  }

  private void submit(Executor threads, boolean mayUseArchive) {
    try {
      threads.execute(() -> read(mayUseArchive));
    } catch (RejectedExecutionException busy) {
      onFailure.accept(new Refusal.NotActive("too many reads wait; the offset was not checked"));
    }
  }

  private void read(boolean mayUseArchive) {
    List<Entry> lastFrame = new ArrayList<>();
    try {
      onResult.accept(
          OffsetCheck.read(source, action, at -> payloadAt(at, lastFrame, mayUseArchive)));
    } catch (NeedsArchive e) {
      submit(e.archive.readers(), true);
    } catch (StorageException | ArchiveException e) {
      onFailure.accept(new Refusal.NotActive("cannot check the offset: " + e.getMessage()));
    }
  }

  /** Keeps the entries of the last frame, because the parts of a long append share one. */
  private byte @Nullable [] payloadAt(long sequence, List<Entry> lastFrame, boolean mayUseArchive)
      throws NeedsArchive {
    if (lastFrame.stream().noneMatch(entry -> entry.sequence() == sequence)) {
      lastFrame.clear();
      Frame local = localLog.log().frameAt(sequence).orElse(null);
      lastFrame.addAll(local == null ? archivedAround(sequence, mayUseArchive) : local.entries());
    }
    return lastFrame.stream()
        .filter(entry -> entry.sequence() == sequence)
        .map(Entry::payload)
        .findFirst()
        .orElse(null);
  }

  /** Returns stream entries that include the sequence; none if it has been trimmed. */
  private List<Entry> archivedAround(long sequence, boolean mayUseArchive) throws NeedsArchive {
    Archive archive = localLog.archive();
    if (archive == null) {
      if (localLog.archiveNote().hasArchive()) {
        throw new ArchiveException("this master lacks replog.archive.url to read earlier entries");
      }
      return List.of();
    }
    if (!mayUseArchive) {
      throw new NeedsArchive(archive);
    }
    if (!(archive.read(sequence, null, Long.MAX_VALUE) instanceof LogRead.Frames read)) {
      return List.of();
    }
    try {
      return FrameCodec.decodeWithEmptyKey(read.bytes()).stream()
          .flatMap(frame -> frame.entries().stream())
          .toList();
    } catch (DamagedFrameException e) {
      throw new IllegalStateException("the archive returned a damaged frame", e);
    }
  }
}
