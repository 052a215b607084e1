package io.replog;

import io.replog.cli.Commands;
import io.replog.config.Settings;
import io.replog.server.NodeServer;
import io.replog.storage.disk.FileDisk;

/** The real program with a {@link FailingDisk}. */
final class FailingDiskNode {
  private FailingDiskNode() {}

  public static void main(String[] args) {
    System.exit(
        Commands.execute(
            new Application(),
            (kind, options) ->
                NodeServer.run(
                    Settings.of(kind, options), data -> new FailingDisk(new FileDisk(data), data)),
            args));
  }
}
