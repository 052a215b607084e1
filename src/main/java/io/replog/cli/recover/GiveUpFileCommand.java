package io.replog.cli.recover;

import io.replog.cli.access.ConnectionOptions;
import io.replog.cli.terminal.CommandFailedException;
import io.replog.cli.terminal.ExitCodes;
import io.replog.cli.terminal.ReplogCommand;
import io.replog.client.ClientException;
import io.replog.client.ReplogClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code replog give-up-file}. */
@Command(
    name = "give-up-file",
    description = {
      "Gives up a kept file that no node and no archive has, so that compaction and new secondaries"
          + " go on. Its entries stay unreadable.",
      "Changes nothing without --accept-data-loss."
    })
public final class GiveUpFileCommand extends ReplogCommand {
  @Parameters(
      paramLabel = "SHA256",
      description = "The file's name, or its path as an error has it.")
  private String file = "";

  @Option(names = "--accept-data-loss", description = "Give the file up.")
  private boolean accepted;

  @Mixin private final ConnectionOptions node = new ConnectionOptions();

  @Override
  public Integer call() throws ClientException {
    String name = file.strip().replaceFirst("^(.*/)?([0-9]+-)?", "");
    if (!name.matches("\\p{XDigit}{64}")) {
      throw usageError(
          "the name of a kept file is 64 hexadecimal digits; 'replog status' shows it");
    }
    if (!accepted) {
      throw new CommandFailedException(
          "nothing was changed; start every node that may have the file, or repeat the command with"
              + " --accept-data-loss to give up its entries");
    }
    try (ReplogClient client = node.client()) {
      client.giveUpFile(name);
    }
    out().println("Gave up kept/" + name + ". Its entries stay unreadable.");
    return ExitCodes.DONE;
  }
}
