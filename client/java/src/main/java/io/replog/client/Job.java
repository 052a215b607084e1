package io.replog.client;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.replog.client.Claim.Result;
import io.replog.client.WorkerThread.Stop;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Worker}'s work for one claimed page, on one thread. It renews the lease while the
 * handler runs, and then stores the position, or reports the failure or the {@link Wait}.
 */
final class Job {
  private final Retries retries;
  private final String reader;
  private final Worker.Options options;
  private final Claim.Handler handler;
  private final ScheduledExecutorService timers;
  private final WorkerThread thread;
  private final Listener listener;

  interface Listener {
    /** Learns that the handler has ended, before the job reports that to the master. */
    void onHandlerEnd(boolean endsWork);
  }

  Job(
      Retries retries,
      String reader,
      Worker.Options options,
      Claim.Handler handler,
      ScheduledExecutorService timers,
      WorkerThread thread,
      Listener listener) {
    this.retries = retries;
    this.reader = reader;
    this.options = options;
    this.handler = handler;
    this.timers = timers;
    this.thread = thread;
    this.listener = listener;
  }

  /** Returns the handler's result, if it has run. */
  Result run(JsonPage claimed) throws ClientException {
    thread.beginReport();
    Lease lease = new Lease(retries, reader, claimed);
    StreamPage page = claimed.page();
    if (page == null) {
      reportUnreadable(lease, claimed.problem());
      return Result.FAILED;
    }
    Claim claim =
        new Claim(
            claimed.name(),
            claimed.from(),
            page,
            lease.attempt(),
            requireNonNullElse(claimed.head().number("skipped"), 0L));
    if (page.isEmpty()) {
      if (claim.skipped() > 0) {
        handler.onAllSkipped(claim);
      }
      store(claim, lease);
      return Result.DONE;
    }
    if (!thread.beginHandler(lease)) {
      release(lease);
      return Result.FAILED;
    }
    return attempt(claim, lease);
  }

  private void reportUnreadable(Lease lease, Problem problem) throws ClientException {
    if (problem.status() == 404) {
      return; // the stream was deleted, and its lease with it
    }
    ProblemException cause = new ProblemException(problem);
    fail(lease, textOf(cause));
    try {
      handler.onUnreadable(lease.stream(), cause);
    } catch (ClientException e) {
      if (!options.goesOn()) {
        throw e;
      }
      handler.onWarning(lease.stream(), textOf(e), null);
    }
  }

  private Result attempt(Claim claim, Lease lease) throws ClientException {
    Result result = Result.FAILED;
    Finish finish = new Finish(retries, reader, claim);
    try {
      result = handle(claim, lease, finish);
      listener.onHandlerEnd(result == Result.DONE_AND_STOP);
    } catch (Wait wait) {
      if (thread.stopReason() == null) {
        listener.onHandlerEnd(false);
        report(wait, lease);
        return Result.FAILED;
      }
    } catch (Throwable e) {
      CommitRefusedException conflict = finish.conflict();
      if (conflict != null && e.equals(conflict)) {
        listener.onHandlerEnd(false);
        handler.onConflict(claim, conflict);
        return Result.FAILED;
      }
      // a handler that was told to stop may do so by throwing
      if (thread.stopReason() == null || e instanceof OutOfMemoryError) {
        boolean endsWork = !options.goesOn() || e instanceof OutOfMemoryError;
        listener.onHandlerEnd(endsWork);
        if (!finish.isSentOrDone()) {
          fail(lease, textOf(e));
        }
        if (e instanceof InterruptedException || e.getCause() instanceof InterruptedException) {
          Thread.currentThread().interrupt(); // the handler has consumed it; it ends the next claim
        }
        if (endsWork) {
          throw e;
        }
        String warning =
            finish.isSentOrDone()
                ? "the job is done, but its handler has then failed"
                : "attempt " + claim.attempt() + " has failed";
        handler.onWarning(claim.stream(), warning, e);
        return Result.FAILED;
      }
    }
    if (finish.isInDoubt() && thread.stopReason() == null) {
      fail(lease, "the outcome of finish is unknown");
      return result;
    } else if (finish.isSentOrDone()) {

      return result;
    }
    Stop stop = thread.stopReason();
    if (stop == Stop.DRAINED) {
      handler.onWarning(
          claim.stream(), "stopped before the page was done; it will run again", null);
      release(lease);
    } else if (stop == Stop.TIME_LIMIT) {
      fail(lease, "the time limit has ended the work");
    } else if (stop == null && result == Result.FAILED) {
      fail(lease, handler.causeOfFailure(claim));
    } else if (stop == null) {
      store(claim, lease);
    }
    return result;
  }

