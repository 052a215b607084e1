package io.replog.node.stream;

import io.replog.archive.ArchiveException;
import io.replog.core.stream.OffsetCheck;
import io.replog.core.stream.StreamRequest;
import io.replog.core.stream.StreamRow;
import io.replog.history.EntryLookup;
import io.replog.history.Reach;
import io.replog.history.ReadExecutor;
import io.replog.history.RolledBackException;
import io.replog.history.WholeLog;
import io.replog.storage.disk.StorageException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;

/**
 * Reads one {@link OffsetCheck} for {@link OffsetChecks}, off the node's thread. A read that meets
 * a long frame, old data or the archive ends, and begins again with another {@link Reach}.
 */
record OffsetReader(
    WholeLog log, StreamRow source, StreamRequest.Action action, ReadExecutor readers) {
  sealed interface Result {
    record Checked(OffsetCheck check) implements Result {}

    record Failed(String why) implements Result {}

    record Needs(Reach reach) implements Result {}
  }

  /** A check may copy the request's own body too. */
  Reach firstReach() {
    return action.body().storedBytes() > EntryLookup.SHORT_FRAME_BYTES ? Reach.LONG : Reach.SHORT;
  }

  /** Calls back exactly once, on any thread. */
  void start(Reach reach, Consumer<Result> onResult) {
    Executor remote = log.remoteReaders();
    Executor threads =
        remote != null && reach.mayUseArchive() ? remote : readers.forData(reach.mayReadOld());
    try {
      threads.execute(() -> read(reach, onResult));
    } catch (RejectedExecutionException busy) {
      onResult.accept(new Result.Failed("too many reads wait; the offset was not checked"));
    }
  }

  private void read(Reach reach, Consumer<Result> onResult) {
    Result result = new Result.Failed("cannot check the offset; see the master's log output");
    try {
      result = new Result.Checked(OffsetCheck.read(source, action, log.lookup(reach)));
    } catch (EntryLookup.OutOfReach e) {
      result = new Result.Needs(e.needed());
    } catch (StorageException | ArchiveException | RolledBackException e) {
      result = new Result.Failed("cannot check the offset: " + e.getMessage());
    } finally {
      onResult.accept(result);
    }
  }
}
