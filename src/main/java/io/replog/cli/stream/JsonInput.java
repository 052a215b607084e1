package io.replog.cli.stream;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.cli.terminal.CommandFailedException;
import io.replog.cli.terminal.InputLines;
import io.replog.core.stream.StreamBody;
import io.replog.text.Mark;
import java.io.InputStream;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * The JSON values in the input of {@code replog stream append}. A value may have several lines, and
 * then loses its indentation. A line may have several objects or arrays, as from {@code cat
 * *.json}. A value is returned as soon as its last line has arrived, and only if that line is
 * valid.
 */
final class JsonInput {
  private static final int MAX_BYTES = (8 << 20) - "[]".length();

  private final InputLines lines;
  private final Queue<byte[]> ready = new ArrayDeque<>();
  private final StringBuilder value = new StringBuilder();
  private int depth;
  private long firstLine;

  JsonInput(InputStream in) {
    lines = new InputLines(in, MAX_BYTES);
  }

  /** Returns one JSON value in UTF-8, without a byte-order mark. Fails for any other text. */
  static byte[] checked(String text, String place) {
    byte[] json = Mark.dropFrom(text).getBytes(UTF_8);
    if (json.length == 0) {
      throw notAppended(place, "it has no JSON value");
    }
    try {
      var _ = StreamBody.of(json, true);
      return json;
    } catch (IllegalArgumentException e) {
      throw notAppended(place, String.valueOf(e.getMessage()).replace("the body", "it"));
    }
  }

  static CommandFailedException notAppended(String place, String why) {
    return new CommandFailedException(place + " was not appended, nor anything after it: " + why);
  }

  /** Returns the next value, null at the end. */
  byte @Nullable [] next() {
    while (ready.isEmpty()) {
      String line = lines.next();
      if (line == null && value.isEmpty()) {
        return null;
      }
      if (line == null) {
        throw notAppended(place(), "the input ends within this JSON value");
      }
      if (!line.isBlank()) {
        add(line.strip());
      }
    }
    return ready.remove();
  }

  /** Returns the number of lines whose values were all returned. */
  long finishedLines() {
    return ready.isEmpty() && value.isEmpty() ? lines.number() : firstLine - 1;
  }

  /** Names the line on which the current value begins. */
  String place() {
    return "line " + firstLine;
  }

  private void add(String line) {
    if (value.isEmpty()) {
      firstLine = lines.number();
    } else if (!mayFollow(value.charAt(value.length() - 1), line.charAt(0))) {
      throw notAppended(place(), "line " + lines.number() + " does not continue its JSON value");
    }
    long lineOfRest = firstLine;
    boolean isInString = false;
    int start = 0;
    for (int i = 0; i < line.length(); i++) {
      char c = line.charAt(i);
      if (isInString || c == '"') {
        i += c == '\\' ? 1 : 0;
        isInString ^= c == '"';
      } else if (c == '[' || c == '{') {
        depth++;
      } else if ((c == ']' || c == '}') && --depth <= 0) {
        value.append(line, start, i + 1);
        finish();
        start = i + 1;
        lineOfRest = lines.number();
      }
    }
    value.append(line, start, line.length());
    if (value.length() > MAX_BYTES) {
      throw notAppended(place(), "an append has at most 8 MiB");
    }
    if (!value.isEmpty() && (depth == 0 || isInString)) {
      finish();
    }
    firstLine = value.isEmpty() ? firstLine : lineOfRest;
  }

  /** Without this check, a line that was cut off would hold back all later ones. */
  private static boolean mayFollow(char last, char first) {
    return "[{,:".indexOf(last) >= 0 || "]},:".indexOf(first) >= 0;
  }

  private void finish() {
    ready.add(checked(value.toString().strip(), place()));
    value.setLength(0);
  }
}
