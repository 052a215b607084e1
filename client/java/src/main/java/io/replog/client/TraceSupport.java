package io.replog.client;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Remembers whether the master behind a URL takes the member {@code traceparent} in a write. A
 * master of 0.13.0 refuses it. Thread-safe.
 */
final class TraceSupport {
  private static final String REFUSAL = "unknown member \"traceparent\"";
  private static final Duration AFTER_REFUSAL = Duration.ofMinutes(1);

  private volatile @Nullable Moment refused;

  boolean isAssumed() {
    Moment last = refused;
    return last == null || last.isOlderThan(AFTER_REFUSAL);
  }

  /** Returns whether an error refuses the member, and then remembers that. */
  boolean learnsRefusalFrom(ClientException error) {
    boolean isRefusal = error.status() == 400 && error.toString().contains(REFUSAL);
    if (isRefusal) {
      refused = Moment.now();
    }
    return isRefusal;
  }
}
