package io.replog.http.response;

import io.micronaut.runtime.graceful.GracefulShutdownCapable;
import io.replog.node.api.Node.Cancellable;
import jakarta.inject.Singleton;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Tracks live streams, long polls and requests that this node has forwarded to other nodes. Ends
 * them all when the node shuts down.
 */
@Singleton
public final class OpenResponses implements GracefulShutdownCapable {
  /** The callbacks that end the responses. The keys are distinct objects. */
  private final Map<Object, Runnable> open = new ConcurrentHashMap<>();

  private volatile boolean stopping;

  /**
   * Registers an open response.
   *
   * @param end completes the response normally; must not block
   * @return removes the registration
   */
  public Cancellable add(Runnable end) {
    Object response = new Object();
    open.put(response, end);
    if (stopping) {
      end.run();
    }
    return () -> open.remove(response);
  }

  public boolean isStopping() {
    return stopping;
  }

  @Override
  public CompletionStage<?> shutdownGracefully() {
    stopping = true;
    open.values().forEach(Runnable::run);
    return CompletableFuture.completedStage(null);
  }
}
