package io.replog.http.stream;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.micronaut.http.HttpResponse;
import io.replog.core.stream.Offset;
import io.replog.core.stream.StreamRow;
import io.replog.http.problem.Problem;
import io.replog.http.problem.Problem.Kind;
import io.replog.http.read.Doubts;
import io.replog.http.read.ListResponses;
import io.replog.http.response.AsyncResponse;
import io.replog.http.response.ClientConnection;
import io.replog.node.claim.Claim;
import io.replog.node.claim.Claims;
import io.replog.node.read.Doubt;
import io.replog.replication.http.StreamBody;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** One claim, on its client's event loop. It loads the page that {@link Claims} asks for. */
final class ClaimRead {
  static final Problem ROLE_LOST =
      new Problem(Kind.NOT_ACTIVE, "the master has lost its role; claim again");

  private final StreamReads reads;
  private final ClaimQuery query;
  private final ClientConnection client;
  private final PageLoader loader;
  private final AsyncResponse pending;
  private volatile @Nullable ReadResult page;

  ClaimRead(StreamReads reads, ClaimQuery query, ClientConnection client) {
    this.reads = reads;
    this.query = query;
    this.client = client;
    this.loader = reads.loader(client);
    this.pending = new AsyncResponse(client);
  }

  CompletableFuture<HttpResponse<?>> start(Claims claims) {
    Claims.Ticket ticket =
        claims.claim(
            new Claim(query.reader(), query.prefix(), query.lease(), this::load),
            outcome -> client.execute(() -> finish(outcome)));
    pending.closeWhenDone(ticket);
    pending.closeWhenDone(client.after(query.maxWait(), ticket::endWait));
    pending.closeWhenDone(reads.openResponses().add(() -> pending.answer(ROLE_LOST::response)));
    return pending
        .response()
        .whenComplete(
            (response, _) -> {
              if (response == null || !(response.body() instanceof StreamBody)) {
                loader.close();
              }
            });
  }

  private CompletableFuture<?> load(StreamRow row, Offset from) {
    loader.release(); // the position may have moved while an earlier page was loaded
    return completedFuture(new Start.At(from))
        .thenComposeAsync(start -> loader.read(row, start, query.limit()), client::execute)
        .thenAccept(result -> page = result);
  }

  private void finish(Claim.Outcome outcome) {
    if (outcome instanceof Claim.Leased leased && pending.isAnswered()) {
      leased.giveBack().run();
    }
    pending.answer(() -> response(outcome));
  }

  private HttpResponse<?> response(Claim.Outcome outcome) {
    return switch (outcome) {
      case Claim.Leased(int attempt, _) ->
          JsonPages.one(
              Objects.requireNonNull(page), Map.of("attempt", attempt), reads.body(loader, client));
      case Claim.NoWork() -> ListResponses.uncached(HttpResponse.noContent());
      case Claim.Unreadable(Throwable cause) -> ReadProblems.of(cause).response();
      case Claim.NotMaster() -> ROLE_LOST.response();
      case Claim.Unconfirmed(Doubt doubt) -> Doubts.problem(doubt).response();
      case Claim.TooMany(String things, int limit) ->
          new Problem(Kind.OVERLOADED, "too many %s: the master allows %d".formatted(things, limit))
              .with("limit", limit)
              .response();
    };
  }
}
