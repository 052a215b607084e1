package io.replog.http.connection;

import io.replog.config.HttpLimits;
import java.time.Duration;

/**
 * The time limits for the input of one connection. {@link PipeliningHandler} asks once in each
 * {@link HttpLimits#tick}, so no request needs a timer of its own. On the event loop only.
 */
final class Deadlines {
  private final HttpLimits limits;

  /** Ticks since the newest request began or its body was complete. */
  private int ticksWaited;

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
}
