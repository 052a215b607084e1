package io.replog.http.stream;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.replog.core.stream.Links;
import io.replog.core.stream.Offset;
import io.replog.core.stream.Page;
import io.replog.core.stream.StreamRow;
import io.replog.http.connection.ResponseWatch;
import io.replog.http.problem.Problem;
import io.replog.http.problem.Problem.Kind;
import io.replog.http.problem.ProblemException;
import io.replog.http.read.Doubts;
import io.replog.http.response.ClientConnection;
import io.replog.http.stream.ReadResult.Data;
import io.replog.http.stream.ReadResult.Refused;
import io.replog.http.stream.StreamWaiters.Waiter;
import io.replog.node.api.Node.Cancellable;
import io.replog.node.read.View;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The one way to read streams: <b>confirm</b> their rows, load a <b>page</b> of each, and
 * <b>wait</b> if none has news. A plain read and a long poll ask once for one stream, a poll once
 * for many, and an event stream again and again. On the client's event loop only.
 *
 * <p>Clients take "not found", "gone", "up to date" and "closed" as final. So without confirmation
 * a session only returns data. If it has none, it confirms again while it may wait, and then fails.
 */
final class ReadSession implements Cancellable {
  /** Each attempt takes time on the node's thread, and an outage hits all readers at once. */
  private static final int MAX_PAUSES = 5;

  /** What the caller asks for. */
  enum Goal {
    /** The ends of the streams. Unlike the other goals, it renews no TTL. */
    METADATA,
    /** A result for each stream, even an empty page. */
    PAGES,
    /** Like {@link #PAGES}, but only once a result {@link ReadResult#isNews}, or the wait ends. */
    NEWS
  }

  private enum State {
    NEW,
    CONFIRMING,
    PAGING,
    /** All streams are at their confirmed ends. */
    WAITING,
    /** The session has neither a confirmation nor data. */
    PAUSED,
    /** The caller has its results, and may ask again. */
    ANSWERED,
    CLOSED
  }

  private final StreamReads reads;
  private final ClientConnection client;
  private final PageLoader loader;
  private final int maxAppends;
  private final List<Position> positions = new ArrayList<>();
  private final AtomicBoolean isWakeDue = new AtomicBoolean();
  private final WaitLimit limit;

  private State state = State.NEW;
  private Goal goal = Goal.PAGES;
  private CompletableFuture<List<ReadResult>> answer = new CompletableFuture<>();

  /** The pending confirmation or pause. */
  private Cancellable step = () -> {};

  /** Continues on the event loop. Live readers take turns there. */
  private Executor loop;

  /** Why the rows are not confirmed; null if they are. */
  private @Nullable Problem doubt;

  private int pauses;

  /**
   * @param loader holds the memory of the results, so the caller releases and closes it
   * @param patience how long the session may wait for a master and for news
   * @param isLive whether the wait also ends when the node lets go of its clients
   */
  ReadSession(
      StreamReads reads,
      ClientConnection client,
      PageLoader loader,
      Map<String, Start> starts,
      int maxAppends,
      Duration patience,
      boolean isLive) {
    this.maxAppends = maxAppends;
    this.reads = reads;
    this.client = client;
    this.loader = loader;
    this.loop = client::execute;
    this.limit =
        new WaitLimit(reads, client, patience, this::onEndOfWait, isLive ? this::onLetGo : null);
    starts.forEach((name, start) -> positions.add(new Position(name, start)));
  }

  /**
   * Returns the next results, in the order of the streams. It omits streams once the pages have 1
   * MiB, and those that are unavailable while others have news.
   *
   * @return completes on the event loop, or fails with a 503 problem; never after {@link #close}
   */
  CompletableFuture<List<ReadResult>> next(Goal wanted) {
    CompletableFuture<List<ReadResult>> results = answer;
    goal = wanted;
    positions.forEach(position -> position.from = position.start);
    switch (state) {
      case NEW -> confirm();
      case ANSWERED -> page();
      case CONFIRMING, PAGING, WAITING, PAUSED, CLOSED ->
          throw new IllegalStateException("a read session is asked while it is " + state);
    }
    return results;
  }

  /** Like {@link #next} for news, after results that were up to date. It pages in its next turn. */
  CompletableFuture<List<ReadResult>> awaitNews() {
    if (state != State.ANSWERED || !limit.mayWait()) {
      return next(Goal.NEWS);
    }
    goal = Goal.NEWS;
    await();
    return answer;
  }

  /** Keeps the streams alive and their rows current, also while the caller sends results. */
  void follow(Duration patience) {
    limit.restart(patience);
    watch();
  }

  @Override
  public void close() {
    state = State.CLOSED;
    step.close();
    limit.close();
    positions.forEach(Position::unwatch);
  }

  private void confirm() {
    state = State.CONFIRMING;
    positions.forEach(Position::unwatch);
    List<String> names = new ArrayList<>(positions.size());
    positions.forEach(position -> names.add(position.name));
    Consumer<View> onNodeThread =
        view -> {
          var why = view.doubt();
          positions.forEach(position -> position.row = view.row(position.name));
          client.execute(() -> confirmed(why == null ? null : Doubts.problem(why)));
        };
    step =
        goal == Goal.METADATA
            ? reads.index().confirm(onNodeThread)
            : reads.index().read(names, onNodeThread);
  }

  private void confirmed(@Nullable Problem newDoubt) {
    if (state == State.CONFIRMING) {
      step = () -> {};
      doubt = newDoubt;
      page();
    }
  }

  private void page() {
    state = State.PAGING;
    page(positions.iterator(), new ArrayList<>());
  }

