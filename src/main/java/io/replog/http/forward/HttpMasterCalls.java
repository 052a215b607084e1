package io.replog.http.forward;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.netty.handler.codec.http.HttpMethod;
import io.replog.node.read.Doubt;
import io.replog.node.read.MasterCalls;
import io.replog.node.read.MasterCalls.Reply;
import io.replog.node.read.MasterCalls.Request;
import jakarta.inject.Singleton;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Calls {@code POST /read-index} of the active master. Thread-safe. */
@Singleton
final class HttpMasterCalls implements MasterCalls {
  private static final Logger LOG = LoggerFactory.getLogger(HttpMasterCalls.class);

  private final Forwarder forwarder;

  HttpMasterCalls(Forwarder forwarder) {
    this.forwarder = forwarder;
  }

  @Override
  public void readIndex(String masterUrl, Request request, Consumer<Reply> onReply) {
    var _ =
        completedFuture(masterUrl) // a URL that is not valid fails the call, not the node
            .thenCompose(
                master ->
                    forwarder.ask(
                        master, HttpMethod.POST, ReadIndexJson.PATH, ReadIndexJson.write(request)))
            .thenApply(ReadIndexJson::reply)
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
}
