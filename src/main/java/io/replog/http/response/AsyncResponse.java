package io.replog.http.response;

import io.micronaut.http.HttpResponse;
import io.replog.node.api.Node.Cancellable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A pending HTTP response that blocks no thread. A controller returns {@link #response} and
 * completes it later. Subscriptions and timers registered with {@link #closeWhenDone} are cancelled
 * when the response is given or the client disconnects.
 */
public final class AsyncResponse {
  private final ClientConnection connection;
  private final CompletableFuture<HttpResponse<?>> response = new CompletableFuture<>();
  private final AtomicBoolean answered = new AtomicBoolean();
  private final List<Cancellable> subscriptions = new ArrayList<>();
  private boolean closed;

  public AsyncResponse(ClientConnection connection) {
    this.connection = connection;
    closeWhenDone(connection.onClose(this::abandon));
  }

  /** Cancels a subscription or timer when this response ends; at once if it has ended already. */
  public void closeWhenDone(Cancellable subscription) {
    synchronized (subscriptions) {
      if (!closed) {
        subscriptions.add(subscription);
        return;
      }
    }
    subscription.close();
  }

  /**
   * Like {@link #closeWhenDone}, but already when a step has ended. A response that repeats a step
   * would otherwise collect the subscriptions of all attempts.
   */
  public void closeAfter(CompletableFuture<?> step, Cancellable subscription) {
    closeWhenDone(subscription);
    var _ =
        step.whenComplete(
            (_, _) -> {
              boolean isOpen;
              synchronized (subscriptions) {
                isOpen = subscriptions.remove(subscription);
              }
              if (isOpen) {
                subscription.close();
              }
            });
  }

  /** Runs a task on the event loop after a pause, unless the response has ended by then. */
  public void schedule(Duration pause, Runnable task) {
    CompletableFuture<Boolean> due = new CompletableFuture<>();
    closeAfter(
        due,
        connection.schedule(
            pause,
            () -> {
              task.run();
              due.complete(true);
            }));
  }

  /**
   * Completes the response. Only the first call of this method or {@link #answerAsync} has an
   * effect. The supplier runs on the connection's event loop, so that the caller (usually the
   * node's thread) does not spend time on writing JSON.
   */
  public void answer(Supplier<HttpResponse<?>> answer) {
    answerAsync(() -> CompletableFuture.completedFuture(answer.get()));
  }

  /** Like {@link #answer}, for a response that is itself produced asynchronously. */
  public void answerAsync(Supplier<CompletableFuture<? extends HttpResponse<?>>> answer) {
    if (!answered.compareAndSet(false, true)) {
      return;
    }
    connection.execute(
        () -> {
          closeSubscriptions();
          try {
            var _ = answer.get().whenComplete(this::complete);
          } catch (RuntimeException e) {
            response.completeExceptionally(e);
          }
        });
  }

  /** Returns whether a response was given or the client has disconnected. */
  public boolean isAnswered() {
    return answered.get();
  }

  public CompletableFuture<HttpResponse<?>> response() {
    return response;
  }

  private void complete(@Nullable HttpResponse<?> value, @Nullable Throwable failure) {
    if (value != null) {
      response.complete(value);
    } else {
      response.completeExceptionally(
          failure == null ? new IllegalStateException("the response is null") : failure);
    }
  }

  /**
   * The client has disconnected. Completes the response although nobody reads it, because
   * controllers release resources when it completes. Uses the status that nginx logs for such
   * requests.
   */
  private void abandon() {
    if (answered.compareAndSet(false, true)) {
      connection.execute(
          () -> response.complete(HttpResponse.status(499, "Client Closed Request")));
    }
    closeSubscriptions();
  }

  private void closeSubscriptions() {
    List<Cancellable> all;
    synchronized (subscriptions) {
      closed = true;
      all = List.copyOf(subscriptions);
      subscriptions.clear();
    }
    all.forEach(Cancellable::close);
  }
}
