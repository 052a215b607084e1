package io.replog;

import io.replog.cli.Commands;
import io.replog.cli.terminal.ExitCodes;
import io.replog.config.NodeKind;
import io.replog.config.Property;
import io.replog.config.Release;
import io.replog.config.Settings;
import io.replog.server.NodeServer;
import io.replog.storage.disk.FileDisk;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * The main class and top-level command. It loads no Micronaut classes, so that a command that only
 * talks to a cluster starts fast. A command that runs a node creates its own application context.
 *
 * <p>Exit codes: 0 success, 1 failure, 2 wrong usage, 3 the message is in the log but its write
 * concern was not met in time.
 */
@Command(
    name = "replog",
    description = "A replicated log: one master, its secondaries, every message in one order.",
    mixinStandardHelpOptions = true,
    versionProvider = Application.Version.class)
public final class Application implements Callable<Integer> {
  @Spec private @Nullable CommandSpec spec;

  /**
   * Runs a command. All texts are English, and file names and requests contain numbers: with some
   * locales the JDK would write other digits into them.
   */
  public static void main(String[] args) {
    Locale.setDefault(Locale.ROOT);
    // or the JDK would drop the password in HTTPS_PROXY; it reads this once, for all HTTP clients
    System.getProperties().putIfAbsent("jdk.http.auth.tunneling.disabledSchemes", "");
    System.exit(Commands.execute(new Application(), Application::runNode, args));
  }

  /** The command line for these arguments. Tests set their own writers on it. */
  static CommandLine commandLine(String... args) {
    return Commands.commandLine(new Application(), Application::runNode, args);
  }

  @Override
  public Integer call() {
    throw new ParameterException(
        java.util.Objects.requireNonNull(spec).commandLine(), "Missing command");
  }

  private static int runNode(NodeKind kind, Map<Property<?>, @Nullable String> options) {
    try {
      return NodeServer.run(Settings.of(kind, options), FileDisk::new);
    } catch (OutOfMemoryError e) { // also if the system allows too few threads
      System.err.println("the node cannot start: " + e.getMessage());
      return ExitCodes.FAILED;
    }
  }

  static final class Version implements IVersionProvider {
    @Override
    public String[] getVersion() {
      return new String[] {"replog " + Release.version()};
    }
  }
}
