package io.replog.cli.recover;

import io.replog.cli.access.ConnectionOptions;
import io.replog.cli.terminal.CommandFailedException;
import io.replog.cli.terminal.ExitCodes;
import io.replog.cli.terminal.JsonText;
import io.replog.cli.terminal.OutputFormat;
import io.replog.cli.terminal.ReplogCommand;
import io.replog.cli.terminal.Table;
import io.replog.cli.terminal.TerminalWriter;
import io.replog.client.ClientException;
import io.replog.client.LogComparison;
import io.replog.client.ReplogClient;
import io.replog.core.Hash;
import io.replog.storage.disk.FileDisk;
import io.replog.storage.disk.StorageException;
import io.replog.storage.kept.KeptDirectory;
import io.replog.storage.recovery.LogRepair.Repaired;
import io.replog.storage.recovery.LogVerifier;
import io.replog.storage.recovery.VerifyReport;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code replog verify}. */
@Command(
    name = "verify",
    description =
        "Checks that all running nodes have the same log, or with DIR verifies the data directory"
            + " of a stopped node.",
    footer = {
      "",
      "With DIR, the command prints a note for what a power cut leaves in a log, such as a"
          + " stale index, and exits with 0. It exits with 1 if the node was still fetching kept"
          + " files when it stopped, even if it stopped in order.",
      "",
      "With DIR and --output json, the document has whole, lastSequence, hash (null without"
          + " a cluster), entries, segments, bytes, damages[] and notes[]. With --repair-from, it"
          + " also has lostVote, and the changed files in repaired[]."
    })
public final class VerifyCommand extends ReplogCommand {
  private static final String LOST_VOTE =
      "The damage had reached the end of the log, and may have destroyed later entries that this"
          + " node had acknowledged. So the node has lost its vote until it has caught up with an"
          + " active master. If too few nodes with a vote remain for a master to lead, use 'replog"
          + " recover' (docs/operate/recovery.md#a-majority-of-the-disks-is-gone).";

  @Parameters(
      index = "0",
      arity = "0..1",
      paramLabel = "DIR",
      description = "The data directory of a stopped node.")
  private @Nullable Path directory;

  @Option(
      names = "--repair-from",
      paramLabel = "OTHER",
      description =
          "First repair the log in DIR with the entries in OTHER, the data directory of another"
              + " stopped node. OTHER may be damaged in other entries, and stays unchanged.")
  private @Nullable Path repairSource;

  @Mixin private final ConnectionOptions node = new ConnectionOptions();

  @Option(
      names = "--output",
      paramLabel = "text|json",
      description =
          "text (default); json: the result as one JSON document, with --url the response of GET"
              + " /cluster/verify.")
  private OutputFormat output = OutputFormat.text;

  @Override
  public Integer call() throws ClientException {
    if (directory != null && node.hasUrl()) {
      throw usageError("give a data directory, or --url for the running nodes, not both");
    }
    if (directory == null && repairSource != null) {
      throw usageError("--repair-from needs DIR, the data directory to repair");
    }
    PrintWriter out = out();
    return directory == null
        ? verifyNodes(out)
        : verifyDirectory(directory, escapingOut(), escapingErr());
  }

  private int verifyNodes(PrintWriter out) throws ClientException {
    try (ReplogClient client = node.client()) {
      LogComparison equality = client.verify();
      if (output == OutputFormat.json) {
        TerminalWriter.escaping(out).println(equality.json().strip());
      } else {
        print(equality, out);
      }
      return equality.equal() ? ExitCodes.DONE : ExitCodes.FAILED;
    }
  }

  private static void print(LogComparison equality, PrintWriter out) {
    Table table = new Table("NODE", "EQUAL", "FIRST DIFFERENCE>", "HASH");
    for (LogComparison.NodeEquality one : equality.nodes()) {
      Boolean equal = one.equal();
      Long difference = one.firstDifference();
      table.row(
          one.node(),
          equal == null ? "no answer" : equal ? "yes" : "no",
          difference == null ? "-" : difference,
          one.hash() == null ? "-" : one.hash());
    }
    table.print(out);
    out.printf(
        equality.equal()
            ? "All nodes are equal up to sequence %d%n"
            : "Some nodes differ or did not respond (compared up to sequence %d)%n",
        equality.sequence());
  }

  /**
   * Prints the result of the verification and returns the exit code. Each damage is printed on one
   * line with its file and offset.
   */
  private int verifyDirectory(Path data, PrintWriter out, PrintWriter err) {
    if (!Files.isDirectory(data)) {
      throw new CommandFailedException(data + " is not a directory");
    }
    Repaired repaired =
        repairSource == null
            ? new Repaired(List.of(), 0, false)
            : OfflineRepair.repair(data, repairSource);
    VerifyReport report;
    try {
      report = LogVerifier.verify(new FileDisk(data));
    } catch (StorageException e) {
      throw new CommandFailedException(String.valueOf(e.getMessage()));
    }
    if (output == OutputFormat.json) {
      out.println(json(report, repaired));
      return report.damages().isEmpty() ? ExitCodes.DONE : ExitCodes.FAILED;
    }
    for (VerifyReport.Damage damage : report.damages()) {
      err.println("replog: " + damage);
    }
    repaired.files().forEach(file -> out.println("repaired " + file));
    if (repaired.hasLostVote()) {
      out.println(LOST_VOTE);
    }
    report.notes().forEach(out::println);
    Hash hash = report.lastHash();
    out.printf(
        "last sequence %d%nhash %s%n%d intact entries in %d segment%s, %d bytes%n",
        report.lastSequence(),
        hash == null ? "-" : hash,
        report.entries(),
        report.segments(),
        report.segments() == 1 ? "" : "s",
        report.bytes());
    if (report.damages().isEmpty()) {
      out.println("The log is intact");
      return ExitCodes.DONE;
    }
    String kept = new FileDisk(data).describe(KeptDirectory.NAME);
    err.println(
        report.damages().stream().allMatch(damage -> damage.file().equals(kept))
            ? "replog: the kept files are incomplete; delete the damaged ones, and the node fetches"
                + " them at its next start"
            : "replog: the log is damaged; it is intact up to sequence " + report.lastSequence());
    return ExitCodes.FAILED;
  }

  private String json(VerifyReport report, Repaired repaired) {
    Hash hash = report.lastHash();
    Map<String, @Nullable Object> json = new LinkedHashMap<>();
    json.put("whole", report.damages().isEmpty());
    json.put("lastSequence", report.lastSequence());
    json.put("hash", hash == null ? null : hash.toString());
    json.put("entries", report.entries());
    json.put("segments", report.segments());
    json.put("bytes", report.bytes());
    json.put("damages", report.damages().stream().map(VerifyReport.Damage::toString).toList());
    json.put("notes", report.notes());
    if (repairSource != null) {
      json.put("repaired", repaired.files());
      json.put("lostVote", repaired.hasLostVote());
    }
    return JsonText.of(json);
  }
}
