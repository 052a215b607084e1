package io.replog.client;

import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** The range of the times and durations that a node accepts. */
final class Times {
  private static final Duration MAX_DURATION = Duration.ofDays(100 * 365);
  private static final Instant END = Instant.ofEpochSecond(253_402_300_800L);

  private Times() {}

  static Duration check(Duration time, String what) {
    if (time.compareTo(MAX_DURATION) > 0) {
      throw new IllegalArgumentException(what + " may be at most 100 years, not " + time);
    }
    return time;
  }

  static Instant check(Instant time, String what) {
    if (!time.isBefore(END)) {
      throw new IllegalArgumentException(what + " must be before the year 10000, not " + time);
    }
    return time;
  }

  static String sinceParameter(Instant time) {
    return "since=" + NamedStream.encode(format(check(time, "since")));
  }

  /**
   * Returns the member {@code time}; null if it is missing or no time, like a {@link Json} getter.
   */
  static @Nullable Instant ofAppend(Json append) {
    String text = append.text("time");
    try {
      return text == null ? null : Instant.parse(text);
    } catch (DateTimeException noTime) {
      return null;
    }
  }

  /** Returns a time in RFC 3339. One before 1970 becomes 1970, which is just as past. */
  static String format(Instant time) {
    return (time.isBefore(Instant.EPOCH) ? Instant.EPOCH : time).toString();
  }
}
