package io.replog.cli.client;

import io.replog.cli.access.ConnectionOptions;
import io.replog.cli.terminal.ExitCodes;
import io.replog.cli.terminal.Failure;
import io.replog.cli.terminal.OutputFormat;
import io.replog.cli.terminal.ReplogCommand;
import io.replog.cli.terminal.TerminalWriter;
import io.replog.client.ClientException;
import io.replog.client.LogReader;
import io.replog.client.LogRecord;
import io.replog.client.ReplogClient;
import io.replog.client.TailListener;
import java.io.PrintWriter;
import java.time.Instant;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code replog tail}. */
@Command(
    name = "tail",
    description =
        "Prints the messages of the log and then each new message, until Ctrl-C. After a lost"
            + " connection it continues after the last printed message, and reports if printed"
            + " messages were rolled back.",
    footer = {
      "",
      "The command connects again if its connection breaks or is silent for 30 s, or if its"
          + " node is far behind or has no master. It then takes the next URL, if it has several."
          + " It misses no message."
    })
public final class TailCommand extends ReplogCommand {
  /** Read concerns. The names are those of the HTTP API. */
  enum Concern {
    local,
    majority
  }

  @Mixin private final StartOptions start = new StartOptions();

  @Option(
      names = "--concern",
      paramLabel = "local|majority",
      description =
          "majority (default): only committed messages, which are never rolled back; local: all"
              + " messages on this node, even if uncommitted.")
  private Concern concern = Concern.majority;

  @Mixin private final ConnectionOptions node = new ConnectionOptions();

  @Option(
      names = "--output",
      paramLabel = "text|json",
      description = "text (default): the messages; json: one JSON document per message.")
  private OutputFormat output = OutputFormat.text;

  @Override
  public Integer call() throws ClientException {
    long from = start.from(this);
    Instant since = start.since(this);
    Printer printer = new Printer(out(), escapingErr(), output, new EntryLabels());
    Long last = start.last(this);
    try (ReplogClient client = node.client()) {
      LogReader log = start.reader(client);
      if (last != null) {
        from = log.startOfLast(last, concern.name());
      }
      if (since == null) {
        log.tail(from, concern.name(), printer);
      } else {
        log.tailSince(since, concern.name(), printer);
      }
    }
    return ExitCodes.DONE;
  }

  /**
   * Prints messages on the standard output, and rollbacks and lost connections on the standard
   * error.
   */
  private record Printer(PrintWriter out, PrintWriter err, OutputFormat output, EntryLabels labels)
      implements TailListener {
    @Override
    public boolean onEntry(LogRecord entry) {
      out.println(
          TerminalWriter.escapeLine(
              out, output == OutputFormat.json ? entry.json() : labels.textOf(entry)));
      return !out.checkError(); // stop if the reader of the pipe has closed it
    }

    @Override
    public void onDisconnected(ClientException reason) {
      err.println("replog: " + Failure.message(reason) + "; reconnecting");
    }

    @Override
    public void onNewCause(ClientException cause) {
      err.println(
          "replog: the outage has a new cause: " + Failure.message(cause) + "; reconnecting");
    }

    @Override
    public void onRolledBack(long first, long last) {
      err.println(
          first == last
              ? "replog: entry %d was rolled back; printing the entries that replaced it"
                  .formatted(first)
              : "replog: entries %d to %d were rolled back; printing the entries that replaced them"
                  .formatted(first, last));
    }

    @Override
    public void onOtherCluster() {
      err.println(
          "replog: the node now belongs to another cluster; printing its log from the beginning");
    }
  }
}
