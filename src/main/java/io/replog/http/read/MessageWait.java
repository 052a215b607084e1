package io.replog.http.read;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.micronaut.http.HttpResponse;
import io.replog.core.ReadConcern;
import io.replog.history.CursorSearch;
import io.replog.history.EntryReader;
import io.replog.http.response.ClientConnection;
import io.replog.node.api.Node;
import io.replog.node.read.Bounds;
import io.replog.node.read.ReadQuery;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Moves the reader of one list of messages to its first message, before the response begins. While
 * the log has only entries of streams, it waits, and then reads just the new ones. Runs on the
 * client's event loop.
 */
public final class MessageWait {
  /** Stands for a wait that has ended without a problem. */
  private static final HttpResponse<?> LOOK_AGAIN = HttpResponse.ok();

  private final Node node;
  private final ReadBarrier barrier;
  private final ReadableLog log;
  private final ReadQuery query;
  private final EntryReader entries;
  private final boolean needsCursor;
  private final ClientConnection client;
  private final Function<Bounds, CompletableFuture<? extends HttpResponse<?>>> answer;
  private final long deadlineNanos;
  private final CompletableFuture<HttpResponse<?>> response = new CompletableFuture<>();

  /**
   * True after a wait that no change of the log has ended, as for a client that has half-closed.
   */
  private boolean isOver;

  /**
   * @param needsCursor whether an empty list has a cursor, whose search may read the whole log
   * @param answer writes the list from the reader, once it has a message or the time is over
   */
  public MessageWait(
      Node node,
      ReadBarrier barrier,
      ReadableLog log,
      ReadQuery query,
      EntryReader entries,
      boolean needsCursor,
      ClientConnection client,
      Function<Bounds, CompletableFuture<? extends HttpResponse<?>>> answer) {
    this.node = node;
    this.barrier = barrier;
    this.log = log;
    this.query = query;
    this.entries = entries;
    this.needsCursor = needsCursor;
    this.client = client;
    this.answer = answer;
    this.deadlineNanos =
        System.nanoTime() + (query.atLeast() == null ? query.maxWait().toNanos() : 0);
  }

  /** Returns the response. Call it once. */
  public CompletableFuture<HttpResponse<?>> start(Bounds bounds) {
    look(bounds);
    return response;
  }

  /** Each round has futures of its own, because a chain would grow with the appends to streams. */
  private void look(Bounds bounds) {
    long generation = node.log().generation();
    boolean needsSearch =
        bounds.manualEntries().isEmpty() && !entries.isBeforeMessage(bounds.last());
    CompletableFuture<?> searched =
        needsSearch ? log.run(entries.toNextMessage(bounds.last()), client) : completedFuture(true);
    var _ =
        searched
            .thenCompose(_ -> answerOrWait(bounds, generation))
            .whenComplete(
                (result, failure) -> {
                  if (failure != null) {
                    response.completeExceptionally(failure);
                  } else if (!LOOK_AGAIN.equals(result)) {
                    response.complete(result);
                  }
                });
  }

  private CompletableFuture<? extends HttpResponse<?>> answerOrWait(
      Bounds bounds, long generation) {
    boolean isManual = !bounds.manualEntries().isEmpty();
    if (isManual
        ? bounds.last() >= query.from()
        : entries.hasFoundMessage() || entries.isBeforeMessage(bounds.last())) {
      return answer.apply(bounds);
    }
    Duration left = Duration.ofNanos(deadlineNanos - System.nanoTime());
    if (isOver || !left.isPositive() || barrier.isStopping()) {
      if (!needsCursor || isManual) {
        return answer.apply(bounds);
      }
      return log.run(
              new CursorSearch(node.wholeLog(), entries, bounds.last(), bounds.committed()), client)
          .thenCompose(_ -> answer.apply(bounds));
    }
    long wanted = entries.sequence();
    return barrier.read(
        query.at(wanted, left),
        // a message may have taken the place of a skipped entry
        () -> query.concern() == ReadConcern.LOCAL && node.log().generation() != generation,
        client,
        next -> {
          isOver = next.last() < wanted && node.log().generation() == generation;
          look(next);
          return completedFuture(LOOK_AGAIN);
        });
  }
}
