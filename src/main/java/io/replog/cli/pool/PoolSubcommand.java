package io.replog.cli.pool;

import io.replog.cli.access.ConnectionOptions;
import io.replog.cli.terminal.ExitCodes;
import io.replog.cli.terminal.OutputFormat;
import io.replog.cli.terminal.ReplogCommand;
import io.replog.client.ClientException;
import io.replog.client.Limits;
import io.replog.client.ReplogClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Superclass of the commands of {@code replog pool}. */
@Command(mixinStandardHelpOptions = true, sortOptions = false)
abstract class PoolSubcommand extends ReplogCommand {
  @Mixin private final ConnectionOptions node = new ConnectionOptions();

  @Option(
      names = "--output",
      paramLabel = "text|json",
      description = "text (default); json: one JSON document.")
  private OutputFormat output = OutputFormat.text;

  @Override
  public final Integer call() throws ClientException {
    try (var client =
        new ReplogClient(node.url(), Limits.DEFAULT, node::credentials, node.failover())) {
      run(client);
      return ExitCodes.DONE;
    }
  }

  abstract void run(ReplogClient client) throws ClientException;

  /**
   * Returns the longest prefix whose pool has a stream. A name may have {@code *}, a prefix not.
   */
  static String prefixFor(String stream) {
    int star = stream.indexOf('*');
    return star < 0 ? stream : stream.substring(0, star);
  }

  /** Prints a result in the form that the user has chosen. */
  final void print(String json, Runnable asText) {
    if (output == OutputFormat.json) {
      escapingOut().println(json.strip());
    } else {
      asText.run();
    }
  }
}
