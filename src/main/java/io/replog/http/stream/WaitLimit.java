package io.replog.http.stream;

import io.replog.http.response.ClientConnection;
import io.replog.http.response.OpenResponses;
import io.replog.node.api.Node.Cancellable;
import java.time.Duration;
import java.util.List;

/**
 * Ends the waits of a {@link ReadSession}: when its time is over, its token expires, its client
 * half-closes or the node stops. A read that never waits costs no timer. On the event loop only.
 */
final class WaitLimit implements Cancellable {
  private final ClientConnection client;
  private final OpenResponses openResponses;
  private final Runnable onEnd;
  private long deadlineNanos;
  private List<Cancellable> triggers = List.of();

  WaitLimit(ClientConnection client, OpenResponses openResponses, Duration time, Runnable onEnd) {
    this.client = client;
    this.openResponses = openResponses;
    this.onEnd = onEnd;
    restart(time);
  }

  void restart(Duration time) {
    close();
    deadlineNanos = System.nanoTime() + client.caller().untilExpiry(time).toNanos();
  }

  /** Returns whether time is left. If so, the limit will call back at its end. */
  boolean mayWait() {
    long leftNanos = deadlineNanos - System.nanoTime();
    if (leftNanos > 0 && triggers.isEmpty()) {
      triggers =
          List.of(
              client.after(Duration.ofNanos(leftNanos).plusMillis(1), this::end), // rounds up
              openResponses.add(() -> client.execute(this::end)));
    }
    return leftNanos > 0;
  }

  @Override
  public void close() {
    triggers.forEach(Cancellable::close);
    triggers = List.of();
  }

  private void end() {
    deadlineNanos = System.nanoTime();
    onEnd.run();
  }
}
