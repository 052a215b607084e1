package io.replog.cli.cluster;

import io.replog.cli.terminal.SettingFlags;
import io.replog.config.NodeKind;
import io.replog.config.NodeRunner;
import io.replog.config.Property;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/**
 * Superclass of {@link MasterCommand} and {@link SecondaryCommand}. Their options are the flags of
 * the settings. The {@link NodeRunner} validates them together with the environment variables.
 */
@Command
abstract class NodeCommand implements Callable<Integer> {
  private final NodeKind kind;
  private final NodeRunner runner;
  private final SettingFlags flags = new SettingFlags();

  NodeCommand(NodeKind kind, NodeRunner runner) {
    this.kind = kind;
    this.runner = runner;
  }

  @Spec
  final void addFlags(CommandSpec command) {
    flags.addTo(command, Property.withFlagOf(kind));
  }

  @Override
  public final Integer call() {
    return runner.run(kind, flags.given());
  }
}
