package io.replog.cli.client;

import io.replog.cli.access.ConnectionOptions;
import io.replog.cli.terminal.CommandFailedException;
import io.replog.cli.terminal.ExitCodes;
import io.replog.cli.terminal.Failure;
import io.replog.cli.terminal.OutputFormat;
import io.replog.cli.terminal.Progress;
import io.replog.cli.terminal.ReplogCommand;
import io.replog.cli.terminal.TerminalWriter;
import io.replog.client.ClientException;
import io.replog.client.ProblemException;
import io.replog.client.ReplogClient;
import io.replog.client.Trimmed;
import io.replog.config.SettingType;
import java.io.PrintWriter;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code replog trim}. */
@Command(
    name = "trim",
    description =
        "Permanently deletes old messages on all nodes. Deletes only complete segment files, and"
            + " only messages that every secondary has, unless the master has left that secondary"
            + " behind; so the log may begin before N. Also gives up these messages in the archive:"
            + " a restore no longer has them. Exits with 1 if the trim is unfinished after --wait.",
    footer = {
      "",
      "If the log still begins before N, the command says why, and exits with 0. It stops"
          + " at a live stream whose only copy the archive has: delete that stream first. While a"
          + " new master still fetches kept files, a trim waits for the files with the messages"
          + " that it deletes.",
      "",
      "If the master or the archive does not answer, the command exits with 1, but the trim"
          + " may go on. An unfinished trim is not cancelled: only a restart of the master or a"
          + " takeover stops it. Repeat the command to finish the trim, and to see its result.",
      "",
      "To delete old messages continually, set replog.retention.bytes or"
          + " replog.retention.age on the masters. The master applies them every 10 s. It searches"
          + " for old entries less often, because that search reads the log: the time between two"
          + " searches is 1 %% of the age.",
      "",
      "The age counts back from the last write. The master also writes by itself: when a"
          + " stream expires, a read renews a TTL, a cap on age cuts a stream, or an erasure"
          + " begins. With compaction, it also writes when a disk is nearly full, so that old"
          + " idempotency keys expire.",
      "",
      "An entry keeps its age across restarts, but does not age while the cluster is"
          + " stopped, or while the master's machine sleeps. Each restart or takeover keeps"
          + " entries longer."
    })
public final class TrimCommand extends ReplogCommand {
  private static final SettingType<Duration> WAIT =
      SettingType.duration(Duration.ZERO, Duration.ofDays(30));

  @Option(
      names = "--before",
      paramLabel = "N",
      required = true,
      description = "Sequence of the first message to keep.")
  private long before;

  @Option(
      names = "--wait",
      paramLabel = "TIME",
      description = "How long to wait for the steps of compaction. Default: 30s.")
  private String patience = "30s";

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
    long deadline = System.nanoTime() + WAIT.require("--wait", patience).toNanos();
    PrintWriter out = escapingOut();
    try (ReplogClient client = node.client()) {
      Trimmed trimmed = trim(client, deadline);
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
      if (trimmed.isUnfinished()) {
        throw new CommandFailedException(
            "the trim is unfinished, and goes on: the master deletes these messages as soon as it"
                + " can. Repeat the command to see the result, also after a change of master");
      }
    }
    return ExitCodes.DONE;
  }

  /** Each request waits some seconds at the master. */
  private Trimmed trim(ReplogClient client, long deadline) throws ClientException {
    Progress progress = new Progress(err());
    boolean hasBegun = false;
    try {
      while (true) {
        Trimmed trimmed = client.trim(before);
        if (!trimmed.isUnfinished() || System.nanoTime() - deadline >= 0) {
          return trimmed;
        }
        hasBegun = true;
        progress.show(() -> TerminalWriter.escapeLineFeeds(String.valueOf(trimmed.heldBy())));
      }
    } catch (ClientException e) {
      boolean mayHaveBegun =
          e.isOutcomeUnknown()
              || (e instanceof ProblemException refused && refused.problem().status() >= 500);
      if (!hasBegun && !mayHaveBegun) {
        throw e;
      }
      throw new CommandFailedException(
          Failure.text(e)
              + "\n  The trim may go on nevertheless. Repeat the command to see the result");
    } finally {
      progress.clear();
    }
  }
}
