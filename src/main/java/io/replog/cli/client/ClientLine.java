package io.replog.cli.client;

import io.replog.config.Spelling;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A parsed input line of {@code replog client}. {@code ClientSession} executes the line. */
public sealed interface ClientLine {
  /** Highest number of copies for {@code w}. A higher number means {@code all}. */
  int MAX_COPIES = 1000;

  /**
   * A message to append.
   *
   * @param w 1 to 1000, {@code majority} or {@code all}; null for the node's default
   */
  record AppendMessage(@Nullable String w, String text) implements ClientLine {}

  /**
   * Prints the messages on a node.
   *
   * @param node {@code master}, the number of a secondary (from 1), or a node id; null for the node
   *     of {@code --url}
   */
  record ListMessages(@Nullable String node) implements ClientLine {}

  /** Prints the status of the cluster. */
  record Status() implements ClientLine {}

  /** Prints the help. */
  record Help() implements ClientLine {}

  /** Ends the session. */
  record Quit() implements ClientLine {}

  /** An empty line. */
  record Empty() implements ClientLine {}

  /** An invalid line, with the reason. */
  record Invalid(String why) implements ClientLine {}

  /**
   * Parses a line. Every line that is not exactly a command is a message. Text after {@code w=} or
   * {@code W=} and a space is always a message.
   */
  static ClientLine parse(String line) {
    if (line.isBlank()) {
      return new Empty();
    }
    if (line.startsWith("w=") || line.startsWith("W=")) {
      return message(line);
    }
    Matcher list = Forms.LIST.matcher(line);
    if (list.matches()) {
      String place = list.group("place");
      return new ListMessages(place == null ? list.group("node") : place);
    }
    return switch (line.strip()) {
      case "status" -> new Status();
      case "help", "?" -> new Help();
      case "quit", "exit" -> new Quit();
      default -> new AppendMessage(null, line);
    };
  }

  private static ClientLine message(String line) {
    int blank = line.indexOf(' ');
    if (blank < 0) {
      return new Invalid(
          "'%s' has no message; to append an empty message, type '%s ' with a space at the end"
              .formatted(line, line));
    }
    String text = line.substring(blank + 1);
    String w = line.substring(2, blank).toLowerCase(Locale.ROOT);
    if (w.isEmpty()) {
      return new AppendMessage(null, text);
    }
    if (w.equals("majority") || w.equals("all")) {
      return new AppendMessage(w, text);
    }
    w = Spelling.wholeNumber(w).map(String::valueOf).orElse(w);
    if (!Forms.NUMBER.matcher(w).matches()) {
      return new Invalid(
          ("w is '%s'; it must be a number, majority or all. To append the whole line as a message,"
                  + " type 'w= %s'")
              .formatted(w, line));
    }
    // numbers of any length are valid: below 1 means 1, above MAX_COPIES means all
    boolean negative = w.startsWith("-");
    String digits = w.replaceFirst("^[-+]?0*", "");
    if (negative || digits.isEmpty()) {
      return new AppendMessage("1", text);
    }
    boolean above = digits.length() > 4 || Integer.parseInt(digits) > MAX_COPIES;
    return new AppendMessage(above ? "all" : digits, text);
  }

  /** Patterns of a line. In a class of their own because an interface has no private constants. */
  final class Forms {
    private static final Pattern NUMBER = Pattern.compile("[-+]?\\d+");
    private static final Pattern LIST =
        Pattern.compile(
            "list(?:\\s*(?:sub|secondary)?\\s*(?<place>[1-9]\\d{0,3})|\\s+(?<node>\\S+))?\\s*");

    private Forms() {}
  }
}
