package io.replog.http.request;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;

/** Parses the times in requests. */
public final class Rfc3339 {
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
