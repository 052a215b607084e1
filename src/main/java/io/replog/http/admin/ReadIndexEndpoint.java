package io.replog.http.admin;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.micronaut.core.convert.ConversionService;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.MediaType;
import io.micronaut.http.MutableHttpResponse;
import io.micronaut.http.netty.NettyHttpHeaders;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.LastHttpContent;
import io.replog.http.access.RequestAuthenticator;
import io.replog.http.connection.Exchange;
import io.replog.http.forward.Forwarder;
import io.replog.http.forward.ReadIndexJson;
import io.replog.http.forward.StandbyFilter;
import io.replog.http.problem.Problem;
import io.replog.http.problem.ProblemException;
import io.replog.http.read.Doubts;
import io.replog.http.request.BodyCollector;
import io.replog.http.request.ContentType;
import io.replog.http.request.QueryParameters;
import io.replog.http.request.RequestBody;
import io.replog.http.response.ClientConnection;
import io.replog.http.response.Permits;
import io.replog.http.route.Route;
import io.replog.node.api.ClusterView;
import io.replog.node.api.Node;
import io.replog.node.read.Doubt;
import io.replog.node.read.MasterCalls.Index;
import io.replog.node.read.MasterCalls.Reply;
import io.replog.node.read.MasterCalls.Request;
import io.replog.node.read.MasterContact;
import io.replog.trust.Caller;
import jakarta.inject.Singleton;
import java.util.List;
import java.util.function.Consumer;

/**
 * Serves {@code POST /read-index}, by which other nodes confirm reads and renew streams. It answers
 * in front of the framework, whose routing costs more than the read that the request confirms. A
 * standby forwards the request to the active master. Thread-safe.
 */
@Singleton
public final class ReadIndexEndpoint {
  /** A request that waits for a quorum can keep a closed connection in memory. */
  private final Permits waiting = new Permits(2000);

  private final Node node;
  private final MasterContact contact;
  private final RequestAuthenticator authenticator;
  private final RequestBody bodies;
  private final StandbyFilter standby;
  private final Forwarder forwarder;

  ReadIndexEndpoint(
      Node node,
      MasterContact contact,
      RequestAuthenticator authenticator,
      RequestBody bodies,
      StandbyFilter standby,
      Forwarder forwarder) {
    this.node = node;
    this.contact = contact;
    this.authenticator = authenticator;
    this.bodies = bodies;
    this.standby = standby;
    this.forwarder = forwarder;
  }

  /**
   * Begins a request whose head has arrived.
   *
   * @throws ProblemException if the head shows that the request is rejected
   */
  public Exchange begin(HttpRequest head, Route route, Caller caller, ClientConnection connection) {
    if (!authenticator.allows(caller, route.permission())) {
      return Exchange.rejected(head, authenticator.denial(caller, route.permission()));
    }
    var _ = QueryParameters.of(head.uri(), List.of());
    ContentType type = RequestBody.jsonType(head.headers().get(HttpHeaderNames.CONTENT_TYPE));
    BodyCollector body = bodies.collector(head, route.maxBodyBytes(), false);
    return new Exchange(head) {
      @Override
      protected void receive(HttpObject part) {
        if (part instanceof HttpContent content) {
          body.add(content.content());
        }
        if (part instanceof LastHttpContent) {
          body.finish(
              bytes -> ReadIndexJson.request(type.toUtf8(bytes)),
              connection::execute,
              this::ask,
              this::fail);
        }
      }

      private void ask(Request request) {
        serve(request, reply -> connection.execute(() -> answer(request, reply)));
      }

      private void answer(Request request, Reply reply) {
        String active =
            reply instanceof Doubt.NoMaster
                ? standby.activeMasterFor(
                    new NettyHttpHeaders(head.headers(), ConversionService.SHARED))
                : null;
        if (active == null) {
          respond(response(reply));
          return;
        }
        var _ =
            completedFuture(ReadIndexJson.forwarded(request))
                .thenCompose(forwarded -> forwarder.forward(active, forwarded, caller, connection))
                .thenAcceptAsync(given -> respond(given.toMutableResponse()), connection::execute)
                .exceptionallyAsync(
                    failure -> {
                      fail(failure);
                      return null;
                    },
                    connection::execute);
      }

      @Override
      protected boolean blocksNext() {
        return true;
      }

      @Override
      protected void release() {
        body.release();
      }
    };
  }

  private void serve(Request request, Consumer<Reply> onReply) {
    if (!waiting.tryAcquire()) {
      onReply.accept(new Doubt.Overloaded());
      return;
    }
    contact.serve(
        request,
        reply -> {
          waiting.release();
          onReply.accept(reply);
        });
  }

  private MutableHttpResponse<?> response(Reply reply) {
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
