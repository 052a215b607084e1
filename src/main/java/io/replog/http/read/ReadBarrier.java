package io.replog.http.read;

import io.micronaut.http.HttpResponse;
import io.replog.core.ReadConcern;
import io.replog.http.problem.Problem;
import io.replog.http.problem.Problem.Kind;
import io.replog.http.response.AsyncResponse;
import io.replog.http.response.ClientConnection;
import io.replog.http.response.OpenResponses;
import io.replog.http.response.Permits;
import io.replog.node.api.MasterApi;
import io.replog.node.api.MasterApi.ReadPermit;
import io.replog.node.api.Node;
import io.replog.node.read.Bounds;
import io.replog.node.read.IsolationWatch;
import io.replog.node.read.ReadQuery;
import jakarta.inject.Singleton;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Holds a read of {@code MessagesController} until it may be answered. A linearizable read first
 * confirms with a quorum that this node is the active master. A read with {@code wait} waits until
 * the log has the requested entry or the time is over. Waiting reads use callbacks; they neither
 * block a thread nor poll.
 */
@Singleton
public final class ReadBarrier {
  /** Most reads that wait for a quorum. Each read can keep a closed connection in memory. */
  private static final int MAX_UNCONFIRMED = 2000;

  private final Permits unconfirmed = new Permits(MAX_UNCONFIRMED);
  private final Node node;
  private final OpenResponses openResponses;
  private final IsolationWatch isolation;

  ReadBarrier(Node node, OpenResponses openResponses, IsolationWatch isolation) {
    this.isolation = isolation;
    this.node = node;
    this.openResponses = openResponses;
  }

  /**
   * Waits until a read may be answered.
   *
   * @param answer makes the response; not called if the read is rejected with a problem
   */
  public CompletableFuture<HttpResponse<?>> read(
      ReadQuery query,
      ClientConnection connection,
      Function<Bounds, CompletableFuture<? extends HttpResponse<?>>> answer) {
    return read(query, () -> false, connection, answer);
  }

  /**
   * @param endsWait ends the wait early if it is true after a change of the log; must not block
   */
  CompletableFuture<HttpResponse<?>> read(
      ReadQuery query,
      BooleanSupplier endsWait,
      ClientConnection connection,
      Function<Bounds, CompletableFuture<? extends HttpResponse<?>>> answer) {
    AsyncResponse pending = new AsyncResponse(connection);
    if (query.concern() != ReadConcern.LINEARIZABLE) {
      await(query, endsWait, 0, connection, pending, answer);
      return pending.response();
    }
    readIndex(
        connection,
        permit -> {
          switch (permit) {
            case ReadPermit.Granted(long readIndex) ->
                connection.execute(
                    () -> await(query, endsWait, readIndex, connection, pending, answer));
            case MasterApi.NotMaster(var active) ->
                pending.answer(() -> Problem.notMaster(active).response());
            case ReadPermit.NoQuorum(int needed, int available) ->
                pending.answer(() -> Problem.noQuorum(needed, available).response());
            case ReadPermit.Overloaded() ->
                pending.answer(
                    () ->
                        new Problem(Kind.OVERLOADED, "too many linearizable reads wait, try again")
                            .response());
          }
        });
    return pending.response();
  }

  /** Returns whether the node shuts down, so that no read waits any more. */
  boolean isStopping() {
    return openResponses.isStopping();
  }

  /**
   * Like {@link Node#readIndex}, within a limit. The node keeps the callback, and so the
   * connection, even after the client has disconnected.
   */
  public void readIndex(ClientConnection connection, Consumer<ReadPermit> onResult) {
    if (!unconfirmed.tryAcquire()) {
      onResult.accept(new ReadPermit.Overloaded());
      return;
    }
    node.readIndex(
        permit -> {
          unconfirmed.release();
          onResult.accept(permit);
        });
  }

  /**
   * Waits for the requested entry, at most {@link ReadQuery#maxWait}.
   *
   * @param readIndex the committed sequence that a quorum confirmed; 0 for other read concerns
   */
  private void await(
      ReadQuery query,
      BooleanSupplier endsWait,
      long readIndex,
      ClientConnection connection,
      AsyncResponse pending,
      Function<Bounds, CompletableFuture<? extends HttpResponse<?>>> answer) {
    BooleanSupplier mayAnswer =
        () -> endsWait.getAsBoolean() || hasRequestedEntry(query, readIndex);
    if (!query.maxWait().isZero() && !mayAnswer.getAsBoolean()) {
      Runnable finish = () -> finish(query, readIndex, pending, answer);
      AtomicBoolean isDue = new AtomicBoolean(); // the log advances again before the answer
      pending.closeWhenDone(
          node.onAdvance(
              () -> {
                if (mayAnswer.getAsBoolean() && !isDue.getAndSet(true)) {
                  connection.execute(finish);
                }
              }));
      pending.closeWhenDone(connection.after(query.maxWait(), finish));
      pending.closeWhenDone(isolation.watch(Duration.ZERO, connection::letGo));
      pending.closeWhenDone(openResponses.add(() -> connection.execute(finish)));
      if (!mayAnswer.getAsBoolean()) {
        return;
      }
    }
    finish(query, readIndex, pending, answer);
  }

  private void finish(
      ReadQuery query,
      long readIndex,
      AsyncResponse pending,
      Function<Bounds, CompletableFuture<? extends HttpResponse<?>>> answer) {
    if (pending.isAnswered()) {
      return;
    }
    Bounds bounds = bounds(query.concern(), readIndex);
    Long atLeast = query.atLeast();
    if (atLeast != null && bounds.last() < atLeast) {
      pending.answer(() -> behind(atLeast, bounds.last()).response());
    } else {
      pending.answerAsync(() -> answer.apply(bounds));
    }
  }

  private boolean hasRequestedEntry(ReadQuery query, long readIndex) {
    return query.hasRequestedEntry(
        () -> node.log().lastTimestamp(), () -> bounds(query.concern(), readIndex).last());
  }

  private Bounds bounds(ReadConcern concern, long readIndex) {
    return Bounds.of(concern, readIndex, node.manualEntries(), node.watermarks());
  }

  private static Problem behind(long atLeast, long last) {
    return new Problem(
            Kind.BEHIND,
            "this node can show entries up to %d, not up to %d".formatted(last, atLeast))
        .with("atLeast", atLeast)
        .with("last", last);
  }
}