  /** A page that is in memory continues the loop at once. */
  private void page(Iterator<Position> rest, List<ReadResult> results) {
    while (rest.hasNext()) {
      Position position = rest.next();
      if (loader.heldBytes() >= Links.PAGE_BYTES && !position.start.equals(Start.NOW)) {
        continue;
      }
      CompletableFuture<Page> page = position.load();
      if (!page.isDone()) {
        Runnable resume =
            () -> {
              if (state == State.PAGING) {
                results.add(position.take(page));
                page(rest, results);
              }
            };
        var _ = page.whenComplete((_, _) -> loop.execute(resume));
        return;
      }
      results.add(position.take(page));
    }
    decide(results);
  }

  private void decide(List<ReadResult> found) {
    List<ReadResult> results = new ArrayList<>(found.size());
    Problem unavailable = null;
    boolean hasNews = false;
    for (ReadResult result : found) {
      if (result instanceof Refused(_, _, Problem problem) && ReadProblems.isTemporary(problem)) {
        unavailable = problem;
      } else {
        results.add(result);
        hasNews |= result.isNews();
      }
    }
    if (hasNews) {
      ResponseWatch.hides(client, unavailable);
      answered().complete(results);
    } else if (unavailable != null) {
      retryOrFail(unavailable);
    } else if (positions.stream().anyMatch(Position::isOver)) {
      confirm();
    } else if (goal == Goal.NEWS && limit.mayWait()) {
      await();
    } else {
      answered().complete(results);
    }
  }

  private void retryOrFail(Problem problem) {
    if (problem.equals(doubt) && limit.mayWait()) {
      state = State.PAUSED;
      pauses = Math.min(pauses + 1, MAX_PAUSES);
      step = client.schedule(Doubts.RETRY_PAUSE.multipliedBy(pauses), this::confirm);
    } else {
      answered().completeExceptionally(new ProblemException(problem));
    }
  }

  private void await() {
    state = State.WAITING;
    watch();
    if (positions.stream().anyMatch(Position::hasChanged)) { // while the session was paging
      wake();
    }
  }

  private void watch() {
    loop = reads.tails().fanOut(client);
    positions.forEach(Position::watch);
  }

  /** From any thread. */
  private void wake() {
    if (!isWakeDue.getAndSet(true)) {
      loop.execute(
          () -> {
            isWakeDue.set(false);
            if (state == State.WAITING) {
              page();
            }
          });
    }
  }

  private void onEndOfWait() {
    if (state == State.WAITING || state == State.PAUSED) {
      step.close();
      page();
    }
  }

  /** A further attempt to confirm would only hang like the last one. */
  private void onLetGo() {
    if (state == State.CONFIRMING && doubt != null) {
      step.close();
      answered().completeExceptionally(new ProblemException(doubt));
    } else {
      onEndOfWait();
    }
  }

  /** The session forgets the answer, so that it does not keep the pages in memory. */
  private CompletableFuture<List<ReadResult>> answered() {
    state = State.ANSWERED;
    CompletableFuture<List<ReadResult>> due = answer;
    answer = new CompletableFuture<>();
    return due;
  }

  /** How far the session has read one stream. */
  private final class Position {
    private final String name;

    /** Where the next page begins. */
    private Start start;

    /** The start when the caller asked, before an empty page resolved it. */
    private Start from;

    /** Null if there is no such stream. The node's thread sets it during a confirmation. */
    private @Nullable StreamRow row;

    /** Has newer rows, once the session follows the stream. */
    private @Nullable Waiter waiter;

    Position(String name, Start start) {
      this.name = name;
      this.start = start;
      this.from = start;
    }

    CompletableFuture<Page> load() {
      try {
        StreamRow known = newestRow();
        if (doubt != null && !reads.waiters().canRenew(known)) {
          return failedFuture(new ProblemException(Doubts.notRenewed()));
        }
        if (doubt != null && Start.needsEnd(start)) {
          return failedFuture(new ProblemException(doubt));
        }
        return waiter != null
                && maxAppends == Links.PAGE_APPENDS
                && start instanceof Start.At(Offset at)
                && at.n() < known.end().n()
                && at.n() >= known.floor().n()
            ? loader.loadShared(known, at)
            : loader.load(known, start, maxAppends);
      } catch (RuntimeException failure) {
        return failedFuture(failure);
      }
    }

    /** Moves past a loaded page. Without confirmation, the doubt replaces every "no more data". */
    ReadResult take(CompletableFuture<Page> loaded) {
      if (loaded.isCompletedExceptionally()) {
        Problem problem = ReadProblems.of(loaded.exceptionNow());
        boolean isDenial = problem.kind() == Kind.NOT_FOUND || problem.kind() == Kind.GONE;
        return new Refused(name, from, isDenial && doubt != null ? doubt : problem);
      }
      Page page = loaded.resultNow();
      if (page.isEmpty() && doubt != null) {
        return new Refused(name, from, doubt);
      }
      start = new Start.At(page.next());
      // a shared page can come from a newer row
      return new Data(
          page.isEmpty() ? requireNonNull(row) : newestRow(), from, page, doubt == null);
    }

    void watch() {
      if (waiter == null) {
        waiter = reads.waiters().add(requireNonNull(row), ReadSession.this::wake);
      }
    }

    void unwatch() {
      if (waiter != null) {
        waiter.close();
        waiter = null;
      }
    }

    /** Returns whether the stream has changed since the last page. */
    boolean hasChanged() {
      return waiter != null && (waiter.isOver() || !waiter.row().equals(row));
    }

    /** Returns whether the session has read the last row of a stream that has left the table. */
    boolean isOver() {
      return waiter != null && waiter.isOver() && waiter.row().equals(row);
    }

    private StreamRow newestRow() {
      row = waiter == null ? row : waiter.row();
      return Doubts.existing(row, name);
    }
  }
}
