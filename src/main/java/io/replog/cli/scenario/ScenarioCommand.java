package io.replog.cli.scenario;

import io.replog.cli.access.ConnectionOptions;
import io.replog.cli.terminal.ExitCodes;
import io.replog.cli.terminal.ReplogCommand;
import io.replog.cli.terminal.Table;
import io.replog.client.ClientException;
import io.replog.config.Settings;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.URI;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code replog scenario}. */
@Command(
    name = "scenario",
    description =
        "Runs a fault injection scenario on a cluster and checks the result of each step. Without"
            + " --url, starts a temporary cluster with one process per node.",
    footer = {
      "",
      "docs/reference/scenarios.md describes the script format. Exit codes: 0 all steps passed, 1 a"
          + " step failed, 2 invalid usage or an invalid script. A temporary cluster and its data"
          + " are deleted at the end, also after Ctrl-C.",
      "",
      "With --output json, the document has scenario, title, the verdict (PASSED or"
          + " FAILED), and the steps in order. 'held' counts the steps that were checked and as"
          + " expected. Each step has these fields:",
      "  line      the line of the script; 0 for the steps that begin every play",
      "  step      the step in words",
      "  checked   whether the step could have failed",
      "  held      whether it was as expected",
      "  expected  the expected result; null if the script expects nothing",
      "  seen      the real result",
      "  atMs      when the step ended, since the beginning of the play",
      "  tookMs    how long the step took"
    })
public final class ScenarioCommand extends ReplogCommand {
  /** The scenarios that a shell completes. */
  static final class BuiltIn implements Iterable<String> {
    @Override
    public Iterator<String> iterator() {
      return ScenarioFiles.NAMES.iterator();
    }
  }

  @Parameters(
      index = "0",
      arity = "0..1",
      paramLabel = "NAME|FILE",
      completionCandidates = BuiltIn.class,
      description = "A built-in scenario (see --list), or a YAML file.")
  private @Nullable String name;

  @Option(names = "--list", description = "List the built-in scenarios.")
  private boolean list;

  @Option(names = "--show", description = "Print the script instead of running it.")
  private boolean show;

  @Option(
      names = "--url",
      paramLabel = "URL[,URL]",
      split = ",",
      description =
          "Run on an existing cluster. Give the URLs of all masters, or of any node if there is"
              + " only one master. The messages stay in the log.")
  private List<String> urls = List.of();

  @Mixin private final ScenarioOptions options = new ScenarioOptions();

  @Override
  public Integer call() throws IOException, InterruptedException, ClientException {
    PrintWriter out = out();
    try {
      if (list) {
        list(out);
        return ExitCodes.DONE;
      }
      if (name == null) {
        throw usageError("a NAME or FILE is required; --list shows the names");
      }
      String text = ScenarioFiles.text(name);
      if (show) {
        PrintWriter escaping = escapingOut();
        escaping.print(text);
        escaping.flush();
        return ExitCodes.DONE;
      }
      ScenarioRun run = options.run(out);
      List<URI> given = urls.stream().flatMap(url -> Settings.urls(url).stream()).toList();
      if (given.isEmpty()) {
        Scenario scenario = ScenarioReader.read(name, text, options.pace());
        run.checkPort(this, scenario);
        return run.onTemporaryCluster(scenario);
      }
      ConnectionOptions.checkEncryption(given, err());
      ExistingCluster cluster = ExistingCluster.at(given);
      Scenario scenario = ScenarioReader.read(name, cluster.adapt(text), options.pace());
      run.checkPort(this, scenario);
      return run.onExistingCluster(cluster, scenario);
    } catch (BadScriptException e) {
      escapingErr().println("replog: " + e.getMessage());
      return ExitCodes.USAGE;
    }
  }

  private static void list(PrintWriter out) throws BadScriptException {
    Table table = new Table("NAME", "SHOWS");
    for (String one : ScenarioFiles.NAMES) {
      table.row(one, ScenarioReader.read(one, ScenarioFiles.text(one), 1).title());
    }
    table.print(out);
  }
}
