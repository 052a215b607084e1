package io.replog.client;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs a short task at a time that its owner may move, at most once. Almost no alarm rings, so all
 * alarms share one timer, and setting or cancelling one wakes no thread. Thread-safe.
 */
final class Alarm {
  private static final long NEVER = Long.MAX_VALUE;
  private static final long ORIGIN_NANOS = System.nanoTime();

  /** Each check visits all alarms, so an alarm may ring this much too late. */
  private static final long MIN_CHECK_NANOS = Duration.ofMillis(5).toNanos();

  private static final Set<Alarm> ALL = ConcurrentHashMap.newKeySet();
  private static volatile long nextCheckNanos = NEVER;
  private static @Nullable CompletableFuture<Boolean> timer;

  private final Runnable task;
  private long dueNanos = NEVER;
  private boolean isOver;

  /** The owner must {@link #cancel} the alarm in the end. */
  Alarm(Runnable task) {
    this.task = task;
    ALL.add(this);
  }

  static Alarm after(Duration time, Runnable task) {
    var alarm = new Alarm(task);
    alarm.set(time);
    return alarm;
  }

  /**
   * Moves the alarm. Returns false if it has rung, or is cancelled.
   *
   * @param time from now on; null to suspend the alarm
   */
  boolean set(@Nullable Duration time) {
    long due =
        time == null ? NEVER : now() + Math.min(TimeUnit.NANOSECONDS.convert(time), NEVER / 2);
    synchronized (this) {
      if (isOver) {
        return false;
      }
      dueNanos = due;
    }
    if (due < nextCheckNanos) {
      checkAt(due);
    }
    return true;
  }

  synchronized void cancel() {
    isOver = true;
    ALL.remove(this);
  }

  private static synchronized void checkAt(long nanos) {
    if (nanos < nextCheckNanos) {
      nextCheckNanos = nanos;
      if (timer != null) {
        timer.complete(true);
      }
      timer = new CompletableFuture<>();
      var _ = timer.exceptionally(_ -> checkAll());
      // unlike a delayed executor, a timeout does not wait for the common pool
      var _ = timer.orTimeout(Math.max(nanos - now(), MIN_CHECK_NANOS), TimeUnit.NANOSECONDS);
    }
  }

  private static boolean checkAll() {
    synchronized (Alarm.class) {
      nextCheckNanos = NEVER; // an alarm that the loop misses asks for a check itself
    }
    long next = NEVER;
    long now = now();
    for (Alarm alarm : ALL) {
      next = Math.min(next, alarm.ringIfDue(now));
    }
    checkAt(next);
    return false;
  }

  /** Returns when the alarm is still due. */
  private long ringIfDue(long now) {
    synchronized (this) {
      if (isOver || dueNanos > now) {
        return isOver ? NEVER : dueNanos;
      }
      cancel();
    }
    try {
      task.run();
    } catch (RuntimeException | Error e) { // the other alarms must ring nevertheless
      Thread.currentThread()
          .getUncaughtExceptionHandler()
          .uncaughtException(Thread.currentThread(), e);
    }
    return NEVER;
  }

  private static long now() {
    return System.nanoTime() - ORIGIN_NANOS;
  }
}
