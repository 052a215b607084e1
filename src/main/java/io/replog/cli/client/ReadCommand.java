package io.replog.cli.client;

import io.replog.cli.access.ConnectionOptions;
import io.replog.cli.terminal.CheckedOutput;
import io.replog.cli.terminal.ExitCodes;
import io.replog.cli.terminal.OutputFormat;
import io.replog.cli.terminal.ReplogCommand;
import io.replog.cli.terminal.TerminalWriter;
import io.replog.cli.terminal.Utf8Output;
import io.replog.client.ClientException;
import io.replog.client.LogReader;
import io.replog.client.Read;
import io.replog.client.ReplogClient;
import java.io.ByteArrayOutputStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code replog read}. */
@Command(name = "read", description = "Prints the messages on a node, one per line.")
public final class ReadCommand extends ReplogCommand {
  private static final int BLOCK_BYTES = 1 << 16;
  private static final int BLOCK_MESSAGES = 1000;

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
        printMessages(log, read, since, out);
      }
    } finally {
      out.flush();
    }
    return ExitCodes.DONE;
  }

  /** Prints in blocks, and ends after the first block that cannot be written. */
  private static void printMessages(
      LogReader log, Read read, @Nullable Instant since, PrintWriter out) throws ClientException {
    EntryLabels labels = new EntryLabels();
    ByteArrayOutputStream block = new ByteArrayOutputStream();
    long[] printed = {0};
    try {
      log.read(
          read,
          since,
          record -> {
            String text = TerminalWriter.escapeLine(out, labels.textOf(record));
            block.writeBytes(text.getBytes(StandardCharsets.UTF_8));
            block.write('\n');
            if (++printed[0] % BLOCK_MESSAGES == 0 || block.size() >= BLOCK_BYTES) {
              Utf8Output.print(out, block.toByteArray());
              block.reset();
              CheckedOutput.check(out);
            }
          });
    } finally {
      Utf8Output.print(out, block.toByteArray());
    }
  }
}
