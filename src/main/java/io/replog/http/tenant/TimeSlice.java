package io.replog.http.tenant;

import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The time that one {@link Tenant} may use in one iteration of an event loop (round-robin
 * scheduling). {@link FairQueueHandler} charges the tenant's work to the slice, and queues further
 * work when the slice is used up. The loop serves the node and the other tenants before it renews
 * the slice. An otherwise idle loop renews the slice at once.
 *
 * <p>On the event loop only. A connection queues one input, one pipelined request and the chunks
 * that its client is ready for, so the connection limit bounds the queue. A connection that closes
 * leaves the queue of its tenant. Long appends also wait here, within the limit of the node's
 * append queue.
 */
public final class TimeSlice {
  /** Long enough to parse a thousand small appends, and far below the interval of heartbeats. */
  private static final long LENGTH_NANOS = 5_000_000;

  private final Executor nextIteration;
  private final LongSupplier nanoClock;
  private final RoundRobinQueue<Runnable> queue = new RoundRobinQueue<>();
  private long usedNanos;

  /** Work that the tenant has handed to the node. Each renewal pays one slice of this debt. */
  private long debtNanos;

  private boolean renewalScheduled;

  /**
   * Creates a slice that a timer renews, because an event loop runs submitted tasks until none is
   * left, and does not read from other connections before that.
   */
  public TimeSlice(ScheduledExecutorService loop) {
    this(
        task -> {
          var _ = loop.schedule(task, 0, TimeUnit.NANOSECONDS);
        },
        System::nanoTime);
  }

  TimeSlice(Executor nextIteration, LongSupplier nanoClock) {
    this.nextIteration = nextIteration;
    this.nanoClock = nanoClock;
  }

  /** Returns whether the tenant has time left and no earlier task waits. */
  boolean isAvailable() {
    return usedNanos + debtNanos < LENGTH_NANOS && queue.isEmpty();
  }

  /** Runs a task now and charges its duration. */
  void run(Runnable task) {
    long began = nanoClock.getAsLong();
    task.run();
    usedNanos += nanoClock.getAsLong() - began;
  }

  /**
   * Charges work that runs outside the slice. The tenant skips as many slices (deficit
   * round-robin).
   */
  void charge(long nanos) {
    debtNanos += nanos;
  }

  /**
   * Runs a task in a later slice, after the tasks of its source that already wait. The sources of a
   * tenant take turns, because unrelated clients share the tenants without a token.
   */
  void enqueue(Object source, Runnable task) {
    queue.add(source, task);
    scheduleRenewal();
  }

  /** Removes each occurrence of a task that waits. */
  void cancel(Object source, Runnable task) {
    queue.removeIf(source, task::equals);
  }

  private void scheduleRenewal() {
    if (!renewalScheduled && !queue.isEmpty()) {
      renewalScheduled = true;
      nextIteration.execute(this::renew);
    }
  }

  private void renew() {
    usedNanos = 0;
    debtNanos = Math.max(0, debtNanos - LENGTH_NANOS);
    try {
      int due = queue.size(); // a task can add and cancel others
      while (due-- > 0 && !queue.isEmpty() && usedNanos + debtNanos < LENGTH_NANOS) {
        run(queue.remove());
      }
    } finally {
      renewalScheduled = false;
      scheduleRenewal();
    }
  }
}
