package io.replog.cli.client;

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
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.Set;
import javax.net.ssl.SSLHandshakeException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code replog erase}. */
@Command(
    name = "erase",
    description = {
      "Removes the data of deleted streams, and what caps and cuts have dropped, from every disk"
          + " and from the archive. Needs compaction.",
      "Exits with 0 once that is proven for the disks and the archive that it lists as checked."
          + " Otherwise it names the obstacle, and says whether the erasure goes on."
    },
    footer = {
      "",
      "The proof is that every node has deleted and fsynced, and that a listing of the"
          + " archive shows no object with erased data. The command warns if the bucket answers a"
          + " deletion with a delete marker. It cannot detect old versions in a storage that"
          + " answers without one.",
      "",
      "After a failure or a restore, an erasure can wait for these obstacles:",
      "",
      "- You have accepted a gap in the archive, from the time before compaction. The"
          + " erasure would remove the record that messages were lost. Save the messages before"
          + " the gap, and then run the trim that the command names.",
      "",
      "- You have undone a trim, or the end of the archive, and so brought messages back."
          + " The erasure would delete them. Export those that you need, and get those from before"
          + " an earlier erasure from a restore. Then run the trim that the command names.",
      "",
      "- A node has a rolled-back file with stream entries. The erasure may not delete the"
          + " file, because it also has messages, or entries from before a restore or recovery."
          + " Save what you need of the file, and delete it.",
      "",
      "- A node has a file kept/*.set-aside. It may be the last copy of entries that you"
          + " have given up, or that a rebuilt catalog lacks. Save the file if you need it, and"
          + " delete it.",
      "",
      "- The archive has objects in damaged/. They may hold erased data, and replog never"
          + " deletes them. Save what you need of them, and delete that directory.",
      "",
      "- An earlier era took appends while this cluster ran. The erasure would delete these"
          + " appends. Stop that era's nodes, and restore what you need. Then delete its pack/ and"
          + " tail/.",
      "",
      "- The archive has a later era, so another cluster seems to have replaced this one."
          + " Erase in that cluster. If the era comes from a drill, delete its objects instead.",
      "",
      "- A fork has lost entries, so the master cannot tell which appends it still needs."
          + " Cut the fork after the loss, or delete it."
    })
public final class EraseCommand extends ReplogCommand {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
  private static final Duration REQUEST_INTERVAL = Duration.ofSeconds(1);
  private static final String GOES_ON = "The erasure goes on, and 'replog status' shows it";
  private static final String UNCONFIRMED =
      "No master has confirmed the request, so the erasure may not have begun. Repeat the command";
  private static final String UNKNOWN =
      "The erasure does not go on after a restore or a recovery. Repeat the command";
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
      description = "How long to wait for a master and for the proof. Default: 10m.")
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
      done = await(client, request(client, deadline, progress), deadline, progress);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new CommandFailedException(
          "interrupted; 'replog status' shows whether the erasure goes on");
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

  /** Repeats the request while no master can take it, and returns the seal. */
  private long request(ReplogClient client, long deadline, Progress progress)
      throws ClientException, InterruptedException {
    while (true) {
      try {
        return client.erase(givesUpHistory);
      } catch (ClientException e) {
        if (!mayPass(e)) {
          throw e;
        }
        waitOn(String.valueOf(e.getMessage()), UNCONFIRMED, deadline, progress);
      }
      Thread.sleep(REQUEST_INTERVAL);
    }
  }

  /** Returns whether an outage or a takeover can be the cause of a failure. */
  private static boolean mayPass(ClientException failure) {
    if (failure instanceof ProblemException refused) {
      int status = refused.problem().status();
      return status >= 500
          || status == 429
          || (status == 421 && !refused.problem().facts().containsKey("active"));
    }
    return !(failure.getCause() instanceof SSLHandshakeException handshake
        && handshake.getCause() instanceof CertificateException);
  }

  private static ErasureStatus await(
      ReplogClient client, long seal, long deadline, Progress progress)
      throws ClientException, InterruptedException {
    while (true) {
      Thread.sleep(POLL_INTERVAL);
      try {
        ErasureStatus now = client.erasure();
        if (now.erasedBefore() >= seal) {
          return now;
        }
        String obstacle = now.waitsFor();
        if (obstacle == null || now.sequence() < seal) {
          waitOn("the master does not know this erasure yet", UNKNOWN, deadline, progress);
        } else {
          waitOn(obstacle, GOES_ON, deadline, progress);
        }
      } catch (ClientException e) {
        if (e instanceof ProblemException refused
            && Set.of(401, 403).contains(refused.problem().status())) {
          throw e;
        }
        waitOn("no master answers: " + e.getMessage(), GOES_ON, deadline, progress);
      }
    }
  }

  /** Shows an obstacle, or fails with it and its consequence once the time is up. */
  private static void waitOn(String obstacle, String outlook, long deadline, Progress progress) {
    String line = TerminalWriter.escapeLineFeeds(obstacle);
    if (System.nanoTime() - deadline >= 0) {
      throw new CommandFailedException("not erased yet: " + line + "\n  " + outlook);
    }
    progress.show(() -> "erasing: " + line);
  }

  private static void report(ErasureStatus done, PrintWriter out) {
    out.println("Erased the stream data that was dead at entry " + done.erasedBefore() + ".");
    out.println("Checked disks: " + String.join(", ", done.checked()));
    if (done.archive() == null) {
      out.println("The cluster has no archive.");
    } else if (done.archiveKeepsVersions()) {
      out.println(
          "NOT erased from the archive "
              + done.archive()
              + ": its bucket keeps versions. The current objects are clean, but the deleted ones"
              + " stay until you or a lifecycle rule remove their versions, and a lock prevents"
              + " both.");
    } else {
      out.println("Checked archive: " + done.archive());
    }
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
