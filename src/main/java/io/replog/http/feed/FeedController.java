package io.replog.http.feed;

import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Get;
import io.replog.http.access.RequestAuthenticator;
import io.replog.http.problem.ProblemException;
import io.replog.http.read.ReadableLog;
import io.replog.http.response.ClientConnection;
import io.replog.http.response.ReaderThreads;
import io.replog.http.stream.StreamReads;
import io.replog.node.api.Node.Cancellable;
import io.replog.node.read.FeedWaiters;
import io.replog.trust.Caller;
import jakarta.inject.Named;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** Serves {@code GET /v1/feed}. A request counts as one event stream, like a poll. */
@Controller
final class FeedController {
  private final StreamReads reads;
  private final ReadableLog log;
  private final Executor rebuilds;
  private final FeedWaiters waiters;
  private final FeedMetrics metrics;

  FeedController(
      StreamReads reads,
      ReadableLog log,
      @Named(ReaderThreads.REBUILDS) Executor rebuilds,
      FeedWaiters waiters,
      FeedMetrics metrics) {
    this.reads = reads;
    this.log = log;
    this.rebuilds = rebuilds;
    this.waiters = waiters;
    this.metrics = metrics;
  }

  @Get("/v1/feed")
  CompletableFuture<HttpResponse<?>> feed(HttpRequest<?> request) {
    FeedQuery query = FeedQuery.of(request);
    ClientConnection client = ClientConnection.of(request);
    query.prefixes().list().forEach(prefix -> requireAccess(client.caller(), prefix));
    Cancellable place = reads.tails().admit(client);
    Cancellable counted = metrics.opened();
    return new FeedRead(reads, log, rebuilds, waiters, metrics, query, client)
        .start()
        .whenComplete(
            (_, _) -> {
              counted.close();
              place.close();
            });
  }

  /** The feed shows names and data, so a signed token must allow both. */
  private static void requireAccess(Caller caller, String prefix) {
    RequestAuthenticator.requireReach(caller, prefix);
    if (caller.scope().listable(prefix) == null) {
      throw new ProblemException(RequestAuthenticator.mayNotList(caller));
    }
  }
}
