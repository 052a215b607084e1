package io.replog.client;

import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * Parses a record in exactly the form in which a node writes it, for {@link RecordStream}. It
 * searches and copies whole stretches of a message, where a JSON parser looks at each character. It
 * leaves any other form to that parser, but accepts a control character that lacks its escape.
 */
final class RecordLine {
  private static final int MAX_DIGITS = 18;
  private static final String ESCAPES = "\"\\bfnrt";
  private static final String ESCAPED = "\"\\\b\f\n\r\t";

  private final String line;
  private int at;

  /** The first backslash that no string has consumed, or -1. */
  private int backslash;

  private RecordLine(String line) {
    this.line = line;
    this.backslash = line.indexOf('\\');
  }

  /** Returns null if the line has another form. */
  static @Nullable LogRecord parse(String line) {
    return new RecordLine(line).record();
  }

  private @Nullable LogRecord record() {
    long sequence = number("{\"sequence\":");
    long epoch = number(",\"epoch\":");
    long timestamp = number(",\"timestamp\":");
    if (sequence < 0 || epoch < 0 || timestamp < 0) {
      return null;
    }
    boolean hasKey = line.startsWith(",\"key\":", at);
    String key = hasKey ? text(",\"key\":\"") : null;
    String message = hasKey && key == null ? null : text(",\"message\":\"");
    String hash = message == null ? null : text(",\"hash\":\"");
    String cursor = hash == null ? null : text(",\"cursor\":\"");
    if (message == null || cursor == null || !LogRecord.CURSOR.matcher(cursor).matches()) {
      return null;
    }
    return skip("}") && at == line.length()
        ? new LogRecord(sequence, epoch, timestamp, message, key, hash, cursor, line)
        : null;
  }

  /** Returns the number after a prefix, or -1. */
  private long number(String prefix) {
    if (!skip(prefix)) {
      return -1;
    }
    int start = at;
    long number = 0;
    for (; at < line.length() && line.charAt(at) >= '0' && line.charAt(at) <= '9'; at++) {
      number = 10 * number + line.charAt(at) - '0';
    }
    int digits = at - start;
    return digits == 0 || digits > MAX_DIGITS || (digits > 1 && line.charAt(start) == '0')
        ? -1
        : number;
  }

  /** Returns the string after a prefix that ends with its opening quote. */
  private @Nullable String text(String prefix) {
    int quote = skip(prefix) ? line.indexOf('"', at) : -1;
    if (quote < 0) {
      return null;
    }
    if (backslash < 0 || backslash > quote) {
      String plain = line.substring(at, quote);
      at = quote + 1;
      return plain;
    }
    StringBuilder text = new StringBuilder(line.length() - at);
    while (backslash >= 0 && backslash < quote) {
      text.append(line, at, backslash);
      if (!unescape(text)) {
        return null;
      }
      backslash = line.indexOf('\\', at);
      quote = quote < at ? line.indexOf('"', at) : quote;
    }
    if (quote < 0) {
      return null;
    }
    text.append(line, at, quote);
    at = quote + 1;
    return text.toString();
  }

  /** Appends the character of the escape at {@link #backslash}. Returns false if it is invalid. */
  private boolean unescape(StringBuilder text) {
    char letter = line.charAt(backslash + 1);
    at = backslash + 2;
    int known = ESCAPES.indexOf(letter);
    if (known >= 0) {
      text.append(ESCAPED.charAt(known));
      return true;
    }
    int end = at + 4;
    while (at < end && at < line.length() && HexFormat.isHexDigit(line.charAt(at))) {
      at++;
    }
    if (letter != 'u' || at < end) {
      return false;
    }
    text.append((char) HexFormat.fromHexDigits(line, end - 4, end));
    return true;
  }

  private boolean skip(String expected) {
    boolean isNext = line.startsWith(expected, at);
    at += isNext ? expected.length() : 0;
    return isNext;
  }
}
