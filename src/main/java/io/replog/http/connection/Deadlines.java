package io.replog.http.connection;

import io.netty.channel.ChannelOutboundBuffer;
import io.replog.config.HttpLimits;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The time limits of one connection. {@link PipeliningHandler} asks once in each {@link
 * HttpLimits#tick}, so no request needs a timer of its own. On the event loop only.
 */
final class Deadlines {
  private final HttpLimits limits;

  /** Ticks since the newest request began or its body was complete. */
  private int ticksWaited;

  /** Ticks since the client last received a byte of a pending response. */
  private int ticksStalled;

  /** The outbound message that was being written at the last tick, and its written bytes. */
  private @Nullable Object lastPending;

  private long lastProgress;

  Deadlines(HttpLimits limits) {
    this.limits = limits;
  }

  /** Begins the wait for a body, or for the next request. */
  void restart() {
    ticksWaited = 0;
  }

  /** Counts a tick in which the node waited for a body, or else for a request. */
  boolean isInputLate(boolean isBody) {
    Duration limit = isBody ? limits.requestTimeout() : limits.idleTimeout();
    return ++ticksWaited > limit.dividedBy(limits.tick());
  }

  /** Counts a tick, and returns whether the client has taken no output for too long. */
  @SuppressWarnings("ReferenceEquality") // compares the identity of the pending message
  boolean isReaderStalled(ChannelOutboundBuffer output) {
    Object pending = output.current();
    long progress = output.currentProgress();
    boolean stalled = pending != null && pending == lastPending && progress == lastProgress;
    lastPending = pending;
    lastProgress = progress;
    ticksStalled = stalled ? ticksStalled + 1 : 0;
    return ticksStalled >= limits.slowReaderTimeout().dividedBy(limits.tick());
  }
}
