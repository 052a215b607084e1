package io.replog.client;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * What a thread of a {@link Worker} is doing, and who may interrupt it. An interrupt from here ends
 * with the step that it was meant for, so it reaches neither a later page nor the caller.
 */
final class WorkerThread {
  /** A busy master answers within this time, and a page that is under way can be released. */
  static final Duration TO_END_CLAIM = Duration.ofMillis(500);

  /** How long a request after the handler may take once the grace period is over. */
  private static final Duration TO_REPORT = Duration.ofSeconds(3);

  /** Why a handler was told to stop. */
  enum Stop {
    LEASE_LOST,
    TIME_LIMIT,
    DRAINED
  }

  private @Nullable Thread thread;
  private boolean isDraining;
  private boolean isClaiming;
  private @Nullable Lease handled;
  private @Nullable Stop stop;
  private long stepNanos;
  private boolean isInterrupted;

  synchronized void enter() {
    if (thread != null) {
      throw new IllegalStateException("this worker runs already; each thread needs its own");
    }
    thread = Thread.currentThread();
  }

  synchronized void leave() {
    beginReport();
    thread = null;
  }

  /** Returns false if the worker drains. */
  synchronized boolean beginClaim() {
    beginReport();
    isClaiming = !isDraining;
    return isClaiming;
  }

  /** Returns false if the worker drains. */
  synchronized boolean beginHandler(Lease lease) {
    beginReport();
    stop = null;
    handled = isDraining ? null : lease;
    return !isDraining;
  }

  /** Ends the present step. */
  synchronized void beginReport() {
    if (isInterrupted) {
      Thread.interrupted();
    }
    isInterrupted = false;
    isClaiming = false;
    handled = null;
    stepNanos = System.nanoTime();
  }

  /** Returns why the last handler was told to stop; null if it was not. */
  synchronized @Nullable Stop stopReason() {
    return stop;
  }

  /** Returns whether the present step was interrupted from here. */
  synchronized boolean isCutShort() {
    return isInterrupted;
  }

  synchronized boolean isHandling(Lease lease) {
    return lease.equals(handled);
  }

  /** Interrupts the handler of a lease. Returns false if it has ended, or was told to stop. */
  synchronized boolean stopHandler(Lease lease, Stop reason) {
    if (!isHandling(lease) || stop != null) {
      return false;
    }
    stop = reason;
    interrupt();
    return true;
  }

  synchronized boolean isCurrent() {
    return Thread.currentThread().equals(thread);
  }

  /** Interrupts a claim, if one is under way. */
  synchronized void endClaim() {
    if (isClaiming) {
      interrupt();
    }
  }

  /** Interrupts the thread for the application, so the interrupt outlasts the present step. */
  synchronized void passInterrupt() {
    if (thread != null) {
      thread.interrupt();
    }
  }

  /** Lets no further claim or handler begin. */
  synchronized void beginDrain() {
    isDraining = true;
  }

  /** Interrupts a step that has had its time. Returns whether the caller has to go on waiting. */
  synchronized boolean advanceDrain(Duration grace, long startNanos) {
    isDraining = true;
    if (thread == null) {
      return false;
    }
    boolean isGraceOver = hasPassed(grace, startNanos);
    if (handled != null) {
      if (isGraceOver) {
        stopHandler(handled, Stop.DRAINED);
      }
    } else if (isClaiming
        ? hasPassed(TO_END_CLAIM, startNanos)
        : isGraceOver && hasPassed(TO_REPORT, stepNanos)) {
      interrupt();
    }
    return !isCurrent();
  }

  private void interrupt() {
    if (thread != null) {
      isInterrupted = true;
      thread.interrupt();
    }
  }

  private static boolean hasPassed(Duration time, long sinceNanos) {
    return Duration.ofNanos(System.nanoTime() - sinceNanos).compareTo(time) >= 0;
  }
}
