package io.replog.cli.client;

import io.replog.cli.access.ConnectionOptions;
import io.replog.cli.terminal.ExitCodes;
import io.replog.cli.terminal.OutputFormat;
import io.replog.cli.terminal.ReplogCommand;
import io.replog.cli.terminal.TerminalWriter;
import io.replog.client.ClientException;
import io.replog.client.ReplogClient;
import io.replog.client.Trimmed;
import java.io.PrintWriter;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code replog trim}. */
@Command(
    name = "trim",
    description =
        "Permanently deletes old messages on all nodes. Deletes only complete segment files, and"
            + " only messages that every secondary has; so the log may begin before N."
            + " Also gives up these messages in the archive: a restore no longer has them.")
public final class TrimCommand extends ReplogCommand {
  @Option(
      names = "--before",
      paramLabel = "N",
      required = true,
      description = "Sequence of the first message to keep.")
  private long before;

  @Mixin private final ConnectionOptions node = new ConnectionOptions();

  @Option(
      names = "--output",
      paramLabel = "text|json",
      description = "text (default): where the log now begins; json: the response of POST /trim.")
  private OutputFormat output = OutputFormat.text;

  @Override
  public Integer call() throws ClientException {
    if (before < 1) {
      throw usageError("--before must be 1 or more");
    }
    PrintWriter out = escapingOut();
    try (ReplogClient client = node.client()) {
      Trimmed trimmed = client.trim(before);
      if (output == OutputFormat.json) {
        out.println(trimmed.json().strip());
      } else {
        String why =
            trimmed.heldBy() == null ? "" : ", not with " + before + ": " + trimmed.heldBy();
        out.println(
            "The log begins with entry "
                + trimmed.firstSequence()
                + TerminalWriter.escapeLineFeeds(why));
        Long inArchive = trimmed.archiveFirstSequence();
        if (inArchive != null) {
          out.println(
              "The archive begins with entry "
                  + inArchive
                  + (inArchive > 1 ? "; a restore does not have the entries before it" : ""));
        }
      }
    }
    return ExitCodes.DONE;
  }
}
