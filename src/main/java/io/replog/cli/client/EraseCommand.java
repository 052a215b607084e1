package io.replog.cli.client;

import static java.util.Objects.requireNonNullElse;

import io.replog.cli.access.ConnectionOptions;
import io.replog.cli.terminal.CommandFailedException;
import io.replog.cli.terminal.ExitCodes;
import io.replog.cli.terminal.OutputFormat;
import io.replog.cli.terminal.Progress;
import io.replog.cli.terminal.ReplogCommand;
import io.replog.cli.terminal.TerminalWriter;
import io.replog.client.ClientException;
import io.replog.client.ErasureStatus;
import io.replog.client.ProblemException;
import io.replog.client.ReplogClient;
import io.replog.config.SettingType;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code replog erase}. */
@Command(
    name = "erase",
    description = {
      "Removes the data of deleted streams, and what caps and cuts have dropped, from every disk"
          + " and from the archive. Needs compaction.",
      "Exits with 0 once that is proven. Otherwise it names the obstacle, and the erasure goes on."
    })
public final class EraseCommand extends ReplogCommand {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
  private static final SettingType<Duration> WAIT =
      SettingType.duration(Duration.ZERO, Duration.ofDays(30));

  @Option(
      names = "--give-up-history",
      description =
          "Agree that the archive loses all earlier restore points. It keeps the live data.")
  private boolean givesUpHistory;

  @Option(
      names = "--wait",
      paramLabel = "TIME",
      description = "How long to wait for the proof. Default: 10m.")
  private String patience = "10m";

  @Mixin private final ConnectionOptions node = new ConnectionOptions();

  @Option(
      names = "--output",
      paramLabel = "text|json",
      description = "text (default); json: the response of GET /erase, after a success.")
  private OutputFormat output = OutputFormat.text;

  @Override
  public Integer call() throws ClientException {
    long deadline = System.nanoTime() + WAIT.require("--wait", patience).toNanos();
    Progress progress = new Progress(err());
    ErasureStatus done;
    try (ReplogClient client = node.client()) {
      done = await(client, client.erase(givesUpHistory), deadline, progress);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new CommandFailedException("interrupted; the erasure goes on");
    } finally {
      progress.clear();
    }
    if (output == OutputFormat.json) {
      escapingOut().println(done.json().strip());
    } else {
      report(done, escapingOut());
    }
    return ExitCodes.DONE;
  }

  private static ErasureStatus await(
      ReplogClient client, long seal, long deadline, Progress progress)
      throws ClientException, InterruptedException {
    while (true) {
      Thread.sleep(POLL_INTERVAL);
      String obstacle;
      try {
        ErasureStatus now = client.erasure();
        if (now.erasedBefore() >= seal) {
          return now;
        }
        obstacle =
            requireNonNullElse(
                now.waitsFor(),
                "the master does not know this erasure yet; after a restore or a recovery, repeat"
                    + " the command");
      } catch (ClientException e) {
        if (e instanceof ProblemException refused
            && Set.of(401, 403).contains(refused.problem().status())) {
          throw e;
        }
        obstacle = "no master answers: " + e.getMessage();
      }
      String line = TerminalWriter.escapeLineFeeds(obstacle);
      if (System.nanoTime() - deadline >= 0) {
        throw new CommandFailedException(
            "not erased yet: " + line + "\n  The erasure goes on, and 'replog status' shows it");
      }
      progress.show(() -> "erasing: " + line);
    }
  }

  private static void report(ErasureStatus done, PrintWriter out) {
    out.println("Erased the stream data that was dead at entry " + done.erasedBefore() + ".");
    out.println("Checked disks: " + String.join(", ", done.checked()));
    out.println(
        done.archive() == null
            ? "The cluster has no archive."
            : "Checked archive: " + done.archive());
    if (!done.unchecked().isEmpty()) {
      out.println(
          "NOT checked, so start them or destroy their disks: "
              + String.join(", ", done.unchecked()));
    }
    out.println("Still stored: messages, and what a live fork inherits, with its source's name.");
    out.println(
        "Out of reach: exports, a bucket's old versions, former archives, snapshots, freed disk"
            + " blocks, the disks of departed nodes, and names in log output.");
  }
}
