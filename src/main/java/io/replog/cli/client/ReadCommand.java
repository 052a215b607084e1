package io.replog.cli.client;

import io.replog.cli.access.ConnectionOptions;
import io.replog.cli.terminal.CheckedOutput;
import io.replog.cli.terminal.ExitCodes;
import io.replog.cli.terminal.OutputFormat;
import io.replog.cli.terminal.ReplogCommand;
import io.replog.cli.terminal.TerminalWriter;
import io.replog.client.ClientException;
import io.replog.client.LogReader;
import io.replog.client.Read;
import io.replog.client.ReplogClient;
import java.io.PrintWriter;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code replog read}. */
@Command(name = "read", description = "Prints the messages on a node, one per line.")
public final class ReadCommand extends ReplogCommand {
  /**
   * Number of messages after which the command checks again that its output can be written. A check
   * flushes the output, which would be slow after each message.
   */
  private static final int CHECK_INTERVAL = 1000;

  /** Read concerns. The names are those of the HTTP API. */
  enum Concern {
    local,
    majority,
    linearizable
  }

  @Mixin private final StartOptions start = new StartOptions();

  @Option(
      names = "--limit",
      paramLabel = "N",
      description = "Maximum number of messages. Default: all.")
  private @Nullable Long limit;

  @Option(
      names = "--concern",
      paramLabel = "local|majority|linearizable",
      description =
          "local (default): all messages on this node, even if uncommitted; majority (default with"
              + " --from and --since): only committed messages, which are never rolled back;"
              + " linearizable: every message that was committed before this read began (active"
              + " master only).")
  private @Nullable Concern concern;

  @Mixin private final ConnectionOptions node = new ConnectionOptions();

  @Option(
      names = "--output",
      paramLabel = "text|json",
      description = "text (default): the messages; json: the response of GET /messages.")
  private OutputFormat output = OutputFormat.text;

  @Override
  public Integer call() throws ClientException {
    if (limit != null && limit < 1) {
      throw usageError("--limit must be 1 or more");
    }
    PrintWriter out = out();
    Read read = new Read(start.from(this), limit, concern == null ? null : concern.name());
    Instant since = start.since(this);
    Long last = start.last(this);
    try (ReplogClient client = node.client()) {
      LogReader log = start.reader(client);
      if (last != null) {
        long count = limit == null ? last : Math.min(limit, last);
        if (output == OutputFormat.json) {
          log.copyLastTo(last, count, read.concern(), TerminalWriter.escaping(out));
          out.println();
          return ExitCodes.DONE;
        }
        String shown = (concern == null ? Concern.local : concern).name();
        read = new Read(log.startOfLast(last, shown), count, shown);
      }
      if (output == OutputFormat.json) {
        log.copyTo(read, since, TerminalWriter.escaping(out));
        out.println();
      } else {
        long[] printed = {0};
        EntryLabels labels = new EntryLabels();
        log.read(
            read,
            since,
            record -> {
              out.write(TerminalWriter.escapeLine(out, labels.textOf(record)));
              out.write('\n');
              if (++printed[0] % CHECK_INTERVAL == 0) {
                CheckedOutput.check(out);
              }
            });
      }
    } finally {
      out.flush();
    }
    return ExitCodes.DONE;
  }
}
