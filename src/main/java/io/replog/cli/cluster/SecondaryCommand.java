package io.replog.cli.cluster;

import io.replog.config.NodeKind;
import io.replog.config.NodeRunner;
import picocli.CommandLine.Command;

/** {@code replog secondary}. */
@Command(name = "secondary", description = "Starts a secondary, which replicates the master's log.")
public final class SecondaryCommand extends NodeCommand {
  public SecondaryCommand(NodeRunner runner) {
    super(NodeKind.SECONDARY, runner);
  }
}
