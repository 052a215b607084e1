package io.replog.http.stream;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.MediaType;
import io.micronaut.http.annotation.Consumes;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Post;
import io.replog.core.NodeRole;
import io.replog.http.access.RequestAuthenticator;
import io.replog.http.forward.StandbyFilter;
import io.replog.http.problem.Problem;
import io.replog.http.problem.Problem.Kind;
import io.replog.http.problem.ProblemException;
import io.replog.http.request.StreamPath;
import io.replog.http.response.ClientConnection;
import io.replog.http.response.Permits;
import io.replog.node.api.ClusterView;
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
  private final StandbyFilter standby;

  ClaimController(StreamReads reads, Claims claims, StandbyFilter standby) {
    this.reads = reads;
    this.claims = claims;
    this.standby = standby;
  }

  @Post(StreamPath.CLAIMS + "{reader:.*}")
  @Consumes(MediaType.ALL)
  CompletableFuture<HttpResponse<?>> claim(HttpRequest<?> request) {
    ClaimQuery query = ClaimQuery.of(request);
    ClientConnection client = ClientConnection.of(request);
    RequestAuthenticator.requireReach(client.caller(), query.prefix());
    var response =
        reads.node().role() == NodeRole.MASTER
            ? new ClaimRead(reads, query, client).start(claims)
            : forward(request);
    // The end of a worker looks like a half-close. Its claim would hold the next page for a lease.
    Cancellable watch = query.maxWait().isZero() ? () -> {} : client.closeAtEndOfInput();
    return response.whenComplete((_, _) -> watch.close());
  }

  private CompletableFuture<HttpResponse<?>> forward(HttpRequest<?> request) {
    if (!forwarded.tryAcquire()) {
      throw new ProblemException(
          forwarded.exceeded("forwarded claims (the active master takes more)"));
    }
    var response = standby.forward(request);
    if (response == null) {
      forwarded.release();
      ClusterView.Active active = reads.node().cluster().active();
      Problem refusal =
          reads.node().role() == NodeRole.SECONDARY
              ? Problem.notMaster(active == null ? null : active.url())
              : new Problem(Kind.NOT_ACTIVE, "this node reaches no active master now; claim again");
      return completedFuture(refusal.response());
    }
    return response.whenComplete((_, _) -> forwarded.release()).thenApply(ClaimController::relay);
  }

  /** {@link StandbyFilter} would forward a claim again after a 421, beyond the limit. */
  private static HttpResponse<?> relay(HttpResponse<?> response) {
    return switch (response.code()) {
      case 404 ->
          new Problem(
                  Kind.NOT_ACTIVE, "the active master runs a release without claims; upgrade it")
              .response();
      case 421 -> ClaimRead.ROLE_LOST.response();
      default -> response;
    };
  }
}
