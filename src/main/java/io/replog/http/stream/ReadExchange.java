package io.replog.http.stream;

import io.micronaut.http.MutableHttpResponse;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.QueryStringDecoder;
import io.replog.http.access.RequestAuthenticator;
import io.replog.http.connection.Exchange;
import io.replog.http.problem.Problem;
import io.replog.http.problem.ProblemException;
import io.replog.http.request.StreamPath;
import io.replog.http.response.ClientConnection;
import io.replog.http.route.Route;
import io.replog.http.route.RouteLookup;
import io.replog.http.route.SupportedRequests;
import io.replog.trust.Caller;
import org.jspecify.annotations.Nullable;

/**
 * A {@code GET} or {@code HEAD} of a stream in front of the framework, whose routing costs more
 * than a cached read.
 */
public final class ReadExchange extends Exchange {
  private final StreamReads reads;
  private final StreamQuery query;
  private final ClientConnection client;

  private ReadExchange(
      HttpRequest head, StreamReads reads, StreamQuery query, ClientConnection client) {
    super(head);
    this.reads = reads;
    this.query = query;
    this.client = client;
  }

  /**
   * Begins a read, or rejects a caller who may not read this stream.
   *
   * @throws ProblemException if the name or the query is not valid
   */
  public static Exchange begin(
      HttpRequest head,
      Route route,
      RequestAuthenticator authenticator,
      StreamReads reads,
      ClientConnection client) {
    var target = new QueryStringDecoder(RouteLookup.withoutAnyHost(head.uri()));
    if (target.rawPath().equals(StreamPath.PREFIX)) {
      throw new ProblemException(Problem.notFound(SupportedRequests.missing(StreamPath.PREFIX)));
    }
    Caller caller = client.caller();
    if (authenticator.allowsOnStreams(caller, route)) {
      String name = StreamPath.name(target.rawPath());
      if (caller.reaches(name)) {
        return new ReadExchange(head, reads, StreamQuery.of(name, target, head), client);
      }
    }
    return Exchange.answered(head, authenticator.denial(caller, route.permission()));
  }

  @Override
  protected void receive(HttpObject part) {
    if (part instanceof HttpRequest) {
      var _ = new StreamRead(reads, query, client).start().whenComplete(this::answer);
    }
  }

  /** A page can fail on a reader thread. */
  private void answer(MutableHttpResponse<?> response, @Nullable Throwable failure) {
    if (!client.channel().eventLoop().inEventLoop()) {
      client.execute(() -> answer(response, failure));
    } else if (failure == null) {
      respond(response);
    } else {
      fail(failure);
    }
  }

  @Override
  protected boolean blocksNext() {
    return true;
  }

  @Override
  protected boolean mayRead() {
    return true;
  }

  @Override
  protected void endWait() {
    client.endWait();
  }
}
