package io.replog.node.kept;

import io.replog.archive.ArchiveException;
import io.replog.node.local.NodeLoop;
import io.replog.storage.disk.StorageException;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Runs one task at a time off the node's thread, and returns its result to that thread. */
public final class BackgroundJob {
  private final NodeLoop loop;
  private boolean isRunning;

  public BackgroundJob(NodeLoop loop) {
    this.loop = loop;
  }

  public boolean isRunning() {
    return isRunning;
  }

  /** A failure of the disk or the archive goes to {@code onFailure}; any other stops the node. */
  public <T> void run(Supplier<T> task, Consumer<T> onDone, Consumer<String> onFailure) {
    run(loop::executeInBackground, task, onDone, onFailure);
  }

  <T> void run(Executor thread, Supplier<T> task, Consumer<T> onDone, Consumer<String> onFailure) {
    if (isRunning) {
      throw new IllegalStateException("the previous task still runs");
    }
    isRunning = true;
    thread.execute(
        () -> {
          Runnable outcome = outcomeOf(task, onDone, onFailure);
          loop.execute(
              () -> {
                isRunning = false;
                outcome.run();
              });
        });
  }

  private static <T> Runnable outcomeOf(
      Supplier<T> task, Consumer<T> onDone, Consumer<String> onFailure) {
    try {
      T result = task.get();
      return () -> onDone.accept(result);
    } catch (StorageException | ArchiveException e) {
      return () -> onFailure.accept(String.valueOf(e.getMessage()));
    } catch (RuntimeException e) {
      return () -> {
        throw e;
      };
    }
  }
}
