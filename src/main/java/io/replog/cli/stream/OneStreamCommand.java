package io.replog.cli.stream;

import io.replog.cli.access.ConnectionOptions;
import io.replog.cli.terminal.CommandFailedException;
import io.replog.cli.terminal.ExitCodes;
import io.replog.cli.terminal.ReplogCommand;
import io.replog.client.ClientException;
import io.replog.client.Failover;
import io.replog.client.NamedStream;
import io.replog.client.ReplogClient;
import io.replog.core.stream.StreamName;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** Superclass of the commands that work on the stream of a name. */
@Command(mixinStandardHelpOptions = true, sortOptions = false)
abstract class OneStreamCommand extends ReplogCommand {
  @ParentCommand private @Nullable StreamCommand parent;

  @Parameters(index = "0", paramLabel = "NAME", description = "The stream, such as chat/42.")
  private String name = "";

  @Mixin private final ConnectionOptions node = new ConnectionOptions();

  private @Nullable ReplogClient client;

  @Override
  public final Integer call() throws ClientException {
    checkName(name);
    try (ReplogClient opened = node.client()) {
      client = opened;
      run(open(node.failover()));
      return ExitCodes.DONE;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new CommandFailedException("interrupted");
    }
  }

  NamedStream open(Failover failover) {
    return client().stream(name, failover);
  }

  abstract void run(NamedStream stream) throws ClientException, InterruptedException;

  final String name() {
    return name;
  }

  final ReplogClient client() {
    return Objects.requireNonNull(client);
  }

  final StreamCommand parent() {
    return Objects.requireNonNull(parent);
  }

  /** Returns another stream of the cluster. */
  final NamedStream other(String otherName) {
    checkName(otherName);
    return client().stream(otherName, node.failover());
  }

  private void checkName(String given) {
    try {
      var _ = StreamName.check(given);
    } catch (IllegalArgumentException e) {
      throw usageError(String.valueOf(e.getMessage()));
    }
  }

  /** Returns the value of an option, if a header can carry it. */
  final String headerValue(String option, String value) {
    if (!value.matches("[!-~][ -~]*")) {
      throw usageError(option + " is '" + value + "'; it must be printable ASCII, and not empty");
    }
    return value;
  }
}
