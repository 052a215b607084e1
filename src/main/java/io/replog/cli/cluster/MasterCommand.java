package io.replog.cli.cluster;

import io.replog.config.NodeKind;
import io.replog.config.NodeRunner;
import picocli.CommandLine.Command;

/** {@code replog master}. */
@Command(
    name = "master",
    description =
        "Starts a master. A second master with the same secondaries and another id becomes a"
            + " standby.")
public final class MasterCommand extends NodeCommand {
  public MasterCommand(NodeRunner runner) {
    super(NodeKind.MASTER, runner);
  }
}
