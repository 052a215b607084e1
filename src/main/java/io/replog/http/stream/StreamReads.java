package io.replog.http.stream;

import io.micronaut.http.HttpResponse;
import io.micronaut.http.MutableHttpResponse;
import io.replog.history.ReadExecutor;
import io.replog.http.follow.TailStreams;
import io.replog.http.response.ClientConnection;
import io.replog.http.response.MemoryBudget;
import io.replog.http.response.OpenResponses;
import io.replog.http.response.ReaderThreads;
import io.replog.http.settings.HttpSettings;
import io.replog.node.api.Node;
import io.replog.node.api.Node.Cancellable;
import io.replog.node.read.IsolationWatch;
import io.replog.node.read.ReadIndex;
import io.replog.replication.http.StreamBody;
import jakarta.inject.Named;
import jakarta.inject.Singleton;
import java.util.concurrent.CompletableFuture;

/** Has what the reads of streams on a node share. */
@Singleton
public record StreamReads(
    Node node,
    HttpSettings settings,
    ReadIndex index,
    IsolationWatch isolation,
    StreamPages pages,
    StreamWaiters waiters,
    TailStreams tails,
    MemoryBudget memory,
    OpenResponses openResponses,
    @Named(ReaderThreads.READERS) ReadExecutor readers) {

  public PageLoader loader(ClientConnection client) {
    return loader(client, false);
  }

  PageLoader loader(ClientConnection client, boolean isItemized) {
    return new PageLoader(pages, memory.newShare(), client, isItemized);
  }

  public PageBody body(PageLoader loader, ClientConnection client) {
    return new PageBody(loader, memory.newShare(), client, readers);
  }

  /**
   * Closes a read with its response, unless a streamed body takes it over. Also responds to a
   * client that has left, because the framework releases a request only then.
   */
  static CompletableFuture<MutableHttpResponse<?>> finish(
      CompletableFuture<MutableHttpResponse<?>> response,
      ReadSession session,
      PageLoader loader,
      ClientConnection client) {
    Runnable abandon = () -> response.complete(HttpResponse.status(499, "Client Closed Request"));
    Cancellable listener = client.onClose(() -> client.execute(abandon));
    return response.whenComplete(
        (given, _) -> {
          listener.close();
          if (given == null || !(given.body() instanceof StreamBody)) {
            session.close();
            loader.close();
          }
        });
  }
}
