package io.replog.http.admin;

import io.micronaut.http.HttpResponse;
import io.micronaut.http.MediaType;
import io.micronaut.http.ServerHttpRequest;
import io.micronaut.http.annotation.Consumes;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Post;
import io.replog.http.forward.ReadIndexJson;
import io.replog.http.request.QueryParameters;
import io.replog.http.request.RequestBody;
import io.replog.http.response.AsyncResponse;
import io.replog.http.response.ClientConnection;
import io.replog.node.read.MasterCalls.Request;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Handles the requests for a read index that {@link ReadIndexEndpoint} leaves to the framework. */
@Controller(ReadIndexJson.PATH)
final class ReadIndexController {
  private final ReadIndexEndpoint endpoint;
  private final RequestBody bodies;

  ReadIndexController(ReadIndexEndpoint endpoint, RequestBody bodies) {
    this.endpoint = endpoint;
    this.bodies = bodies;
  }

  @Post
  @Consumes(MediaType.ALL)
  CompletableFuture<HttpResponse<?>> readIndex(ServerHttpRequest<?> request) {
    QueryParameters.of(request, List.of());
    ClientConnection connection = ClientConnection.of(request);
    return bodies
        .json(request, ReadIndexJson::request)
        .thenCompose(asked -> serve(asked, connection));
  }

  private CompletableFuture<HttpResponse<?>> serve(Request request, ClientConnection connection) {
    AsyncResponse pending = new AsyncResponse(connection);
    endpoint.serve(request, reply -> pending.answer(() -> endpoint.response(reply)));
    return pending.response();
  }
}
