package io.replog.node.master;

import io.replog.archive.Archive;
import io.replog.archive.ArchiveException;
import io.replog.core.DamagedFrameException;
import io.replog.core.Entry;
import io.replog.core.FrameCodec;
import io.replog.core.Refusal;
import io.replog.core.stream.OffsetCheck;
import io.replog.core.stream.StreamRequest;
import io.replog.core.stream.StreamRow;
import io.replog.node.local.LocalLog;
import io.replog.storage.disk.StorageException;
import io.replog.storage.log.LogRead;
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
    try {
      onResult.accept(OffsetCheck.read(source, action, at -> payloadAt(at, mayUseArchive)));
    } catch (NeedsArchive e) {
      submit(e.archive.readers(), true);
    } catch (StorageException | ArchiveException e) {
      onFailure.accept(new Refusal.NotActive("cannot check the offset: " + e.getMessage()));
    }
  }

  private byte @Nullable [] payloadAt(long sequence, boolean mayUseArchive) throws NeedsArchive {
    Entry local = localLog.log().entryAt(sequence).orElse(null);
    Archive archive = localLog.archive();
    if (local != null || archive == null) {
      return local == null ? null : local.payload();
    }
    if (!mayUseArchive) {
      throw new NeedsArchive(archive);
    }
    if (!(archive.read(sequence, null, Long.MAX_VALUE) instanceof LogRead.Frames read)) {
      return null;
    }
    try {
      return FrameCodec.decodeWithEmptyKey(read.bytes()).stream()
          .flatMap(frame -> frame.entries().stream())
          .filter(entry -> entry.sequence() == sequence)
          .map(Entry::payload)
          .findFirst()
          .orElse(null);
    } catch (DamagedFrameException e) {
      throw new IllegalStateException("the archive returned a damaged frame", e);
    }
  }
}
