package io.replog.http.stream;

import io.micronaut.http.MutableHttpResponse;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.replog.http.connection.Exchange;
import io.replog.http.problem.ProblemException;
import io.replog.http.response.ClientConnection;
import io.replog.trust.Caller;
import org.jspecify.annotations.Nullable;

/**
 * A {@code GET} of a stream in front of the framework, whose routing costs more than a cached read.
 * The framework still gets {@code HEAD}, unusual forms of the target, and every caller to reject.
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
   * Begins the read of a caller who may read streams.
   *
   * @return null if the request is no valid {@code GET}, or if the caller does not reach this
   *     stream
   */
  public static @Nullable Exchange begin(
      HttpRequest head, Caller caller, StreamReads reads, ClientConnection client) {
    if (!head.method().equals(HttpMethod.GET)) {
      return null;
    }
    try {
      StreamQuery query = StreamQuery.of(head);
      return caller.reaches(query.name()) ? new ReadExchange(head, reads, query, client) : null;
    } catch (ProblemException invalid) {
      return null; // the framework reports it, after it has checked the caller
    }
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
