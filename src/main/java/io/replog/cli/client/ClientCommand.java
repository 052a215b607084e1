package io.replog.cli.client;

import io.replog.cli.access.ConnectionOptions;
import io.replog.cli.terminal.OutputFormat;
import io.replog.cli.terminal.ReplogCommand;
import io.replog.cli.terminal.StandardStreams;
import io.replog.cli.terminal.TerminalWriter;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.jline.terminal.Terminal;
import org.jline.terminal.TerminalBuilder;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code replog client}. */
@Command(
    name = "client",
    description =
        "Appends each line that you type as a message, and shows the log and the cluster. Has"
            + " history and completion in a terminal; also reads lines from a file or a pipe.",
    footer = {
      "",
      "Input lines:",
      "  TEXT                 appends the message",
      "  w=N TEXT             appends it and waits for N nodes; or w=majority, w=all",
      "  w= TEXT              appends TEXT even if it is a command, such as 'w= list'",
      "  list, list master, list1 or list sub1, list2 or list sub2, ..., list NAME",
      "                       prints the messages on a node",
      "  status, help, quit or exit",
      "",
      "The command retries safely by itself. It keeps a history in ~/.replog_history.",
      "",
      "Exit codes with a file or a pipe: 0 all lines succeeded, 1 a line failed, 3 all were"
          + " appended, but a write concern was not met in time."
    })
public final class ClientCommand extends ReplogCommand {
  private final InputStream in;
  private final BooleanSupplier typed;

  @Mixin private final ConnectionOptions node = new ConnectionOptions();

  @Option(
      names = "--timeout",
      paramLabel = "MS",
      description = "How long an append waits for its write concern. Default: no limit.")
  private @Nullable Long timeoutMs;

  @Option(
      names = "--output",
      paramLabel = "text|json",
      description =
          "text (default); json: the node's response to each line, one JSON document per line.")
  private OutputFormat output = OutputFormat.text;

  public ClientCommand() {
    this(System.in, StandardStreams::isTerminal);
  }

  /**
   * @param typed true if the user types the lines in a terminal; false to read them from {@code in}
   */
  public ClientCommand(InputStream in, BooleanSupplier typed) {
    this.in = in;
    this.typed = typed;
  }

  @Override
  public Integer call() throws IOException {
    if (timeoutMs != null && timeoutMs < 0) {
      throw usageError("--timeout is " + timeoutMs + "; it must be whole milliseconds, 0 or more");
    }
    Duration timeout = timeoutMs == null ? null : Duration.ofMillis(timeoutMs);
    if (typed.getAsBoolean()) {
      // JLine would discard what the user has typed ahead, to ask the terminal about graphemes
      try (Terminal terminal =
          TerminalBuilder.builder().dumb(true).graphemeCluster(false).build()) {
        TerminalLines lines = new TerminalLines(terminal, TerminalLines.history());
        PrintWriter screen = new TerminalWriter(lines.writer());
        return run(lines, timeout, screen, screen);
      }
    }
    return run(new PipedLines(in), timeout, out(), err());
  }

  private int run(LineSource lines, @Nullable Duration timeout, PrintWriter out, PrintWriter err) {
    try (var session = new ClientSession(node::client, timeout, output, out, err)) {
      return session.run(lines);
    }
  }
}
