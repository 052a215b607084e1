package io.replog.http.admin;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.micronaut.http.HttpResponse;
import io.micronaut.http.MediaType;
import io.micronaut.http.ServerHttpRequest;
import io.micronaut.http.annotation.Consumes;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Post;
import io.replog.http.forward.ReadIndexJson;
import io.replog.http.problem.Problem;
import io.replog.http.read.Doubts;
import io.replog.http.request.QueryParameters;
import io.replog.http.request.RequestBody;
import io.replog.http.response.AsyncResponse;
import io.replog.http.response.ClientConnection;
import io.replog.http.response.Permits;
import io.replog.node.api.ClusterView;
import io.replog.node.api.Node;
import io.replog.node.read.Doubt;
import io.replog.node.read.MasterCalls.Index;
import io.replog.node.read.MasterCalls.Reply;
import io.replog.node.read.MasterCalls.Request;
import io.replog.node.read.MasterContact;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Handles {@code POST /read-index}, by which other nodes confirm reads and renew streams. */
@Controller(ReadIndexJson.PATH)
final class ReadIndexController {
  /** A request that waits for a quorum can keep a closed connection in memory. */
  private final Permits waiting = new Permits(2000);

  private final Node node;
  private final MasterContact contact;
  private final RequestBody bodies;

  ReadIndexController(Node node, MasterContact contact, RequestBody bodies) {
    this.node = node;
    this.contact = contact;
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
    if (!waiting.tryAcquire()) {
      return completedFuture(response(new Doubt.Overloaded()));
    }
    AsyncResponse pending = new AsyncResponse(connection);
    contact.serve(
        request,
        reply -> {
          waiting.release();
          pending.answer(() -> response(reply));
        });
    return pending.response();
  }

  private HttpResponse<?> response(Reply reply) {
    return switch (reply) {
      case Index index ->
          HttpResponse.ok(ReadIndexJson.write(index)).contentType(MediaType.APPLICATION_JSON_TYPE);
      case Doubt.NoMaster() -> {
        ClusterView.Active active = node.cluster().active();
        yield Problem.notMaster(active == null ? null : active.url()).response();
      }
      case Doubt doubt -> Doubts.problem(doubt).response();
    };
  }
}
