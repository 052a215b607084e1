package io.replog.http.claim;

import static java.util.Objects.requireNonNull;

import io.micronaut.http.HttpResponse;
import io.micronaut.http.MediaType;
import io.micronaut.http.ServerHttpRequest;
import io.micronaut.http.annotation.Consumes;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Post;
import io.replog.core.stream.Offset;
import io.replog.core.stream.StreamOutcome;
import io.replog.http.access.RequestAuthenticator;
import io.replog.http.append.StreamResponses;
import io.replog.http.problem.Problem;
import io.replog.http.request.QueryParameters;
import io.replog.http.request.RequestBody;
import io.replog.http.request.StreamPath;
import io.replog.http.response.AsyncResponse;
import io.replog.http.response.ClientConnection;
import io.replog.http.stream.StreamReads;
import io.replog.node.claim.Claim;
import io.replog.node.claim.Claims;
import io.replog.node.claim.LeaseAction;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;

/** Serves {@code POST /v1/leases/READER/NAME}: the actions of workers and operators. */
@Controller
final class LeaseController {
  private final StreamReads reads;
  private final Claims claims;
  private final ClaimRouting routing;
  private final RequestBody bodies;

  LeaseController(StreamReads reads, Claims claims, ClaimRouting routing, RequestBody bodies) {
    this.reads = reads;
    this.claims = claims;
    this.routing = routing;
    this.bodies = bodies;
  }

  @Post(StreamPath.LEASES + StreamPath.READER_AND_NAME)
  @Consumes(MediaType.ALL)
  CompletableFuture<HttpResponse<?>> act(ServerHttpRequest<?> request) {
    StreamPath.Position path = StreamPath.lease(request.getUri().getRawPath());
    ClientConnection client = ClientConnection.of(request);
    RequestAuthenticator.requireReach(client.caller(), path.name());
    QueryParameters.of(request, List.of());
    if (!routing.isMaster()) {
      return routing.forward(request);
    }
    ClaimPage page = new ClaimPage(reads, client, 1);
    String token = client.caller().token();
    BiFunction<Offset, Boolean, LeaseAction> skip =
        (from, isForced) -> new LeaseAction.Skip(from, isForced, page, token, reads.readers());
    return page.closeAfter(
        bodies
            .json(request, body -> LeaseBody.parse(body, skip))
            .thenComposeAsync(action -> act(path, action, page, client), client::execute));
  }

  private CompletableFuture<HttpResponse<?>> act(
      StreamPath.Position path, LeaseAction action, ClaimPage page, ClientConnection client) {
    AsyncResponse pending = new AsyncResponse(client);
    claims.act(
        path.reader(),
        path.name(),
        action,
        outcome -> pending.answer(() -> response(path.name(), outcome, page)));
    return pending.response();
  }

  private static HttpResponse<?> response(
      String name, LeaseAction.Outcome outcome, ClaimPage page) {
    return switch (outcome) {
      case LeaseAction.Done() -> HttpResponse.noContent();
      case LeaseAction.Skipped(Offset next) ->
          page.response(page.problem() == null ? Map.of() : Map.of("next", next.toString()));
      case LeaseAction.WaitRefused(String why) ->
          new Problem(Problem.Kind.WAIT_REFUSED, why).response();
      case LeaseAction.Damaged() -> requireNonNull(page.problem()).response();
      case LeaseAction.Rejected(StreamOutcome why) -> StreamResponses.of(name, why, false, true);
      case Claim.Refusal refusal -> ClaimRouting.response(refusal);
    };
  }
}
