package io.replog.archive;

import java.util.LinkedHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the most recently used values up to a total weight. Threads that miss the same key share
 * one load. A failed load is not kept. Thread-safe.
 */
final class BoundedCache<K, V> {
  private final LinkedHashMap<K, CompletableFuture<V>> values =
      new LinkedHashMap<>(16, 0.75f, true);
  private final long maxWeight;
  private final ToIntFunction<K> weigher;
  private long weight;

  BoundedCache(long maxWeight, ToIntFunction<K> weigher) {
    this.maxWeight = maxWeight;
    this.weigher = weigher;
  }

  /** Loads a missing value on this thread. */
  V get(K key, Supplier<V> loader) {
    CompletableFuture<V> mine = new CompletableFuture<>();
    CompletableFuture<V> other = putIfAbsent(key, mine);
    return Deadline.await(other != null ? other : mine.completeAsync(loader, Runnable::run));
  }

  /** Returns the key's earlier load, or else null: the caller must then complete its own. */
  synchronized @Nullable CompletableFuture<V> putIfAbsent(K key, CompletableFuture<V> load) {
    CompletableFuture<V> earlier = values.get(key);
    if (earlier != null && !earlier.isCompletedExceptionally()) {
      return earlier;
    }
    weight += earlier == null ? weigher.applyAsInt(key) : 0;
    values.put(key, load);
    while (weight > maxWeight && values.size() > 1) {
      weight -= weigher.applyAsInt(values.pollFirstEntry().getKey());
    }
    return null;
  }
}
