package io.replog.http.forward;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.netty.handler.codec.http.HttpMethod;
import io.replog.http.problem.Problem.Kind;
import io.replog.node.read.Doubt;
import io.replog.node.read.MasterCalls;
import io.replog.node.read.MasterCalls.Reply;
import io.replog.node.read.MasterCalls.Request;
import jakarta.inject.Singleton;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls {@code POST /read-index} of the active master, or {@link ReleasedMasterCalls} if that
 * master lacks the route. Thread-safe.
 */
@Singleton
final class HttpMasterCalls implements MasterCalls {
  private static final Logger LOG = LoggerFactory.getLogger(HttpMasterCalls.class);

  /** An upgraded master keeps its URL, so a node tries the route again after this time. */
  private static final Duration RECHECK = Duration.ofSeconds(10);

  private final Forwarder forwarder;
  private final ReleasedMasterCalls released;
  private volatile long recheckAtNanos = System.nanoTime();

  HttpMasterCalls(Forwarder forwarder) {
    this.forwarder = forwarder;
    this.released = new ReleasedMasterCalls(forwarder);
  }

  @Override
  public void readIndex(String masterUrl, Request request, Consumer<Reply> onReply) {
    var _ =
        completedFuture(masterUrl) // a URL that is not valid fails the call, not the node
            .thenCompose(master -> call(master, request))
            .exceptionally(
                failure -> {
                  LOG.warn(
                      "cannot ask for a read index active={} reason={}",
                      masterUrl,
                      failure.toString());
                  return new Doubt.CallFailed(500);
                })
            .thenAccept(onReply);
  }

  private CompletableFuture<Reply> call(String master, Request request) {
    if (System.nanoTime() - recheckAtNanos < 0) {
      return released.readIndex(master, request);
    }
    return forwarder
        .ask(master, HttpMethod.POST, ReadIndexJson.PATH, ReadIndexJson.write(request))
        .thenCompose(
            response -> {
              if (response.code() / 100 != 4 || Kind.NOT_MASTER.matches(response)) {
                return completedFuture(ReadIndexJson.reply(response));
              }
              recheckAtNanos = System.nanoTime() + RECHECK.toNanos();
              return released.readIndex(master, request);
            });
  }
}
