package io.replog.http.append;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Limits the bytes that each token appends in a second, like Kafka's {@code producer_byte_rate}
 * (docs/internals/adr/0026). All tokens share one log, so the appends of a token wait until the
 * secondaries have stored the earlier batches of other tokens. A token that appends alone has no
 * limit.
 *
 * <p>A leaky bucket that admits an append of any size unless the bucket is full. Thread-safe.
 */
public final class TokenRateLimit {
  private static final long BURST_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /** A token appends alone if no other token has appended for this time. */
  private static final long ALONE_AFTER_NANOS = TimeUnit.MINUTES.toNanos(10);

  private final double nanosPerByte;

  /** When each token's bucket is empty again. Holds only tokens that have appended recently. */
  private final Map<String, Long> emptyAtNanos = new HashMap<>();

  /**
   * @param bytesPerSecond at least 1
   */
  public TokenRateLimit(long bytesPerSecond) {
    this.nanosPerByte = 1e9 / bytesPerSecond;
  }

  /**
   * Charges an append to a token, unless the token has exceeded its rate.
   *
   * @param nowNanos time of a monotonic clock
   */
  public synchronized boolean tryAcquire(String token, long bytes, long nowNanos) {
    long backlogNanos = Math.max(0, emptyAtNanos.getOrDefault(token, nowNanos) - nowNanos);
    if (backlogNanos > BURST_NANOS) {
      emptyAtNanos.values().removeIf(nanos -> nowNanos - nanos > ALONE_AFTER_NANOS);
      if (emptyAtNanos.size() > 1) {
        return false;
      }
      backlogNanos = BURST_NANOS;
    }
    emptyAtNanos.put(token, nowNanos + backlogNanos + (long) (bytes * nanosPerByte));
    return true;
  }
}
