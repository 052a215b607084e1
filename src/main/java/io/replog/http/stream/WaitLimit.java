package io.replog.http.stream;

import io.replog.http.response.ClientConnection;
import io.replog.node.api.Node.Cancellable;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Ends the waits of a {@link ReadSession}: when its time is over, its token expires, its client
 * half-closes, or the node stops or lets go of its clients. A read that never waits costs no timer.
 * On the event loop only.
 */
final class WaitLimit implements Cancellable {
  private final StreamReads reads;
  private final ClientConnection client;
  private final Runnable onEnd;
  private final @Nullable Runnable onLetGo;
  private long beganNanos;
  private long deadlineNanos;
  private List<Cancellable> triggers = List.of();

  /**
   * @param onLetGo runs in place of {@code onEnd} if the node lets go; null to wait on
   */
  WaitLimit(
      StreamReads reads,
      ClientConnection client,
      Duration time,
      Runnable onEnd,
      @Nullable Runnable onLetGo) {
    this.reads = reads;
    this.client = client;
    this.onEnd = onEnd;
    this.onLetGo = onLetGo;
    restart(time);
  }

  void restart(Duration time) {
    close();
    beganNanos = System.nanoTime();
    deadlineNanos = beganNanos + client.caller().untilExpiry(time).toNanos();
  }

  /** Returns whether time is left. If so, the limit will call back at its end. */
  boolean mayWait() {
    long now = System.nanoTime();
    long leftNanos = deadlineNanos - now;
    if (leftNanos > 0 && triggers.isEmpty()) {
      Runnable end = () -> end(onEnd);
      triggers =
          List.of(
              client.after(Duration.ofNanos(leftNanos).plusMillis(1), end), // rounds up
              reads.openResponses().add(() -> client.execute(end)),
              reads.isolation().watch(Duration.ofNanos(now - beganNanos), this::letGo));
    }
    return leftNanos > 0;
  }

  @Override
  public void close() {
    triggers.forEach(Cancellable::close);
    triggers = List.of();
  }

  /** On the node's thread. */
  private void letGo() {
    client.letGo();
    Runnable callback = onLetGo;
    if (callback != null) {
      client.execute(() -> end(callback));
    }
  }

  private void end(Runnable callback) {
    deadlineNanos = System.nanoTime();
    callback.run();
  }
}
