package io.replog.archive;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * The time until which a node's reader waits for the store. It covers the wait for a thread and all
 * requests, so that the client gets an error before a proxy gives up.
 */
record Deadline(Duration limit, long endNanos) {
  private static final ScopedValue<Deadline> CURRENT = ScopedValue.newInstance();

  /** Returns an executor that gives each task a deadline when it receives the task. */
  static Executor forEachTask(Duration limit, Executor threads) {
    return task -> {
      Deadline deadline = new Deadline(limit, System.nanoTime() + limit.toNanos());
      threads.execute(() -> ScopedValue.where(CURRENT, deadline).run(task));
    };
  }

  /** Waits for a result, at most until the current task's deadline if it has one. */
  static <T extends @Nullable Object> T await(Future<T> result) {
    try {
      return CURRENT.isBound()
          ? result.get(CURRENT.get().endNanos - System.nanoTime(), TimeUnit.NANOSECONDS)
          : result.get();
    } catch (TimeoutException e) {
      throw new ArchiveException(
          "no answer from the archive's store within " + CURRENT.get().limit.toSeconds() + " s", e);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ArchiveException("interrupted while waiting for the archive", e);
    }
  }

  /** Sends the reads of tasks with a deadline on other threads, which a silent store may keep. */
  record Store(ObjectStore store, ThreadPoolExecutor threads) implements ObjectStore {
    @Override
    public boolean create(String key, ByteBuffer... content) {
      return store.create(key, content);
    }

    @Override
    public byte @Nullable [] read(String key, int position, int length) {
      return CURRENT.isBound()
          ? this.<byte @Nullable []>send(() -> store.read(key, position, length))
          : store.read(key, position, length);
    }

    @Override
    public List<String> list(String directory, String after, int limit) {
      return CURRENT.isBound()
          ? send(() -> store.list(directory, after, limit))
          : store.list(directory, after, limit);
    }

    @Override
    public void delete(String key) {
      store.delete(key);
    }

    private <T extends @Nullable Object> T send(Callable<T> request) {
      FutureTask<T> answer = new FutureTask<>(request);
      threads.execute(answer);
      try {
        return await(answer);
      } finally {
        threads.remove(answer);
      }
    }
  }
}
