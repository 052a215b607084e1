package io.replog.core.stream;

import org.jspecify.annotations.Nullable;

/** Tells {@link StreamRules} of the recent writes that no row remembers any more. */
public interface Repetitions {
  /** What the master knows of an append. */
  sealed interface Finding {}

  /**
   * The append is new, as far as the master knows.
   *
   * @param digest what to remember once the append has its sequence, or null
   */
  record Unseen(@Nullable AppendDigest digest) implements Finding {}

  /**
   * The stream has this append at number 0, or will have it once its entries are committed.
   *
   * @param isProducersLast false if the producer has stored number 1 since
   */
  record Repeated(boolean isProducersLast) implements Finding {}

  /** A deleted stream of the same name has had this append of a marked producer. */
  record Deleted() implements Finding {}

  /** Looks for an append that the row takes for the next one. */
  Finding find(StreamRow row, Producer producer, StreamBody body);

  /** Looks for the write of a call to a stream of this name, which may be gone. */
  Call.Fate find(String name, Call call);
}
