package io.replog.client;

import java.time.Duration;

/**
 * Timeouts and retries of a {@link ReplogClient}.
 *
 * <p>By default, a call has 3 s to connect and 10 s for its response to begin, and makes four
 * attempts. A long upload gets more time.
 *
 * @param connect the timeout for connecting, above 0
 * @param answer the timeout for the response to a request that the node answers immediately, above
 *     0. For the body of a response, it limits each silence, not the whole transfer. A list or a
 *     tail may be silent for three times as long, and a tail for at least 30 s
 * @param beyondTimeout how much longer than the timeout of an append the client waits for the
 *     response. For an append without a timeout the client waits without limit.
 * @param attempts how often a call without a {@link Failover} sends a request that is safe to
 *     repeat, at least 1. Unless this is 1, the call repeats a 429 for 30 s
 * @param shareRequests whether concurrent appends to streams, and concurrent positions, may share a
 *     {@code POST /v1/writes}. Each call still gets its own result, and a lone call sends a plain
 *     request. Turn it off if a mock or a proxy must see a request for each call
 */
public record Limits(
    Duration connect,
    Duration answer,
    Duration beyondTimeout,
    int attempts,
    boolean shareRequests) {
  public static final Limits DEFAULT =
      new Limits(Duration.ofSeconds(3), Duration.ofSeconds(10), Duration.ofSeconds(30), 4);

  public Limits {
    if (!connect.isPositive() || !answer.isPositive() || beyondTimeout.isNegative()) {
      throw new IllegalArgumentException(
          "connect and answer must be above 0, and beyondTimeout must not be negative");
    }
    if (attempts < 1) {
      throw new IllegalArgumentException("attempts must be at least 1, not " + attempts);
    }
  }

  /** Creates limits with shared requests. */
  public Limits(Duration connect, Duration answer, Duration beyondTimeout, int attempts) {
    this(connect, answer, beyondTimeout, attempts, true);
  }

  public Limits withShareRequests(boolean other) {
    return new Limits(connect, answer, beyondTimeout, attempts, other);
  }
}
