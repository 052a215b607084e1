package io.replog;

import io.replog.cli.Commands;
import io.replog.cli.terminal.ExitCodes;
import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;

/**
 * Runs the common client commands in one JVM, so that its class cache has their classes and
 * execution profiles: {@code CommandTraining URL}. The URL is that of an empty master.
 */
public final class CommandTraining {
  private static final List<String> COMMANDS =
      List.of(
          "status",
          "append first",
          "append -",
          "read",
          "read --output json",
          "export",
          "export --file /dev/null",
          "stream create training",
          "stream append training 1",
          "stream read training",
          "stream delete training",
          "status --output json");

  private CommandTraining() {}

  public static void main(String[] args) {
    Locale.setDefault(Locale.ROOT);
    String lines = "a message of the training ".repeat(20) + "\n{\"with\":\"escapes, and ü\"}\n";
    System.setIn(new ByteArrayInputStream(lines.repeat(10_000).getBytes(StandardCharsets.UTF_8)));
    for (String command : COMMANDS) {
      String[] words = (command + " --url " + args[0]).split(" ", -1);
      if (Commands.execute(new Application(), (_, _) -> ExitCodes.USAGE, words) != ExitCodes.DONE) {
        throw new IllegalStateException("the training has failed at: replog " + command);
      }
    }
    System.exit(ExitCodes.DONE);
  }
}
