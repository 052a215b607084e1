package io.replog.http.append;

import io.micronaut.http.HttpHeaders;
import io.micronaut.http.MutableHttpResponse;
import io.replog.core.Refusal;
import io.replog.http.forward.ForwardedRequest;
import io.replog.http.problem.ProblemException;
import io.replog.node.api.Node;
import io.replog.node.api.Node.Cancellable;
import io.replog.node.read.Renewals;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What {@link AppendExchange} leaves to the route: the meaning of one request, and its response. A
 * write lives as long as its request waits, so it keeps neither the headers nor the body.
 *
 * @param <O> the outcome that the node reports
 */
interface Write<O> {
  /** Passes a request to this node, like {@link Node#append}. */
  interface Submit<O> {
    Cancellable to(Node node, Consumer<O> onResult, Executor via, Runnable onTaken);
  }

  /**
   * A valid request.
   *
   * @param count number of messages
   * @param size bytes of the messages
   * @param forwarded the request for the active master, if this node is a standby
   */
  record Parsed<O>(int count, long size, Submit<O> submit, Supplier<ForwardedRequest> forwarded) {}

  /**
   * Parses the complete and unpacked body, on any thread.
   *
   * @param token name of the client's token, null if clients need no token
   * @return null if there is nothing to write
   * @throws ProblemException if the request is not valid
   */
  @Nullable Parsed<O> parse(HttpHeaders headers, byte[] body, @Nullable String token);

  /** Returns the refusal in an outcome, after which another master may take the write; or null. */
  @Nullable Refusal refusal(O outcome);

  /** Counts this node's outcome, and returns the response to it. */
  CompletableFuture<MutableHttpResponse<?>> finish(O outcome, Measurement measurement);

  /** Completes a response for the client, also one that the active master has made. */
  default void adapt(MutableHttpResponse<?> response) {}

  /** Called if the write fails through no fault of its client, also before it reaches a master. */
  default void onFailed(Renewals renewals) {}

  /** Called with the status of the response. */
  default void onResponse(int status, Renewals renewals) {
    if (status >= 500) {
      onFailed(renewals);
    }
  }

  /** Called when the response is sent, or the connection is closed. */
  default void release() {}

  /** Returns whether the node may take a later write before this one. */
  default boolean mayBeOvertaken() {
    return false;
  }

  /** Returns whether the response may show the log. */
  default boolean mayRead() {
    return false;
  }
}
