package io.replog.http.stream;

import io.replog.core.stream.Offset;
import io.replog.http.problem.ProblemException;

/** Where a read of a stream begins. */
public sealed interface Start {
  Start BEGINNING = new At(Offset.BEGINNING);
  Start NOW = new Last(0);

  /** At an offset. */
  record At(Offset offset) implements Start {}

  /** So many appends before the end, which only a confirmed row tells. */
  record Last(long appends) implements Start {}

  /** With the first append of this time or a later one, or else at the end. */
  record Since(long millis) implements Start {}

  /** Up to so many appends before a position, at which the page ends. */
  record Before(long appends, Start end) implements Start {}

  /** Returns whether the position depends on the stream's end. */
  static boolean needsEnd(Start start) {
    return switch (start) {
      case At _ -> false;
      case Last _, Since _ -> true;
      case Before(_, Start end) -> needsEnd(end);
    };
  }

  /**
   * Parses an offset, {@code -1} or {@code now}.
   *
   * @param subject name of the value for the error message
   * @throws ProblemException 400, for any other text
   */
  static Start parse(String subject, String text) {
    try {
      return text.equals("now") ? NOW : new At(Offset.parse(text));
    } catch (IllegalArgumentException e) {
      throw ProblemException.invalid(subject + " is not valid: " + e.getMessage());
    }
  }
}
