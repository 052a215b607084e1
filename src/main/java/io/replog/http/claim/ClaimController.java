package io.replog.http.claim;

import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.MediaType;
import io.micronaut.http.annotation.Consumes;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Post;
import io.replog.http.access.RequestAuthenticator;
import io.replog.http.problem.ProblemException;
import io.replog.http.request.StreamPath;
import io.replog.http.response.ClientConnection;
import io.replog.http.response.Permits;
import io.replog.http.stream.StreamReads;
import io.replog.node.api.Node.Cancellable;
import io.replog.node.claim.Claims;
import java.util.concurrent.CompletableFuture;

/** Serves {@code POST /v1/claims/READER} on the active master, and forwards it on a standby. */
@Controller
final class ClaimController {
  /** Claims wait, so they get only a part of the places for forwarded requests. */
  private final Permits forwarded = new Permits(192);

  private final StreamReads reads;
  private final Claims claims;
  private final ClaimRouting routing;

  ClaimController(StreamReads reads, Claims claims, ClaimRouting routing) {
    this.reads = reads;
    this.claims = claims;
    this.routing = routing;
  }

  @Post(StreamPath.CLAIMS + "{reader:.*}")
  @Consumes(MediaType.ALL)
  CompletableFuture<HttpResponse<?>> claim(HttpRequest<?> request) {
    ClaimQuery query = ClaimQuery.of(request);
    ClientConnection client = ClientConnection.of(request);
    RequestAuthenticator.requireReach(client.caller(), query.prefix());
    var response =
        routing.isMaster() ? new ClaimRead(reads, query, client).start(claims) : forward(request);
    // The end of a worker looks like a half-close. Its claim would hold the next page for a lease.
    Cancellable watch = query.maxWait().isZero() ? () -> {} : client.closeAtEndOfInput();
    return response.whenComplete((_, _) -> watch.close());
  }

  private CompletableFuture<HttpResponse<?>> forward(HttpRequest<?> request) {
    if (!forwarded.tryAcquire()) {
      ClientConnection.of(request).letGo();
      throw new ProblemException(
          forwarded.exceeded("forwarded claims (the active master takes more)"));
    }
    return routing.forward(request).whenComplete((_, _) -> forwarded.release());
  }
}
