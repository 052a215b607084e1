package io.replog.http.feed;

import static java.util.Objects.requireNonNull;

import io.micronaut.http.HttpResponse;
import io.replog.history.EntryLookup;
import io.replog.http.problem.Problem;
import io.replog.http.problem.Problem.Kind;
import io.replog.http.read.Doubts;
import io.replog.http.read.ReadableLog;
import io.replog.http.response.AsyncResponse;
import io.replog.http.response.ClientConnection;
import io.replog.http.stream.ReadProblems;
import io.replog.http.stream.StreamReads;
import io.replog.node.api.Node.Cancellable;
import io.replog.node.read.Doubt;
import io.replog.node.read.FeedCursor;
import io.replog.node.read.FeedPage;
import io.replog.node.read.FeedWaiters;
import io.replog.node.read.View;
import io.replog.replication.http.StreamBody;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * One request of the feed: it confirms the table, has a {@link FeedPage} read, and waits if that
 * page is empty and up to date. Its steps follow each other, on the event loop unless a method says
 * otherwise.
 */
final class FeedRead {
  /** A page ends after this time, so that the next reader gets the thread. */
  private static final Duration SCAN_TIME = Duration.ofMillis(100);

  private static final Duration ARCHIVE_SCAN_TIME = Duration.ofSeconds(1);

  private static final Problem OTHER_LOG =
      new Problem(
          Kind.GONE,
          "the cursor comes from another cluster, or from entries that a restore or a recovery has"
              + " dropped; empty the consumer's tables, and begin without a cursor");

  private final StreamReads reads;
  private final ReadableLog log;
  private final Executor rebuilds;
  private final FeedMetrics metrics;
  private final FeedQuery query;
  private final ClientConnection client;
  private final AsyncResponse pending;
  private final FeedWaiters.Waiter waiter;
  private final FeedBody body;
  private FeedPage.Start start;
  private boolean mayWait;
  private long confirmsUntilNanos;
  private volatile Cancellable confirmation = () -> {};

  /** The view of the last page while the request waits, and otherwise null. */
  private @Nullable View waitsAfter;

  FeedRead(
      StreamReads reads,
      ReadableLog log,
      Executor rebuilds,
      FeedWaiters waiters,
      FeedMetrics metrics,
      FeedQuery query,
      ClientConnection client) {
    this.reads = reads;
    this.log = log;
    this.rebuilds = rebuilds;
    this.metrics = metrics;
    this.query = query;
    this.client = client;
    this.start = query.start();
    this.pending = new AsyncResponse(client);
    this.body = new FeedBody(query.limit(), reads.memory().newShare());
    Executor turns = reads.tails().fanOut(client);
    this.waiter = waiters.newWaiter(query.prefixes(), () -> turns.execute(this::resume));
  }

  CompletableFuture<HttpResponse<?>> start() {
    Duration wait = client.caller().untilExpiry(query.maxWait());
    mayWait = wait.isPositive();
    confirmsUntilNanos = System.nanoTime() + reads.settings().proxy().hold().toNanos();
    pending.closeWhenDone(waiter);
    pending.closeWhenDone(() -> confirmation.close());
    if (mayWait) {
      pending.closeWhenDone(client.after(wait, this::endWait));
      pending.closeWhenDone(reads.openResponses().add(() -> client.execute(this::endWait)));
      pending.closeWhenDone(reads.isolation().watch(Duration.ZERO, this::letGo));
    }
    confirm();
    return pending
        .response()
        .whenComplete(
            (response, _) -> {
              if (response == null || !(response.body() instanceof StreamBody)) {
                body.closed();
              }
            });
  }

  private void confirm() {
    confirmation = reads.index().confirm(this::onView);
  }

  /** On the node's thread. */
  private void onView(View view) {
    Doubt doubt = view.doubt();
    if (doubt == null) {
      FeedPage.Table table = waiter.tableOf(view);
      client.execute(() -> page(view, table));
    } else {
      client.execute(() -> confirmAgainOrFail(doubt));
    }
  }

