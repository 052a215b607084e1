package io.replog.cli.client;

import io.replog.cli.terminal.OutputFormat;
import io.replog.client.Appended;
import java.io.PrintWriter;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Prints the output of {@code replog append}: a line for each confirmed message. The lines of a
 * batch differ only in their sequence, so they share one formatted text and one write. Formatting
 * and writing each line alone takes longer than appending it.
 */
final class ConfirmedLines {
  private static final Pattern RANGE =
      Pattern.compile("\"firstSequence\":\\d+,\"lastSequence\":(\\d+)");

  private final OutputFormat format;
  private final PrintWriter out;
  private final PrintWriter err;

  /** The lines of the current batch so far. */
  private final StringBuilder lines = new StringBuilder();

  private String beforeSequence = "";
  private String afterSequence = "";
  private long lastOfBatch;
  private boolean isAnyLate;

  ConfirmedLines(OutputFormat format, PrintWriter out, PrintWriter err) {
    this.format = format;
    this.out = out;
    this.err = err;
  }

  /** Takes the result of each message in order, and prints a batch with its last message. */
  synchronized void add(Appended one) {
    if (lines.isEmpty() && !beginBatch(one)) {
      lines.append(format == OutputFormat.json ? one.json().strip() : AppendedText.describe(one));
    } else {
      lines.append(beforeSequence).append(one.lastSequence()).append(afterSequence);
    }
    lines.append(System.lineSeparator());
    if (one.lastSequence() >= lastOfBatch || !one.satisfied()) {
      out.print(lines);
      out.flush();
      lines.setLength(0);
    }
    if (!one.satisfied()) {
      err.println("replog: " + AppendedText.describeTimeout(one));
      isAnyLate = true;
    }
  }

  /** Returns whether the write concern of a message was not met in time. */
  synchronized boolean isAnyLate() {
    return isAnyLate;
  }

  /** Returns false for the result of a single message. */
  private boolean beginBatch(Appended first) {
    String json = first.json().strip();
    Matcher range = RANGE.matcher(json);
    if (!range.find()) {
      lastOfBatch = first.lastSequence();
      return false;
    }
    boolean isJson = format == OutputFormat.json;
    beforeSequence = isJson ? json.substring(0, range.start()) + "\"sequence\":" : "";
    afterSequence = isJson ? json.substring(range.end()) : AppendedText.afterSequence(first);
    lastOfBatch = Long.parseLong(range.group(1));
    return true;
  }
}
