package io.replog.config;

import static java.util.Objects.requireNonNullElse;

import io.replog.text.Mark;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads numbers, times and text files in each form that has only one meaning. */
public final class Spelling {
  /** Describes the forms of {@link #time}; completes the sentence "it must be ...". */
  public static final String TIME =
      "a time with its zone, such as 2026-11-22T10:00:00Z, or milliseconds (not seconds) since"
          + " 1970";

  /** The limits on the digits bound the work of a conversion. */
  private static final Pattern NUMBER =
      Pattern.compile("[-+]?(\\d{1,40}(\\.\\d{0,40})?|\\.\\d{1,40})([eE][-+]?\\d{1,3})?");

  /** A plus sign that a client has not escaped in a URL arrives as a space. */
  private static final Pattern DATE_TIME =
      Pattern.compile(
          "(?i)(\\d{4}-\\d\\d-\\d\\d)[T ](\\d\\d:\\d\\d)(:\\d\\d(?:[.,]\\d{1,9})?)?"
              + " ?(?:Z|UTC|([-+ ]\\d\\d)(?::?(\\d\\d))?)");

  /** A date and time without separators and zone. As milliseconds, it lies decades away. */
  private static final Pattern COMPACT_DATE =
      Pattern.compile(
          "\\+?((19|20)\\d\\d|[23]\\d)(0[1-9]|1[0-2])(0[1-9]|[12]\\d|3[01])"
              + "(([01]\\d|2[0-3])([0-5]\\d){1,2})?(\\.\\d*)?");

  private Spelling() {}

  /** Reads a decimal number, such as {@code 0.5}, {@code .5} or {@code 5e-1}. */
  public static Optional<BigDecimal> number(String text) {
    return Optional.of(text.strip()).filter(NUMBER.asMatchPredicate()).map(BigDecimal::new);
  }

  /**
   * Reads a number with a whole value, such as {@code 1}, {@code +1}, {@code 1.0} or {@code 1e0}.
   */
  public static Optional<Long> wholeNumber(String text) {
    try {
      return number(text).map(BigDecimal::longValueExact);
    } catch (ArithmeticException fractionOrTooLarge) {
      return Optional.empty();
    }
  }

  /** Reads RFC 3339 or milliseconds since 1970 UTC. Rounds up to a whole millisecond. */
  public static Optional<Instant> time(String text) {
    Matcher time = DATE_TIME.matcher(text.strip());
    if (!time.matches()) {
      // a present time in seconds or microseconds, or a date such as 20261122, is a mistake
      return number(text)
          .filter(_ -> !COMPACT_DATE.matcher(text.strip()).matches())
          .map(millis -> Math.ceil(millis.doubleValue()))
          .filter(millis -> (millis >= 0 && millis < 1e7) || (millis >= 1e11 && millis < 1e14))
          .map(millis -> Instant.ofEpochMilli(millis.longValue()));
    }
    String canonical =
        "%sT%s%s%s:%s"
            .formatted(
                time.group(1),
                time.group(2),
                requireNonNullElse(time.group(3), ":00").replace(',', '.'),
                requireNonNullElse(time.group(4), "+00").replace(' ', '+'),
                requireNonNullElse(time.group(5), "00"));
    try {
      return Optional.of(
          Instant.ofEpochMilli(Instant.parse(canonical).plusNanos(999_999).toEpochMilli()));
    } catch (DateTimeParseException noSuchTime) {
      return Optional.empty();
    }
  }

  /** Decodes a file as UTF-8, or as its byte-order mark says. Drops the mark. */
  public static String text(byte[] file) throws CharacterCodingException {
    Mark mark = Mark.of(file);
    return mark.charset()
        .newDecoder()
        .decode(ByteBuffer.wrap(file).position(mark.length()))
        .toString();
  }
}
