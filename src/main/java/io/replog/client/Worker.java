package io.replog.client;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.replog.client.Claim.Result;
import io.replog.client.WorkerThread.Stop;
import java.io.InputStream;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * One worker of a pool, from {@link ReplogClient#worker}. It claims a page, renews the lease while
 * the handler runs, and then stores the position or reports the failure.
 *
 * <p>The worker tells a handler to stop by interrupting its thread: if the lease is lost, at the
 * time limit, and after the grace period of {@link #drain}. It waits for that handler, and stores
 * no position, whatever the handler returns.
 */
public final class Worker {
  /** Below the timeouts of common proxies. */
  private static final Duration WAIT = Duration.ofSeconds(10);

  private final Retries retries;
  private final String reader;
  private final String path;
  private final Options options;
  private final Claim.Handler handler;
  private final WorkerThread thread = new WorkerThread();

  /**
   * How a worker deals with slow work, failures and outages.
   *
   * @param timeLimit after which a handler is told to stop, and its page has failed; null for none
   * @param growingPauses whether a failed page waits 1 s to 5 min, rather than one lease
   * @param goesOn whether the worker goes on with other streams if the handler throws, a stream
   *     cannot be read, or one position cannot be stored
   * @param waitsForCluster whether the worker waits without limit, also before its first response
   */
  public record Options(
      Claim.Options claims,
      @Nullable Duration timeLimit,
      boolean growingPauses,
      boolean goesOn,
      boolean waitsForCluster) {
    /** Has growing pauses and no time limit, goes on, and waits. */
    public static final Options DEFAULT =
        new Options(Claim.Options.DEFAULT, null, true, true, true);

    public Options {
      if (timeLimit != null && !timeLimit.isPositive()) {
        throw new IllegalArgumentException("the time limit must be above 0, not " + timeLimit);
      }
    }

    public Options withClaims(Claim.Options other) {
      return new Options(other, timeLimit, growingPauses, goesOn, waitsForCluster);
    }

    public Options withTimeLimit(@Nullable Duration other) {
      return new Options(claims, other, growingPauses, goesOn, waitsForCluster);
    }

    public Options withGrowingPauses(boolean other) {
      return new Options(claims, timeLimit, other, goesOn, waitsForCluster);
    }

    public Options withGoesOn(boolean other) {
      return new Options(claims, timeLimit, growingPauses, other, waitsForCluster);
    }

    public Options withWaitsForCluster(boolean other) {
      return new Options(claims, timeLimit, growingPauses, goesOn, other);
    }
  }

  Worker(Retries retries, String reader, String prefix, Options options, Claim.Handler handler) {
    this.retries = options.waitsForCluster() ? retries.waitingFromTheStart(handler) : retries;
    this.reader = reader;
    this.options = options;
    this.handler = handler;
    this.path =
        "/v1/claims/%s?prefix=%s&lease=%s&limit=%s&wait=%s"
            .formatted(
                NamedStream.encode(reader),
                NamedStream.encode(prefix),
                options.claims().lease().toMillis(),
                options.claims().limit(),
                WAIT.toMillis());
  }

  /**
   * Works on the calling thread, until {@link #drain} or the handler ends the work.
   *
   * @throws ClientException if the master refuses the claims, and after an interrupt or {@link
   *     ReplogClient#close}
   */
  public void run() throws ClientException {
    thread.enter();
    // one thread for the renewal, which can block, and one for the time limit
    var timers =
        new ScheduledThreadPoolExecutor(
            2, Thread.ofPlatform().daemon().name("replog-lease-", 0).factory());
    timers.setRemoveOnCancelPolicy(true);
    try {
      for (boolean goesOn = true; goesOn && thread.beginClaim(); ) {
        Optional<JsonPage> claimed = claim();
        goesOn = claimed.isEmpty() || work(claimed.get(), timers) != Result.DONE_AND_STOP;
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
   * does not wait, and gives up the page if the grace is zero.
   */
  public void drain(Duration grace) {
    try {
      thread.drain(grace);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private Optional<JsonPage> claim() throws ClientException {
    try {
      // a claim writes nothing, and the lease of a lost one expires
      return retries.send(Retries.Kind.POLL, this::claimAt);
    } catch (ClientException e) {
      if (thread.isCutShort()) {
        return Optional.empty();
      }
      throw e;
    }
  }

  private Optional<JsonPage> claimAt(Transport node) throws ClientException {
    HttpResponse<InputStream> response =
        node.send(
            node.request(path, "application/json").POST(HttpRequest.BodyPublishers.noBody()),
            NamedStream.TIMEOUT);
    if (response.statusCode() != 200 && response.statusCode() != 204) {
      throw node.errorFrom(response);
    }
    String body = JsonPage.body(node, response);
    if (response.statusCode() == 204) {
      return Optional.empty();
    }
    JsonPage claimed = JsonPage.parse(node, response, body);
    if (claimed.lease() == null) {
      throw node.badAnswer(response, "a claimed page names no lease");
    }
    return Optional.of(claimed);
  }

  private Result work(JsonPage claimed, ScheduledExecutorService timers) throws ClientException {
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
            requireNonNullElse(claimed.head().number("attempt"), 1L),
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
    return attempt(claim, lease, timers);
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

  private Result attempt(Claim claim, Lease lease, ScheduledExecutorService timers)
      throws ClientException {
    Result result = Result.FAILED;
    try {
      result = handle(claim, lease, timers);
    } catch (Throwable e) {
      // a handler that was told to stop may do so by throwing
      if (thread.stopReason() == null || e instanceof Error) {
        fail(lease, textOf(e));
        if (e instanceof InterruptedException || e.getCause() instanceof InterruptedException) {
          Thread.currentThread().interrupt(); // the handler has consumed it; it ends the next claim
        }
        if (!options.goesOn() || e instanceof Error) {
          throw e;
        }
        handler.onWarning(claim.stream(), "attempt " + claim.attempt() + " has failed", e);
        return Result.FAILED;
      }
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

  private Result handle(Claim claim, Lease lease, ScheduledExecutorService timers)
      throws ClientException {
    List<Future<?>> tasks = new ArrayList<>();
    try {
      long third = options.claims().lease().toNanos() / 3;
      AtomicBoolean hasWarned = new AtomicBoolean();
      tasks.add(
          timers.scheduleWithFixedDelay(() -> renew(lease, hasWarned), third, third, NANOSECONDS));
      Duration limit = options.timeLimit();
      if (limit != null) {
        String why = "attempt " + claim.attempt() + " has reached the time limit, and is stopped";
        tasks.add(
            timers.schedule(
                () -> stop(lease, Stop.TIME_LIMIT, why), NANOSECONDS.convert(limit), NANOSECONDS));
      }
      return requireNonNull(handler.handle(claim));
    } finally {
      thread.beginReport();
      tasks.forEach(task -> task.cancel(true));
    }
  }

  private void renew(Lease lease, AtomicBoolean hasWarned) {
    try {
      if (thread.stopReason() != Stop.LEASE_LOST && !lease.renew()) {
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

  private void fail(Lease lease, String error) {
    try {
      lease.fail(error, options.growingPauses() ? null : options.claims().lease());
    } catch (ClientException e) {
      handler.onWarning(lease.stream(), "the failure was not reported: " + textOf(e), null);
    }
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
