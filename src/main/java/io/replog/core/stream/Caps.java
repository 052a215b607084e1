package io.replog.core.stream;

/**
 * How much of its end a stream keeps. Each value is 0 for no limit, and the strictest one counts.
 *
 * @param bytes the stream keeps just enough appends to reach this size
 * @param seconds counted on the stream clock
 */
public record Caps(long appends, long bytes, long seconds) {
  public static final Caps NONE = new Caps(0, 0, 0);

  public Caps {
    if (seconds > StreamRequest.MAX_TTL_SECONDS) {
      throw new IllegalArgumentException("an age of more than 100 years");
    }
  }

  public boolean isNone() {
    return appends == 0 && bytes == 0 && seconds == 0;
  }

  /** Returns whether each of these caps is one of the others. */
  boolean isPartOf(Caps all) {
    return (appends == 0 || appends == all.appends)
        && (bytes == 0 || bytes == all.bytes)
        && (seconds == 0 || seconds == all.seconds);
  }
}
