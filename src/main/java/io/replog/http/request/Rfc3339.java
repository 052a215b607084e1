package io.replog.http.request;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;

/** Parses the times in requests, and formats those of appends. */
public final class Rfc3339 {
  private static final int MINUTE_MILLIS = 60_000;

  /** A minute since 1970, with the text before its seconds. */
  private record Minute(long number, String text) {
    static Minute of(long number) {
      String whole = Instant.ofEpochMilli(number * MINUTE_MILLIS).toString();
      return new Minute(number, whole.substring(0, whole.length() - "00Z".length()));
    }
  }

  /** A page has thousands of times, and most share their minute with the previous one. */
  private static volatile Minute lastMinute = Minute.of(0);

  private Rfc3339() {}

  /**
   * Returns the milliseconds since 1970 UTC, and 0 for an earlier time.
   *
   * @param subject names the value in the error
   * @throws IllegalArgumentException with a message for the client
   */
  public static long millis(String subject, String time) {
    return Math.max(0, parse(subject, time).toEpochMilli());
  }

  /** Like {@link #millis}, but rounds up, for what must not happen before its time. */
  public static long millisRoundedUp(String subject, String time) {
    return Math.max(0, parse(subject, time).plusNanos(999_999).toEpochMilli());
  }

  /** Formats a time in UTC. It always has three decimals, so that the texts sort like the times. */
  public static String format(long millis) {
    Minute minute = lastMinute;
    if (minute.number() != Math.floorDiv(millis, MINUTE_MILLIS)) {
      minute = Minute.of(Math.floorDiv(millis, MINUTE_MILLIS));
      lastMinute = minute;
    }
    String digits = Integer.toString(100_000 + Math.floorMod(millis, MINUTE_MILLIS));
    return minute.text() + digits.substring(1, 3) + '.' + digits.substring(3) + 'Z';
  }

  private static Instant parse(String subject, String time) {
    try {
      OffsetDateTime parsed = OffsetDateTime.parse(time.replace(' ', 'T'));
      int yearInUtc = parsed.withOffsetSameInstant(ZoneOffset.UTC).getYear();
      if (Math.max(parsed.getYear(), yearInUtc) > 9999 || parsed.getYear() < 0) {
        throw new DateTimeException("the year must have four digits");
      }
      return parsed.toInstant();
    } catch (DateTimeException e) {
      throw new IllegalArgumentException(
          subject
              + " must be a time by RFC 3339, such as 2030-01-31T12:00:00Z, and before the year"
              + " 10000 in UTC",
          e);
    }
  }
}
