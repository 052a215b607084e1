package io.replog.core;

import io.replog.core.Deduplicator.Earlier;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The newest idempotency keys of each token, like the producer state of a Kafka broker. All tokens
 * share the window of the {@link Deduplicator}, so one large batch moves the keys of other tokens
 * out of that window. This cache evicts only keys of the token that has the most
 * (docs/internals/adr/0026).
 *
 * <p>The log does not name tokens, so a new master begins with an empty cache. Not thread-safe.
 */
public final class TokenKeys {
  private record Remembered(Earlier append, long nanos) {}

  private final int capacity;
  private final Duration maxAge;
  private final Map<String, LinkedHashMap<String, Remembered>> byToken = new HashMap<>();
  private int size;

  /**
   * @param capacity most keys of all tokens together, at least 1
   * @param maxAge time after which {@link #find} ignores a key
   */
  public TokenKeys(int capacity, Duration maxAge) {
    this.capacity = capacity;
    this.maxAge = maxAge;
  }

  /**
   * Records an append that the log has.
   *
   * @param token name of the client's token
   * @param identity {@link Deduplicator#identityOf(String)} of the key
   * @param nowNanos time of a monotonic clock
   */
  public void remember(String token, String identity, Earlier append, long nowNanos) {
    var own = byToken.computeIfAbsent(token, _ -> new LinkedHashMap<>());
    if (own.putLast(identity, new Remembered(append, nowNanos)) == null && ++size > capacity) {
      var largest = Collections.max(byToken.entrySet(), Comparator.comparingInt(TokenKeys::count));
      largest.getValue().pollFirstEntry();
      size--;
      if (count(largest) == 0) {
        byToken.remove(largest.getKey());
      }
    }
  }

  private static int count(Map.Entry<String, ? extends Map<?, ?>> keysOfToken) {
    return keysOfToken.getValue().size();
  }

  /** Returns the token's append with this identity, or null. */
  public @Nullable Earlier find(String token, String identity, long nowNanos) {
    var own = byToken.get(token);
    Remembered found = own == null ? null : own.get(identity);
    return found == null || nowNanos - found.nanos() > maxAge.toNanos() ? null : found.append();
  }
}
