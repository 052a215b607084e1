package io.replog.http.claim;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.replog.core.NodeRole;
import io.replog.http.forward.StandbyFilter;
import io.replog.http.problem.Problem;
import io.replog.http.problem.Problem.Kind;
import io.replog.http.read.Doubts;
import io.replog.http.stream.ReadProblems;
import io.replog.node.api.ClusterView;
import io.replog.node.api.Node;
import io.replog.node.claim.Claim;
import io.replog.node.read.Doubt;
import jakarta.inject.Singleton;
import java.util.concurrent.CompletableFuture;

/** Leads claims, actions on leases and views of pools to the active master, or says why not. */
@Singleton
final class ClaimRouting {
  static final Problem ROLE_LOST =
      new Problem(Kind.NOT_ACTIVE, "the master has lost its role; try again");

  private final Node node;
  private final StandbyFilter standby;

  ClaimRouting(Node node, StandbyFilter standby) {
    this.node = node;
    this.standby = standby;
  }

  boolean isMaster() {
    return node.role() == NodeRole.MASTER;
  }

  /** Forwards a request on a standby, and refuses it on a secondary. */
  CompletableFuture<HttpResponse<?>> forward(HttpRequest<?> request) {
    var forwarded = standby.forward(request);
    if (forwarded != null) { // after a 421, StandbyFilter would forward the request again
      return forwarded.thenApply(
          response -> response.code() == 421 ? ROLE_LOST.response() : response);
    }
    ClusterView.Active active = node.cluster().active();
    Problem refusal =
        node.role() == NodeRole.SECONDARY
            ? Problem.notMaster(active == null ? null : active.url())
            : new Problem(Kind.NOT_ACTIVE, "this node reaches no active master now; try again");
    return completedFuture(refusal.response());
  }

  static HttpResponse<?> response(Claim.Refusal refusal) {
    Problem problem =
        switch (refusal) {
          case Claim.Unreadable(Throwable cause) -> ReadProblems.of(cause);
          case Claim.NotMaster() -> ROLE_LOST;
          case Claim.Unconfirmed(Doubt doubt) -> Doubts.problem(doubt);
          case Claim.TooMany(String things, int limit) ->
              new Problem(
                      Kind.OVERLOADED, "too many %s: the master allows %d".formatted(things, limit))
                  .with("limit", limit);
        };
    return problem.response();
  }
}
