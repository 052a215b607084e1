package io.replog.http.claim;

import io.micronaut.http.HttpResponse;
import io.replog.http.read.ListResponses;
import io.replog.http.response.AsyncResponse;
import io.replog.http.response.ClientConnection;
import io.replog.http.stream.StreamReads;
import io.replog.node.claim.Claim;
import io.replog.node.claim.Claims;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** One claim, on its client's event loop. */
final class ClaimRead {
  private final StreamReads reads;
  private final ClaimQuery query;
  private final ClientConnection client;
  private final ClaimPage page;
  private final AsyncResponse pending;

  ClaimRead(StreamReads reads, ClaimQuery query, ClientConnection client) {
    this.reads = reads;
    this.query = query;
    this.client = client;
    this.page = new ClaimPage(reads, client, query.limit());
    this.pending = new AsyncResponse(client);
  }

  CompletableFuture<HttpResponse<?>> start(Claims claims) {
    Claims.Ticket ticket =
        claims.claim(
            new Claim(
                query.reader(),
                query.prefix(),
                query.lease(),
                Math.max(1, query.pages()),
                query.maxAttempts(),
                page),
            outcome -> client.execute(() -> finish(outcome)));
    pending.closeWhenDone(ticket);
    pending.closeWhenDone(client.after(query.maxWait(), ticket::endWait));
    pending.closeWhenDone(reads.isolation().watch(Duration.ZERO, () -> letGo(ticket)));
    pending.closeWhenDone(
        reads.openResponses().add(() -> pending.answer(ClaimRouting.ROLE_LOST::response)));
    return page.closeAfter(pending.response());
  }

  private void letGo(Claims.Ticket ticket) {
    client.letGo();
    ticket.endWait();
  }

  private void finish(Claim.Outcome outcome) {
    if (outcome instanceof Claim.Leased leased && pending.isAnswered()) {
      leased.giveBack().run();
    }
    pending.answer(() -> response(outcome));
  }

  private HttpResponse<?> response(Claim.Outcome outcome) {
    return switch (outcome) {
      case Claim.Leased(List<Claim.Grant> grants, _) when query.pages() > 0 ->
          page.response(grants, ClaimRead::members);
      case Claim.Leased(List<Claim.Grant> grants, _) -> page.response(members(grants.getFirst()));
      case Claim.NoWork() -> ListResponses.uncached(HttpResponse.noContent());
      case Claim.Refusal refusal -> ClaimRouting.response(refusal);
    };
  }

  private static Map<String, ?> members(Claim.Grant grant) {
    return Map.of(
        "attempt", grant.attempt(), "lease", grant.lease(), "leaseMs", grant.length().toMillis());
  }
}
