package io.replog.archive;

import java.util.LinkedHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;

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

  V get(K key, Supplier<V> loader) {
    return Deadline.await(load(key, loader));
  }

  /** Loads a missing value on this thread, but does not wait for another thread's load. */
  CompletableFuture<V> load(K key, Supplier<V> loader) {
    CompletableFuture<V> value;
    synchronized (this) {
      value = values.get(key);
      if (value != null && !value.isCompletedExceptionally()) {
        return value;
      }
      weight += value == null ? weigher.applyAsInt(key) : 0;
      value = new CompletableFuture<>();
      values.put(key, value);
      while (weight > maxWeight && values.size() > 1) {
        weight -= weigher.applyAsInt(values.pollFirstEntry().getKey());
      }
    }
    return value.completeAsync(loader, Runnable::run);
  }
}
