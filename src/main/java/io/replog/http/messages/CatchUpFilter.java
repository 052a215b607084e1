package io.replog.http.messages;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.micronaut.context.annotation.Requires;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.MediaType;
import io.micronaut.http.annotation.RequestFilter;
import io.micronaut.http.annotation.ServerFilter;
import io.micronaut.web.router.RouteAttributes;
import io.replog.core.NodeRole;
import io.replog.http.access.RequestAuthenticator;
import io.replog.http.forward.StandbyFilter;
import io.replog.http.problem.Problem.Kind;
import io.replog.http.response.AsyncResponse;
import io.replog.http.response.ClientConnection;
import io.replog.http.settings.HttpSettings;
import io.replog.node.api.Node;
import io.replog.node.read.Doubt;
import io.replog.node.read.ReadIndex;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Makes a standby behind a Service show every committed entry, as the active master would. A read
 * waits until the standby has what the master had committed when the read arrived. If the standby
 * cannot confirm that in time, it forwards the read. Without a master it answers from its own log.
 */
@ServerFilter({"/messages", "/messages/*", "/hash/*"})
@Requires(beans = Node.class)
final class CatchUpFilter {
  /** Stands for the response of this node's controller. */
  private static final HttpResponse<?> LOCAL = HttpResponse.ok();

  private final Node node;
  private final ReadIndex readIndex;
  private final StandbyFilter standby;
  private final boolean isBehindService;

  CatchUpFilter(Node node, ReadIndex readIndex, StandbyFilter standby, HttpSettings settings) {
    this.node = node;
    this.readIndex = readIndex;
    this.standby = standby;
    this.isBehindService = settings.proxy().isBehindService();
  }

  /** Completes with nothing if the controller may answer now. */
  @RequestFilter
  CompletableFuture<Optional<HttpResponse<?>>> catchUp(HttpRequest<?> request) {
    if (!isBehindService
        || node.role() != NodeRole.STANDBY
        || node.cluster().active() == null
        || !needsCommitted(request)) {
      return completedFuture(Optional.empty());
    }
    AsyncResponse pending = new AsyncResponse(ClientConnection.of(request));
    pending.closeWhenDone(
        readIndex.confirm(view -> pending.answerAsync(() -> answer(request, view.doubt()))));
    return pending
        .response()
        .thenApply(answer -> LOCAL.equals(answer) ? Optional.empty() : Optional.of(answer));
  }

  /**
   * A live stream gets the entries anyway, and a linearizable read is forwarded. Another node asks
   * for this node's own log.
   */
  private static boolean needsCommitted(HttpRequest<?> request) {
    return RouteAttributes.getRouteMatch(request).isPresent()
        && !request.getHeaders().contains(RequestAuthenticator.TOKEN_NAME)
        && !"linearizable".equals(request.getParameters().get("concern"))
        && !MediaType.TEXT_EVENT_STREAM.equals(request.getHeaders().get("Accept"));
  }

  private CompletableFuture<HttpResponse<?>> answer(HttpRequest<?> request, @Nullable Doubt doubt) {
    var forwarded = doubt == null ? null : standby.forward(request);
    return forwarded == null
        ? completedFuture(LOCAL)
        : forwarded.thenApply(answer -> Kind.NOT_ACTIVE.matches(answer) ? LOCAL : answer);
  }
}
