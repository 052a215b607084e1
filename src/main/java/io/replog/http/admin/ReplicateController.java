package io.replog.http.admin;

import io.micronaut.http.HttpResponse;
import io.micronaut.http.MediaType;
import io.micronaut.http.ServerHttpRequest;
import io.micronaut.http.annotation.Consumes;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Post;
import io.micronaut.http.annotation.Produces;
import io.replog.http.problem.Problem;
import io.replog.http.problem.Problem.Kind;
import io.replog.http.request.QueryParameters;
import io.replog.http.request.RequestBody;
import io.replog.http.response.AsyncResponse;
import io.replog.http.response.ClientConnection;
import io.replog.node.api.ExperimentApi.ManualAppendResult;
import io.replog.node.api.Node;
import io.replog.replication.http.ReplicationEndpoint;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Handles {@code POST /replicate} on a secondary. Masters open replication streams with this
 * request, and other secondaries open streams for signed statements. Users send single entries as
 * JSON, to see how a secondary outside a cluster reorders them.
 */
@Controller("/replicate")
final class ReplicateController {
  private final Node node;
  private final RequestBody bodies;
  private final ReplicationEndpoint streams;

  ReplicateController(Node node, RequestBody bodies, ReplicationEndpoint streams) {
    this.node = node;
    this.bodies = bodies;
    this.streams = streams;
  }

  @Post
  @Consumes(MediaType.ALL)
  @Produces(MediaType.ALL)
  CompletableFuture<? extends HttpResponse<?>> replicate(ServerHttpRequest<?> request) {
    boolean manual =
        request
            .getContentType()
            .map(MediaType::getName)
            .orElse("")
            .equals(MediaType.APPLICATION_JSON);
    if (!manual) {
      return CompletableFuture.completedFuture(streams.open(request, node::acceptLink));
    }
    QueryParameters.of(request, List.of());
    ClientConnection connection = ClientConnection.of(request);
    return bodies
        .json(request, ManualEntryBody::read)
        .thenCompose(body -> append(body, connection));
  }

  private CompletableFuture<HttpResponse<?>> append(
      ManualEntryBody body, ClientConnection connection) {

    AsyncResponse pending = new AsyncResponse(connection);
    node.appendManually(
        body.sequence(), body.payload(), result -> pending.answer(() -> response(result)));
    return pending.response();
  }

  private static HttpResponse<?> response(ManualAppendResult result) {
    return switch (result) {
      case ManualAppendResult.Taken(long lastSequence) -> appended(lastSequence);
      case ManualAppendResult.Contradicts(long sequence) ->
          new Problem(Kind.CONFLICT, "this node has another message at sequence " + sequence)
              .with("sequence", sequence)
              .response();
      case ManualAppendResult.NotAllowed() -> rejected();
    };
  }

  private static HttpResponse<?> appended(long lastSequence) {
    return HttpResponse.ok(Map.of("lastSequence", lastSequence))
        .contentType(MediaType.APPLICATION_JSON_TYPE);
  }

  private static HttpResponse<?> rejected() {
    return new Problem(
            Kind.CONFLICT,
            "only a secondary outside a cluster accepts manual entries; append to the master")
        .response();
  }
}
