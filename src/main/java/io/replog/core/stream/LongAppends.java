package io.replog.core.stream;

import java.util.LinkedHashMap;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the headers of the long appends that searches have passed. The log can only read an
 * entry whole, and the pages of one replay follow the same links again and again. Thread-safe.
 */
final class LongAppends {
  /** A shorter append is about as cheap to read again. */
  static final int MIN_BYTES = 16 << 10;

  private static final int MAX_HEADERS = 2048;

  private record Key(long n, long sequence) {}

  private final SequencedMap<Key, Links.Header> headers = new LinkedHashMap<>(16, 0.75f, true);

  synchronized Links.@Nullable Header find(long n, long sequence) {
    return headers.isEmpty() ? null : headers.get(new Key(n, sequence));
  }

  synchronized void add(long n, long sequence, Links.Header header) {
    headers.put(new Key(n, sequence), header);
    if (headers.size() > MAX_HEADERS) {
      headers.pollFirstEntry();
    }
  }
}
