package io.replog.cli.client;

import io.replog.cli.access.ConnectionOptions;
import io.replog.cli.terminal.ExitCodes;
import io.replog.cli.terminal.OutputFormat;
import io.replog.cli.terminal.ReplogCommand;
import io.replog.cli.terminal.TerminalWriter;
import io.replog.client.ArchiveStatus;
import io.replog.client.AtRisk;
import io.replog.client.ClientException;
import io.replog.client.ReplogClient;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code replog at-risk}. */
@Command(
    name = "at-risk",
    description =
        "Tells which entries would be lost if these nodes failed now and never came back, and"
            + " whether the others could still take appends. A standby's copy does not count. Ask"
            + " the active master.")
public final class AtRiskCommand extends ReplogCommand {
  @Parameters(paramLabel = "NODE", arity = "1..*", description = "The nodes that fail together.")
  private List<String> nodes = new ArrayList<>();

  @Mixin private final ConnectionOptions node = new ConnectionOptions();

  @Option(
      names = "--output",
      paramLabel = "text|json",
      description = "text (default): a sentence; json: the response of GET /cluster/at-risk.")
  private OutputFormat output = OutputFormat.text;

  @Override
  public Integer call() throws ClientException {
    PrintWriter out = escapingOut();
    try (ReplogClient client = node.client()) {
      AtRisk atRisk = client.atRisk(nodes);
      out.println(
          output == OutputFormat.json
              ? atRisk.json().strip()
              : TerminalWriter.escapeLineFeeds(
                  sentence(String.join(" and ", atRisk.without()), outcome(atRisk))));
      if (output == OutputFormat.text) {
        atRisk
            .missingFiles()
            .forEach(
                (id, count) ->
                    out.printf(
                        "%s lacks %d kept file%s.%n",
                        TerminalWriter.escapeLineFeeds(id), count, count == 1 ? "" : "s"));
        printArchive(atRisk.archive(), true, out);
      }
    }
    return ExitCodes.DONE;
  }

  /**
   * @param nodes names of the lost nodes
   * @param outcome what their loss would cost, from {@link #outcome}
   */
  static String sentence(String nodes, String outcome) {
    return "If %s were lost now, %s.".formatted(nodes, outcome);
  }

  static void printArchive(@Nullable ArchiveStatus archive, boolean withError, PrintWriter out) {
    if (archive == null) {
      return;
    }
    Long last = archive.archivedSequence();
    Long lagMs = archive.lagMs();
    List<AtRisk.Range> gaps = archive.gaps();
    String lacking =
        gaps.stream()
            .map(gap -> gap.from() == gap.to() ? "" + gap.from() : gap.from() + " to " + gap.to())
            .collect(Collectors.joining(", "));
    String state =
        last == null || lagMs == null
            ? "is in an unknown state"
            : "has the log up to entry %d%s, and is %d s behind"
                .formatted(
                    last,
                    gaps.isEmpty() ? "" : " except for " + lacking,
                    Math.ceilDiv(lagMs, 1000));
    String error =
        archive.lastError() == null || !withError ? "" : " Last error: " + archive.lastError();
    out.println(
        TerminalWriter.escapeLine(
            out, "%s %s.%s".formatted(("The archive " + archive.url()).strip(), state, error)));
  }

  static String outcome(AtRisk atRisk) {
    String appends =
        atRisk.readOnly() ? "appends would stop" : "appends with w=majority would go on";
    if (atRisk.lost().isEmpty()) {
      return "no entry would be lost, %s %s".formatted(atRisk.readOnly() ? "but" : "and", appends);
    }
    return "%s would be lost (%s), %s %s"
        .formatted(
            atRisk.lost().stream().map(AtRiskCommand::entries).collect(Collectors.joining(", ")),
            acknowledged(atRisk),
            atRisk.readOnly() ? "and" : "but",
            appends);
  }

  private static String acknowledged(AtRisk atRisk) {
    boolean none = atRisk.answered() == 0;
    return atRisk.lost().stream().mapToLong(AtRiskCommand::count).sum() == 1
        ? (none ? "not acknowledged" : "acknowledged")
        : (none ? "none" : atRisk.answered()) + " of them acknowledged";
  }

  private static long count(AtRisk.Range range) {
    return range.to() - range.from() + 1;
  }

  private static String entries(AtRisk.Range range) {
    long count = count(range);
    return count == 1
        ? "entry " + range.from()
        : "entries %d %s %d".formatted(range.from(), count == 2 ? "and" : "to", range.to());
  }
}
