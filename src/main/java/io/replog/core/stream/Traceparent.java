package io.replog.core.stream;

import org.jspecify.annotations.Nullable;

/** The W3C trace context of an append, which its entry keeps, so that a job continues the trace. */
public final class Traceparent {
  public static final int LENGTH = 55;

  private static final String ZEROS = "00-" + "0".repeat(32) + "-" + "0".repeat(16);
  private static final int TRACE_END = 35;
  private static final int PARENT_END = 52;

  private Traceparent() {}

  /** Returns the text if it is valid, and else null, because no trace may fail a write. */
  public static @Nullable String validOrNull(@Nullable String text) {
    boolean isValid =
        text != null
            && text.length() == LENGTH
            && text.startsWith("00-")
            && !text.regionMatches(0, ZEROS, 0, TRACE_END)
            && !text.regionMatches(TRACE_END, ZEROS, TRACE_END, PARENT_END - TRACE_END);
    for (int i = "00-".length(); isValid && text != null && i < LENGTH; i++) {
      char c = text.charAt(i);
      isValid =
          (i == TRACE_END || i == PARENT_END)
              ? c == '-'
              : (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f');
    }
    return isValid ? text : null;
  }
}
