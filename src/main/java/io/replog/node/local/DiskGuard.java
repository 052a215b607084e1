package io.replog.node.local;

import io.replog.storage.disk.StorageException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.function.Predicate;

/**
 * Runs the tasks of a {@code LocalNode} on the node's thread and handles their {@link
 * StorageException}s. A task whose disk access fails ends at that point, as if the node had
 * crashed. The node then leaves its role before any other task runs, which discards the state that
 * the task changed in memory. Changes on disk are atomic.
 */
public final class DiskGuard implements NodeLoop {
  private final NodeLoop loop;
  private final Predicate<StorageException> onFailure;

  /**
   * @param onFailure called on the node's thread after a failure; returns false if the node cannot
   *     continue and has to stop
   */
  public DiskGuard(NodeLoop loop, Predicate<StorageException> onFailure) {
    this.loop = loop;
    this.onFailure = onFailure;
  }

  @Override
  public long nanoTime() {
    return loop.nanoTime();
  }

  @Override
  public long awakeNanos() {
    return loop.awakeNanos();
  }

  @Override
  public long currentTimeMillis() {
    return loop.currentTimeMillis();
  }

  @Override
  public void execute(Runnable task) {
    loop.execute(() -> run(task));
  }

  @Override
  public void executeWithLowPriority(Runnable task) {
    loop.executeWithLowPriority(() -> run(task));
  }

  @Override
  public void executeInBackground(Runnable task) {
    loop.executeInBackground(task);
  }

  @Override
  public void executeRemoteRead(Runnable task) {
    loop.executeRemoteRead(task);
  }

  @Override
  public void await(CountDownLatch latch, Duration limit) {
    loop.await(latch, limit);
  }

  @Override
  public Timer schedule(Duration delay, Runnable task) {
    return loop.schedule(delay, () -> run(task));
  }

  @Override
  public void atEndOfTurn(Runnable task) {
    loop.atEndOfTurn(() -> run(task));
  }

  private void run(Runnable task) {
    try {
      task.run();
    } catch (StorageException failure) {
      if (!onFailure.test(failure)) {
        throw failure;
      }
    }
  }
}
