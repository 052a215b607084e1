package io.replog.node.local;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * The single thread on which a node reads and changes its state. There are two implementations:
 * {@link NodeThread}, and the simulator with its virtual time.
 */
public interface NodeLoop {
  /** Monotonic time in nanoseconds. Only differences are meaningful. */
  long nanoTime();

  /**
   * Like {@link #nanoTime}, but without the time in which the whole process did not run. For the
   * times of the disk. May be called from any thread.
   */
  default long awakeNanos() {
    return nanoTime();
  }

  /**
   * Wall-clock time in milliseconds since 1970 UTC. See docs/internals/clocks.md for what may
   * depend on it.
   */
  long currentTimeMillis();

  /**
   * Runs a task on the node's thread, after all tasks that were submitted before. May be called
   * from any thread; never blocks.
   */
  void execute(Runnable task);

  /**
   * Like {@link #execute}, but timers and other tasks may overtake this task. Tasks of low priority
   * keep their order among themselves. Appends use this, so that a backlog of batches does not
   * delay heartbeats until a standby takes over.
   */
  default void executeWithLowPriority(Runnable task) {
    execute(task);
  }

  /** Runs a rare task that may block for long, and that does not touch the node's state. */
  default void executeInBackground(Runnable task) {
    execute(task);
  }

  /** Runs a read that may {@link #await} a secondary. May be called from any thread. */
  default void executeRemoteRead(Runnable task) {
    executeInBackground(task);
  }

  /**
   * Blocks until the node's thread has opened a latch, or the time is up. Never call it on the
   * node's thread.
   */
  default void await(CountDownLatch latch, Duration limit) {
    try {
      var _ = latch.await(limit.toNanos(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Runs a task on the node's thread after a delay. Call it on the node's thread only. */
  Timer schedule(Duration delay, Runnable task);

  /**
   * Runs a task once at the end of this turn, after the other tasks of the turn. So one write,
   * message or acknowledgement can cover the whole turn. A long chain of such tasks that add each
   * other continues at the end of the next turn. Call it on the node's thread only.
   */
  void atEndOfTurn(Runnable task);

  /** A scheduled task. */
  @FunctionalInterface
  interface Timer {
    /** Cancels the task. Does nothing if the task has already run. */
    void cancel();
  }
}