  private void confirmAgainOrFail(Doubt doubt) {
    if (System.nanoTime() - confirmsUntilNanos >= 0) {
      pending.answer(Doubts.problem(doubt)::response);
    } else {
      pending.schedule(Doubts.RETRY_PAUSE, this::confirm);
    }
  }

  private void page(View view, FeedPage.Table table) {
    FeedPage.Start from = start;
    long first =
        switch (from) {
          case FeedCursor at -> 1 + (table.hasWaitedAt(at) ? table.quietUpTo() : at.position());
          case FeedPage.Now _ -> table.applied() + 1;
          case FeedPage.Oldest _, FeedPage.Since _ -> 1;
        };
    try {
      var _ =
          log.scan(
                  first,
                  table.applied(),
                  rebuilds,
                  entries -> read(from, table, entries),
                  () -> !pending.isAnswered())
              .whenCompleteAsync(
                  (result, failure) -> {
                    if (result == null) {
                      pending.answer(ReadProblems.of(requireNonNull(failure))::response);
                    } else {
                      decide(result, view);
                    }
                  },
                  client::execute);
    } catch (RuntimeException stopping) {
      pending.answer(ReadProblems.of(stopping)::response);
    }
  }

  /** On a reader thread, and again on a slower one if the entries need that. */
  private FeedPage.Result read(FeedPage.Start from, FeedPage.Table table, EntryLookup entries) {
    long endNanos =
        System.nanoTime() + (entries.usesArchive() ? ARCHIVE_SCAN_TIME : SCAN_TIME).toNanos();
    body.begin();
    return FeedPage.read(
        query.prefixes(), from, table, entries, body, () -> System.nanoTime() - endNanos >= 0);
  }

  private void decide(FeedPage.Result result, View view) {
    if (result instanceof FeedPage.Complete(FeedCursor cursor, boolean isUpToDate)
        && isUpToDate
        && body.changes() == 0
        && mayWait) {
      start = cursor;
      waitsAfter = view;
      if (waiter.isWoken()) {
        resume();
      }
    } else {
      pending.answer(() -> response(result));
    }
  }

  /** On the node's thread. */
  private void letGo() {
    client.letGo();
    client.execute(this::endWait);
  }

  private void endWait() {
    mayWait = false;
    resume();
  }

  private void resume() {
    View confirmed = waitsAfter;
    waitsAfter = null;
    if (confirmed != null) {
      reads.index().revisit(confirmed, this::onView);
    }
  }

  private HttpResponse<?> response(FeedPage.Result result) {
    return switch (result) {
      case FeedPage.Complete(FeedCursor cursor, boolean isUpToDate) -> {
        metrics.sent(body.changes());
        yield body.response(text(cursor), isUpToDate, client);
      }
      case FeedPage.DeletionsGone(FeedCursor resume) ->
          new Problem(
                  Kind.GONE,
                  "the log no longer has all deletions after this position; delete each stream of"
                      + " the consumer that GET /v1/streams now lacks or lists with another id, and"
                      + " then continue after resumeCursor. In a library, give feed the option"
                      + " known, which returns no streams if you keep none")
              .with("resumeCursor", text(resume))
              .response();
      case FeedPage.EntriesLost(FeedCursor behind) ->
          new Problem(
                  Kind.GONE,
                  ("the cluster has lost entries up to %d, and an operator has accepted that; to"
                          + " go on without their appends, continue after skipCursor")
                      .formatted(behind.position()))
              .with("skipCursor", text(behind))
              .response();
      case FeedPage.OtherLog() -> OTHER_LOG.response();
      case FeedPage.Unsure(String why) -> new Problem(Kind.BEHIND, why).response();
    };
  }

  private String text(FeedCursor cursor) {
    return cursor.text(query.prefixes());
  }
}
