package io.replog.client;

import io.replog.client.Claim.Result;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * One worker of a pool, from {@link ReplogClient#worker}. It claims a page, renews the lease while
 * the handler runs, and then stores the position, or reports the failure or the {@link Wait}.
 *
 * <p>The worker tells a handler to stop by interrupting its thread: if the lease is lost, at the
 * time limit, and after the grace period of {@link #drain}. It waits for that handler, and stores
 * no position, whatever the handler returns.
 *
 * <p>A handler that ignores interrupts keeps its stream until it returns. An interrupt closes a
 * {@link java.nio.channels.FileChannel} that the handler is using, so open such a channel for each
 * page. Your own interrupt, such as that of {@code shutdownNow()}, ends the worker. It does so also
 * if the handler throws an exception whose direct cause is the {@link InterruptedException}.
 *
 * <p>Warnings go to {@link System.Logger}, unless the handler overrides {@code onWarning}, {@code
 * onConflict}, {@code onAllSkipped}, {@code onOutage} or {@code onNewCause}.
 */
public final class Worker {
  private static final long DRAIN_CHECK_MILLIS = 20;

  private final Retries retries;
  private final String reader;
  private final Claims claims;
  private final Options options;
  private final Claim.Handler handler;
  private final WorkerThread thread = new WorkerThread();

  /** Those of the latest run; null with a concurrency of 1. */
  private volatile @Nullable JobThreads jobs;

  /**
   * How a worker deals with slow work, failures and outages.
   *
   * <p>Without {@code goesOn}, the worker throws in the cases that this option names. Without
   * {@code waitsForCluster}, it throws when its retries end, because the cluster is away or answers
   * a claim with 500.
   *
   * @param timeLimit after which a handler is told to stop, and its page has failed; null for none
   * @param growingPauses whether a failed page waits 1 s to 5 min, rather than one lease
   * @param goesOn whether the worker goes on with other streams if the handler throws, a stream
   *     cannot be read, or one position cannot be stored
   * @param waitsForCluster whether the worker waits without limit, also before its first response
   * @param concurrency how many pages the worker handles at once, each of another stream. Above 1,
   *     the handler runs on threads of the worker, and must be thread-safe
   * @param maxAttempts after so many failed attempts the master parks a job, once its append has
   *     failed alone; 0 for no limit.
   * @param pause returns the pause after a failed attempt, whose number begins at 1. It replaces
   *     {@code growingPauses}; null for none
   */
  public record Options(
      Claim.Options claims,
      @Nullable Duration timeLimit,
      boolean growingPauses,
      boolean goesOn,
      boolean waitsForCluster,
      int concurrency,
      int maxAttempts,
      @Nullable LongFunction<Duration> pause) {
    /** Each page that is handled takes a platform thread. */
    public static final int MAX_CONCURRENCY = 1000;

    /** The master accepts no higher {@link #maxAttempts}. */
    public static final int MAX_ATTEMPTS = 1_000_000;

    /** Has growing pauses and no time limit, goes on, waits, and handles one page at a time. */
    public static final Options DEFAULT =
        new Options(Claim.Options.DEFAULT, null, true, true, true);

    public Options {
      if (timeLimit != null && !timeLimit.isPositive()) {
        throw new IllegalArgumentException("the time limit must be above 0, not " + timeLimit);
      }
      if (concurrency < 1 || concurrency > MAX_CONCURRENCY) {
        throw new IllegalArgumentException(
            "the concurrency must be from 1 to " + MAX_CONCURRENCY + ", not " + concurrency);
      }
      if (maxAttempts < 0 || maxAttempts > MAX_ATTEMPTS) {
        throw new IllegalArgumentException(
            "the attempts must be from 1 to "
                + MAX_ATTEMPTS
                + ", or 0 for no limit, not "
                + maxAttempts);
      }
    }

    /** Creates options with a concurrency of 1, and without a limit of attempts. */
    public Options(
        Claim.Options claims,
        @Nullable Duration timeLimit,
        boolean growingPauses,
        boolean goesOn,
        boolean waitsForCluster) {
      this(claims, timeLimit, growingPauses, goesOn, waitsForCluster, 1, 0, null);
    }

    public Options withConcurrency(int other) {
      return new Options(
          claims, timeLimit, growingPauses, goesOn, waitsForCluster, other, maxAttempts, pause);
    }

    public Options withClaims(Claim.Options other) {
      return new Options(
          other,
          timeLimit,
          growingPauses,
          goesOn,
          waitsForCluster,
          concurrency,
          maxAttempts,
          pause);
    }

    public Options withTimeLimit(@Nullable Duration other) {
      return new Options(
          claims, other, growingPauses, goesOn, waitsForCluster, concurrency, maxAttempts, pause);
    }

    public Options withGrowingPauses(boolean other) {
      return new Options(
          claims, timeLimit, other, goesOn, waitsForCluster, concurrency, maxAttempts, pause);
    }

    public Options withGoesOn(boolean other) {
      return new Options(
          claims,
          timeLimit,
          growingPauses,
          other,
          waitsForCluster,
          concurrency,
          maxAttempts,
          pause);
    }

    public Options withWaitsForCluster(boolean other) {
      return new Options(
          claims, timeLimit, growingPauses, goesOn, other, concurrency, maxAttempts, pause);
    }

    public Options withMaxAttempts(int other) {
      return new Options(
          claims, timeLimit, growingPauses, goesOn, waitsForCluster, concurrency, other, pause);
    }

    public Options withPause(@Nullable LongFunction<Duration> other) {
      return new Options(
          claims,
          timeLimit,
          growingPauses,
          goesOn,
          waitsForCluster,
          concurrency,
          maxAttempts,
          other);
    }
  }

  Worker(Retries retries, String reader, String prefix, Options options, Claim.Handler handler) {
    this.retries = options.waitsForCluster() ? retries.waitingFromTheStart(handler) : retries;
    this.reader = reader;
    this.options = options;
    this.handler = handler;
    this.claims = new Claims(this.retries, reader, prefix, options.claims(), options.maxAttempts());
  }

  /**
   * Works on the calling thread, until {@link #drain} or the handler ends the work. With a
   * concurrency above 1, this thread only claims. Whatever ends the work, it then waits for the
   * handlers that still run, and passes an interrupt on to them.
   *
   * @throws ClientException if the master refuses the claims, and after an interrupt or {@link
   *     ReplogClient#close}
   */
  public void run() throws ClientException {
    thread.enter();
    // one thread for each renewal, which can block, and one for the time limits
    var timers =
        new ScheduledThreadPoolExecutor(
            options.concurrency() + 1,
            Thread.ofPlatform().daemon().name("replog-lease-", 0).factory());
    timers.setRemoveOnCancelPolicy(true);
    try {
      if (options.concurrency() == 1) {
        workInTurn(timers);
      } else {
        workAtOnce(timers);
      }
    } finally {
      timers.shutdownNow();
      thread.leave();
    }
  }

  /**
   * Claims no more, and waits until {@link #run} has returned. A handler that ends within the grace
   * period counts as usual. After that, the worker tells it to stop, and releases its page.
   *
   * <p>An interrupt ends the wait, and leaves the handler running. A call from the handler itself
   * does not wait, and gives up its own page if the grace is zero; other handlers may finish.
   */
  public void drain(Duration grace) {
    long startNanos = System.nanoTime();
    try {
      while (advanceDrain(grace, startNanos)) {
        Thread.sleep(DRAIN_CHECK_MILLIS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void workInTurn(ScheduledExecutorService timers) throws ClientException {
    var job = new Job(retries, reader, options, handler, timers, thread, _ -> {});
    for (boolean goesOn = true; goesOn && thread.beginClaim(); ) {
      List<JsonPage> claimed = claim(1);
      goesOn = claimed.isEmpty() || job.run(claimed.getFirst()) != Result.DONE_AND_STOP;
    }
  }

  private void workAtOnce(ScheduledExecutorService timers) throws ClientException {
    var started = new JobThreads(options.concurrency(), thread);
    jobs = started;
    try {
      while (thread.beginClaim()) {
        int places = started.awaitPlaces();
        if (places == 0) {
          break;
        }
        for (JsonPage page : claim(places)) {
          started.start(own -> jobOn(own, started, timers).run(page));
        }
      }
    } catch (InterruptedException e) {
      if (!thread.isCutShort()) {
        Thread.currentThread().interrupt();
        started.fail(new LostAnswerException("the worker was interrupted", e));
      }
    } catch (ClientException | RuntimeException | Error e) {
      started.fail(e);
    }
    started.finish();
  }

  private Job jobOn(WorkerThread own, JobThreads all, ScheduledExecutorService timers) {
    Job.Listener listener =
        endsWork -> {
          if (endsWork) {
            all.endClaims();
          }
          all.freePlace(own);
        };
    return new Job(retries, reader, options, handler, timers, own, listener);
  }

  private List<JsonPage> claim(int pages) throws ClientException {
    try {
      return claims.next(pages);
    } catch (ClientException e) {
      if (thread.isCutShort()) {
        return List.of();
      }
      throw e;
    }
  }

  /** Returns whether the caller has to go on waiting. */
  private boolean advanceDrain(Duration grace, long startNanos) {
    thread.beginDrain();
    JobThreads all = jobs;
    if (all != null) {
      all.endClaims();
      List<WorkerThread> running = all.running();
      for (WorkerThread one : running) {
        if (one.isCurrent()) {
          return one.advanceDrain(grace, startNanos);
        }
      }
      running.forEach(one -> one.advanceDrain(grace, startNanos));
    }
    return thread.advanceDrain(grace, startNanos);
  }
}
