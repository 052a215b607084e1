package io.replog.http.admin;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.micronaut.http.HttpHeaders;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.MediaType;
import io.micronaut.http.ServerHttpRequest;
import io.micronaut.http.annotation.Consumes;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Delete;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.PathVariable;
import io.micronaut.http.annotation.Post;
import io.micronaut.http.annotation.Produces;
import io.micronaut.serde.annotation.Serdeable;
import io.replog.core.NodeRole;
import io.replog.core.NodeStatus;
import io.replog.http.access.AccessSettings;
import io.replog.http.problem.Problem;
import io.replog.http.problem.Problem.Kind;
import io.replog.http.problem.ProblemException;
import io.replog.http.request.QueryParameters;
import io.replog.http.request.RequestBody;
import io.replog.http.response.AsyncResponse;
import io.replog.http.response.ClientConnection;
import io.replog.http.response.Permits;
import io.replog.node.api.ClusterView;
import io.replog.node.api.MasterApi;
import io.replog.node.api.MasterApi.RegistrationResult;
import io.replog.node.api.Node;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Lists, registers and removes the secondaries of the cluster. A secondary registers itself here
 * ({@code SelfRegistration}).
 */
@Controller("/secondaries")
@Produces(MediaType.APPLICATION_JSON)
final class SecondariesController {
  private static final int WINDOW_SECONDS = 30;

  /**
   * The registrations of tokens in the last {@link #WINDOW_SECONDS}. Each can start a name lookup
   * that outlasts the secondary's removal, and the lookups of real secondaries need free places.
   */
  private final Permits recentRegistrations = new Permits(30);

  private final Node node;
  private final RequestBody bodies;
  private final @Nullable AccessSettings access;

  SecondariesController(Node node, RequestBody bodies, @Nullable AccessSettings access) {
    this.access = access;
    this.node = node;
    this.bodies = bodies;
  }

  @Serdeable.Serializable
  @JsonInclude(JsonInclude.Include.ALWAYS)
  record Secondaries(List<Secondary> secondaries) {}

  @Serdeable.Serializable
  record Secondary(String id, String url, boolean voting, NodeStatus status) {}

  @Get
  HttpResponse<?> list(HttpRequest<?> request) {
    QueryParameters.of(request, List.of());
    ClusterView view = node.cluster();
    if (view.role() == NodeRole.SECONDARY) {
      ClusterView.Active active = view.active();
      return Problem.notMaster(active == null ? null : active.url()).response();
    }
    return HttpResponse.ok(
        new Secondaries(
            view.nodes().stream()
                .map(n -> new Secondary(n.node(), n.url(), n.voting(), n.status()))
                .toList()));
  }

  @Post
  @Consumes(MediaType.ALL)
  CompletableFuture<HttpResponse<?>> register(ServerHttpRequest<?> request) {
    QueryParameters.of(request, List.of());
    ClientConnection connection = ClientConnection.of(request);
    return bodies
        .json(request, SecondaryBody::read)
        .thenCompose(body -> register(body, connection));
  }

  private CompletableFuture<HttpResponse<?>> register(
      SecondaryBody body, ClientConnection connection) {
    if (access != null && access.tlsRequired() && !body.url().startsWith("https:")) {
      throw ProblemException.invalid(
          "\"url\" must begin with https: the nodes of this cluster require TLS");
    }
    if (connection.caller().token() != null) {
      if (!recentRegistrations.tryAcquire()) {
        throw new ProblemException(
            recentRegistrations.exceeded("registrations in " + WINDOW_SECONDS + " s"));
      }
      CompletableFuture.delayedExecutor(WINDOW_SECONDS, TimeUnit.SECONDS)
          .execute(() -> recentRegistrations.release());
    }
    AsyncResponse pending = new AsyncResponse(connection);
    node.register(
        body.id(), body.url(), result -> pending.answer(() -> response(result, body.id(), body)));
    return pending.response();
  }

  @Delete("/{id}")
  CompletableFuture<HttpResponse<?>> deregister(HttpRequest<?> request, @PathVariable String id) {
    QueryParameters.of(request, List.of());
    AsyncResponse pending = new AsyncResponse(ClientConnection.of(request));
    node.deregister(id, result -> pending.answer(() -> response(result, id, new byte[0])));
    return pending.response();
  }

  private static HttpResponse<?> response(RegistrationResult result, String id, Object body) {
    return switch (result) {
      case RegistrationResult.Added _ ->
          HttpResponse.created(body).header(HttpHeaders.LOCATION, "/secondaries/" + id);
      case RegistrationResult.Known _ -> HttpResponse.ok(body);
      case RegistrationResult.Leaving _ -> HttpResponse.accepted();
      case RegistrationResult.NotFound _ ->
          Problem.notFound("there is no secondary \"" + id + "\"").response();
      case RegistrationResult.Conflict(String why) -> new Problem(Kind.CONFLICT, why).response();
      case MasterApi.NotMaster(var active) -> Problem.notMaster(active).response();
    };
  }
}