  private Result handle(Claim claim, Lease lease, Finish finish) throws ClientException {
    var renewals = new Renewals(lease, finish);
    Duration limit = options.timeLimit();
    Future<?> late =
        limit == null
            ? null
            : timers.schedule(
                () ->
                    stop(
                        lease,
                        Stop.TIME_LIMIT,
                        "attempt "
                            + claim.attempt()
                            + " has reached the time limit, and is stopped"),
                NANOSECONDS.convert(limit),
                NANOSECONDS);
    Claim.Handler limited = // the job's span shows the result
        one -> {
          Result result = handler.handle(one);
          boolean isLate = thread.stopReason() == Stop.TIME_LIMIT && !finish.isSentOrDone();
          return isLate && result == Result.DONE ? Result.FAILED : result;
        };
    try {
      return requireNonNull(
          ScopedValue.where(Finish.OF_HANDLER, finish)
              .call(() -> retries.spans().job(reader, claim, lease.traceparent(), limited)));
    } catch (Wait wait) {
      if (finish.isSentOrDone()) {
        throw new IllegalStateException("a Wait cannot follow finish", wait);
      }
      throw wait;
    } finally {
      thread.beginReport();
      renewals.end();
      if (late != null) {
        late.cancel(true);
      }
    }
  }

  /** Renews a lease after each third of it. Most jobs end before that, and so wake no timer. */
  private final class Renewals {
    private final Duration third = Duration.ofNanos(options.claims().lease().toNanos() / 3);
    private final Alarm first;
    private @Nullable Future<?> task;
    private boolean hasEnded;

    Renewals(Lease lease, Finish finish) {
      var hasWarned = new AtomicBoolean();
      first = Alarm.after(third, () -> begin(() -> renew(lease, finish, hasWarned)));
    }

    private synchronized void begin(Runnable renewal) {
      if (!hasEnded) {
        task = timers.scheduleWithFixedDelay(renewal, 0, third.toNanos(), NANOSECONDS);
      }
    }

    synchronized void end() {
      hasEnded = true;
      first.cancel();
      if (task != null) {
        task.cancel(true);
      }
    }
  }

  private void renew(Lease lease, Finish finish, AtomicBoolean hasWarned) {
    try {
      if (thread.stopReason() != Stop.LEASE_LOST && !lease.renew() && !finish.isSentOrDone()) {
        stop(
            lease,
            Stop.LEASE_LOST,
            "the lease is lost, so the work is stopped; the reader has moved, or another worker"
                + " gets the page");
      }
    } catch (ClientException e) {
      if (thread.isHandling(lease) && !hasWarned.getAndSet(true)) {
        handler.onWarning(lease.stream(), "the lease was not renewed: " + textOf(e), null);
      }
    }
  }

  private void stop(Lease lease, Stop reason, String warning) {
    if (thread.stopHandler(lease, reason)) {
      handler.onWarning(lease.stream(), warning, null);
    }
  }

  private void store(Claim claim, Lease lease) throws ClientException {
    try {
      new NamedStream(retries, claim.stream())
          .untraced()
          .move(reader, claim.from(), claim.page().nextOffset());
    } catch (ClientException e) {
      String text = "the position was not stored: " + textOf(e);
      if (e instanceof ProblemException refused && NamedStream.isConflict(refused)) {
        handler.onConflict(claim, refused);
      } else if (thread.isCutShort()) {
        handler.onWarning(claim.stream(), text, null);
      } else if (options.goesOn() && concernsOneRequest(e)) {
        handler.onWarning(claim.stream(), text, null);
        fail(lease, text);
      } else {
        throw e;
      }
    }
  }

  /** Returns whether other streams may go on. The next claim fails if the cause is a wider one. */
  private static boolean concernsOneRequest(ClientException failure) {
    ClientException last =
        failure.getCause() instanceof ClientException repetition ? repetition : failure;
    return last instanceof BadAnswerException || Set.of(409, 500, 507).contains(last.status());
  }

  /** If the master has stored the wait after all, it ignores the failure that follows. */
  private void report(Wait wait, Lease lease) {
    String notStored = "the job was not " + (wait.isParking() ? "parked: " : "deferred: ");
    try {
      if (!lease.endWith(wait)) {
        handler.onWarning(lease.stream(), notStored + "its lease has ended", null);
      }
    } catch (ClientException e) {
      String text =
          notStored + textOf(e) + (wait.isParking() ? "; its error: " + wait.getMessage() : "");
      handler.onWarning(lease.stream(), text, null);
      if (!thread.isCutShort()) {
        fail(lease, text);
      }
    }
  }

  private void fail(Lease lease, String error) {
    try {
      lease.fail(error, pauseAfter(lease));
    } catch (ClientException e) {
      handler.onWarning(lease.stream(), "the failure was not reported: " + textOf(e), null);
    }
  }

  /** Returns null for the master's growing pauses. */
  private @Nullable Duration pauseAfter(Lease lease) {
    LongFunction<Duration> pause = options.pause();
    if (pause != null) {
      try {
        return Times.check(pause.apply(lease.attempt()), "a pause");
      } catch (RuntimeException e) {
        handler.onWarning(lease.stream(), "the function for the pause has failed", e);
      }
    }
    return options.growingPauses() ? null : options.claims().lease();
  }

  private void release(Lease lease) {
    try {
      lease.release();
    } catch (ClientException e) {
      handler.onWarning(lease.stream(), "the page was not released: " + textOf(e), null);
    }
  }

  private static String textOf(Throwable failure) {
    return failure instanceof ProblemException refused
        ? requireNonNullElse(refused.problem().detail(), refused.problem().title())
        : failure instanceof ClientException
            ? String.valueOf(failure.getMessage())
            : failure.toString();
  }
}
