package io.replog.core.stream;

import org.jspecify.annotations.Nullable;

/**
 * When an append was stored, and in which trace.
 *
 * @param timeMillis 0 if version 0.13.0 or an earlier one stored it
 * @param trace its {@link Traceparent}, or null
 */
public record Origin(long timeMillis, @Nullable String trace) {
  public static final Origin UNKNOWN = new Origin(0, null);
}
