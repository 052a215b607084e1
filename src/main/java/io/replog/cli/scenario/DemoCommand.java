package io.replog.cli.scenario;

import io.replog.cli.terminal.ReplogCommand;
import io.replog.client.ClientException;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code replog demo}: an easy to find name for the scenario {@code acceptance}. */
@Command(
    name = "demo",
    description =
        "Demonstrates write concerns: starts a temporary cluster with one secondary down, appends"
            + " with w=1, 2 and 3, starts the secondary, and checks the result of each step. Same"
            + " as 'scenario acceptance'.",
    footer = {
      "",
      "'replog help scenario' describes the document of --output json.",
      "",
      "Exit codes: 0 all steps passed, 1 a step failed, 2 invalid usage. The cluster and its data"
          + " are deleted at the end, also after Ctrl-C."
    })
public final class DemoCommand extends ReplogCommand {
  private static final String NAME = "acceptance";

  @Mixin private final ScenarioOptions options = new ScenarioOptions();

  @Override
  public Integer call()
      throws IOException, InterruptedException, BadScriptException, ClientException {
    Scenario scenario = ScenarioReader.read(NAME, ScenarioFiles.text(NAME), options.pace());
    ScenarioRun run = options.run(out());
    run.checkPort(this, scenario);
    return run.onTemporaryCluster(scenario);
  }
}
