package io.replog.node.stream;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Tells which producers no request has named for a time. Rows have no times, so it watches the
 * requests from one moment on, and sets one bit for each stream and producer. Producers that share
 * a bit only stay longer, and the next watch assigns the bits anew. Times are those of the {@link
 * StreamClock}. On the node's thread only.
 */
final class IdleProducers {
  /** A full table has 40 bytes for each producer, which gives it five bits. */
  private static final long TABLE_BYTES_PER_WORD = 512;

  /** These take 1 MiB. Requests may name many more producers than a small table has. */
  private static final int MIN_WORDS = 1 << 17;

  private static final int MAX_WORDS = 1 << 24;
  private static final long GOLDEN_RATIO = 0x9e3779b97f4a7c15L;

  private final Duration age;
  private final int words;

  /** Null between watches. */
  private long @Nullable [] named;

  private long sinceMillis;

  IdleProducers(Duration age, long tableLimitBytes) {
    this.age = age;
    this.words = Math.clamp(tableLimitBytes / TABLE_BYTES_PER_WORD, MIN_WORDS, MAX_WORDS);
  }

  /** Begins a watch, unless one runs. */
  void watch(long nowMillis) {
    if (named == null) {
      named = new long[words];
      sinceMillis = nowMillis;
    }
  }

  void stop() {
    named = null;
  }

  void onNamed(String stream, String id) {
    if (named != null) {
      long bit = bitOf(stream, id);
      named[(int) (bit >>> 6)] |= 1L << bit;
    }
  }

  /** Returns whether the watch has lasted for the whole age. */
  boolean isDue(long nowMillis) {
    return named != null && Duration.ofMillis(nowMillis - sinceMillis).compareTo(age) > 0;
  }

  /** Returns true only if no request has named this producer during the watch. */
  boolean isIdle(String stream, String id) {
    long bit = bitOf(stream, id);
    return named != null && (named[(int) (bit >>> 6)] & (1L << bit)) == 0;
  }

  private long bitOf(String stream, String id) {
    long hash = (((long) stream.hashCode() << 32) + id.hashCode()) ^ (sinceMillis * GOLDEN_RATIO);
    for (int round = 0; round < 2; round++) {
      hash = (hash ^ (hash >>> 32)) * GOLDEN_RATIO;
    }
    return Math.unsignedMultiplyHigh(hash, 64L * words);
  }
}
