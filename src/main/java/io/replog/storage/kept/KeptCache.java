package io.replog.storage.kept;

import io.replog.core.Hash;
import java.util.LinkedHashMap;
import org.jspecify.annotations.Nullable;

/** The most recently used blocks and indexes of kept files, by their hashes. Thread-safe. */
final class KeptCache {
  static final KeptCache NONE = new KeptCache(0);

  private static final int BYTES_PER_VALUE = 256;

  private record Cached(Object value, int bytes) {}

  private final LinkedHashMap<Hash, Cached> values = new LinkedHashMap<>(16, 0.75f, true);
  private final long maxBytes;
  private long bytes;

  KeptCache(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  synchronized @Nullable Object get(Hash hash) {
    Cached cached = values.get(hash);
    return cached == null ? null : cached.value();
  }

  /** Ignores a value that would displace a quarter of the others. */
  synchronized void put(Hash hash, Object value, int valueBytes) {
    Cached cached = new Cached(value, valueBytes + BYTES_PER_VALUE);
    if (cached.bytes() <= maxBytes / 4 && values.putIfAbsent(hash, cached) == null) {
      bytes += cached.bytes();
      while (bytes > maxBytes) {
        bytes -= values.pollFirstEntry().getValue().bytes();
      }
    }
  }
}
