package io.replog.cli.cluster;

import io.replog.cli.terminal.TerminalWriter;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Help.Ansi.IStyle;
import picocli.CommandLine.Help.Ansi.Style;

/**
 * Prints what a {@link NodeProcess} has written to its log file, line by line and with the node id
 * as prefix. Hides lines of the levels TRACE, DEBUG and INFO unless {@code verbose} is set. Nodes
 * write to a file instead of a pipe because a full pipe would block them.
 */
final class NodeOutputPrinter {
  private static final Pattern BELOW_WARNING =
      Pattern.compile(
          "\\d{4}-\\d\\d-\\d\\dT\\S+ (?:TRACE|DEBUG|INFO) "
              + "|\\{\"time\":\"[^\"]+\",\"level\":\"(?:TRACE|DEBUG|INFO)\"");
  private static final int MAX_AT_ONCE = 1 << 18;
  private static final IStyle[] COLORS = {
    Style.fg_cyan, Style.fg_magenta, Style.fg_blue, Style.fg_green, Style.fg_yellow
  };

  private final Path file;
  private final String prefix;
  private final boolean verbose;
  private long position;

  /** Whether {@link #position} is in the {@linkplain #previous previous} file. */
  private boolean isInPrevious;

  /** Whether the end of the last line has not been read yet, because the line is too long. */
  private boolean lineContinues;

  private boolean lineHidden;

  /**
   * @param position offset in the file at which to start, in bytes
   * @param colorIndex selects the color of the node id; from 0, any value is valid
   * @param verbose whether to print the lines of all levels
   */
  NodeOutputPrinter(Path file, long position, String id, int colorIndex, boolean verbose) {
    this.file = file;
    this.position = position;
    this.verbose = verbose;
    IStyle color = COLORS[colorIndex % COLORS.length];
    this.prefix = Ansi.AUTO.enabled() ? color.on() + id + color.off() + " | " : id + " | ";
  }

  /** Returns the file that has the older lines of a log file. */
  static Path previous(Path file) {
    return file.resolveSibling(file.getFileName() + ".1");
  }

  /** Moves the content of the log file to the previous file. */
  interface Rotation {
    void run() throws IOException;
  }

  /** Runs a rotation between two reads. Any thread may call this method. */
  synchronized void rotate(Rotation rotation) throws IOException {
    rotation.run();
    position = isInPrevious ? 0 : position;
    isInPrevious = true;
  }

  /**
   * Prints up to 256 KiB of new complete lines, and a longer line in parts. Returns true if the
   * file may contain more.
   */
  boolean printNewLines(PrintWriter out) throws IOException {
    Piece piece = read(); // a terminal that blocks must not hold up a rotation
    piece.text().lines().forEach(line -> print(out, line));
    lineContinues = piece.isPart() || (lineContinues && piece.text().isEmpty());
    return piece.hasMore();
  }

  private record Piece(String text, boolean isPart, boolean hasMore) {}

  private synchronized Piece read() throws IOException {
    if (isInPrevious) {
      Piece rest = Files.isRegularFile(previous(file)) ? read(previous(file)) : null;
      if (rest != null && !rest.text().isEmpty()) {
        return new Piece(rest.text(), rest.isPart(), true);
      }
      isInPrevious = false;
      position = 0;
    }
    return read(file);
  }

  private Piece read(Path source) throws IOException {
    byte[] bytes;
    try (RandomAccessFile log = new RandomAccessFile(source.toFile(), "r")) {
      position = Math.min(position, log.length()); // logrotate truncates files
      log.seek(position);
      bytes = new byte[(int) Math.min(MAX_AT_ONCE, Math.max(0, log.length() - position))];
      log.readFully(bytes);
    }
    int end = bytes.length;
    while (end > 0 && bytes[end - 1] != '\n') {
      end--;
    }
    boolean isPart = end == 0 && bytes.length == MAX_AT_ONCE;
    end = isPart ? bytes.length : end;
    position += end;
    return new Piece(
        new String(bytes, 0, end, StandardCharsets.UTF_8), isPart, bytes.length == MAX_AT_ONCE);
  }

  private void print(PrintWriter out, String line) {
    if (!lineContinues) {
      lineHidden = !verbose && BELOW_WARNING.matcher(line).lookingAt();
    }
    lineContinues = false;
    if (!lineHidden) {
      out.println(prefix + TerminalWriter.escapeLine(out, line));
    }
  }
}
