package io.replog.http.admin;

import io.micronaut.http.HttpResponse;
import io.micronaut.http.MediaType;
import io.micronaut.http.MutableHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.LastHttpContent;
import io.replog.core.NodeRole;
import io.replog.http.connection.Exchange;
import io.replog.http.forward.ReadIndexJson;
import io.replog.http.problem.Problem;
import io.replog.http.read.Doubts;
import io.replog.http.request.BodyCollector;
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
import jakarta.inject.Singleton;
import java.util.function.Consumer;

/**
 * Serves {@code POST /read-index}, by which other nodes confirm reads and renew streams. The active
 * master answers the form that nodes send in front of the framework, whose routing costs more than
 * the read that the request confirms. Thread-safe.
 */
@Singleton
public final class ReadIndexEndpoint {
  /** A request that waits for a quorum can keep a closed connection in memory. */
  private final Permits waiting = new Permits(2000);

  private final Node node;
  private final MasterContact contact;
  private final RequestBody bodies;

  ReadIndexEndpoint(Node node, MasterContact contact, RequestBody bodies) {
    this.node = node;
    this.contact = contact;
    this.bodies = bodies;
  }

  /** Returns whether a request needs no framework. A standby's filter forwards it. */
  public boolean serves(HttpRequest head, Route route) {
    return head.uri().equals(route.path())
        && MediaType.APPLICATION_JSON.equals(head.headers().get(HttpHeaderNames.CONTENT_TYPE))
        && node.role() == NodeRole.MASTER;
  }

  /** Begins the request of a caller who has a node's permission. */
  public Exchange begin(HttpRequest head, Route route, ClientConnection connection) {
    BodyCollector body = bodies.collector(head, route.maxBodyBytes(), false);
    return new Exchange(head) {
      @Override
      protected void receive(HttpObject part) {
        if (part instanceof HttpContent content) {
          body.add(content.content());
        }
        if (part instanceof LastHttpContent) {
          body.finish(ReadIndexJson::request, connection::execute, this::ask, this::fail);
        }
      }

      private void ask(Request request) {
        serve(request, reply -> connection.execute(() -> respond(response(reply))));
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

  void serve(Request request, Consumer<Reply> onReply) {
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

  MutableHttpResponse<?> response(Reply reply) {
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
