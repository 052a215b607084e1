package io.replog.cli.terminal;

import java.io.PrintWriter;
import java.io.Writer;

/**
 * Writes to a terminal. {@code Commands} creates this class instead of a plain {@link PrintWriter}
 * if standard output or standard error is a terminal. Text from a node (messages, names, errors)
 * may contain control characters, which could clear the screen, set the window title or forge other
 * lines. Commands print such text through {@link #escaping} or {@link #escapeLine}, which escape
 * control characters. Both leave the text unchanged if the output is a file or a pipe.
 */
public final class TerminalWriter extends PrintWriter {
  public TerminalWriter(Writer out) {
    super(out, true);
  }

  /**
   * Returns a writer that escapes all control characters except line feeds. For text that may have
   * several lines.
   */
  public static PrintWriter escaping(PrintWriter out) {
    return out instanceof TerminalWriter ? new Escaping(out) : out;
  }

  /**
   * Escapes all control characters, line feeds too. For text that must stay on one line, such as a
   * message.
   */
  public static String escapeLine(PrintWriter out, String text) {
    return out instanceof TerminalWriter ? escaped(text, false) : text;
  }

  /**
   * Escapes line feeds, whatever the output is. For a name or an error of a node inside a text that
   * may have several lines.
   */
  public static String escapeLineFeeds(String text) {
    return text.replace("\n", "\\u000a");
  }

  private static String escaped(String text, boolean keepLines) {
    int plain = 0;
    while (plain < text.length() && !isObeyed(text.charAt(plain))) {
      plain++;
    }
    if (plain == text.length()) {
      return text;
    }
    StringBuilder shown = new StringBuilder(text.length() + 16);
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (isObeyed(c) && !(keepLines && c == '\n')) {
        shown.append("\\u%04x".formatted((int) c));
      } else {
        shown.append(c);
      }
    }
    return shown.toString();
  }

  /**
   * Returns whether this is a C0 or C1 control character, DEL, or a bidirectional formatting
   * character.
   */
  private static boolean isObeyed(char c) {
    return Character.isISOControl(c)
        || c == '\u061c'
        || c == '\u200e'
        || c == '\u200f'
        || (c >= '\u202a' && c <= '\u202e')
        || (c >= '\u2066' && c <= '\u2069');
  }

  private static final class Escaping extends PrintWriter {
    Escaping(PrintWriter out) {
      super(out, true);
    }

    @Override
    public void write(int c) {
      write(String.valueOf((char) c));
    }

    @Override
    public void write(char[] text, int offset, int length) {
      write(new String(text, offset, length));
    }

    @Override
    public void write(String text, int offset, int length) {
      String shown = escaped(text.substring(offset, offset + length), true);
      super.write(shown, 0, shown.length());
    }
  }
}
