package io.replog.cli.stream;

import static io.replog.cli.terminal.TerminalWriter.escapeLineFeeds;

import io.replog.cli.access.ConnectionOptions;
import io.replog.cli.terminal.CommandFailedException;
import io.replog.cli.terminal.ExitCodes;
import io.replog.cli.terminal.Failure;
import io.replog.cli.terminal.ReplogCommand;
import io.replog.client.Claim;
import io.replog.client.ClientException;
import io.replog.client.ProblemException;
import io.replog.client.ReplogClient;
import io.replog.config.SettingType;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.Charset;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code replog stream work}. */
@Command(
    name = "work",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Shares the streams under a prefix with other workers, and pipes each page to a command.",
      "If the command exits with 0, the reader's position is stored. Otherwise the page returns"
          + " after its lease."
    },
    footer = {
      "",
      "The command gets these environment variables:",
      "  REPLOG_STREAM           the name of the stream",
      "  REPLOG_STREAM_FROM      the offset before the page",
      "  REPLOG_STREAM_NEXT      the offset after the page",
      "  REPLOG_STREAM_ATTEMPT   1, or more for a page that has returned"
    })
final class WorkCommand extends ReplogCommand implements Claim.Handler {
  private static final SettingType<Duration> LEASE =
      SettingType.duration(Duration.ofSeconds(1), Duration.ofHours(1));
  private static final int MAX_LIMIT = 4000;

  @Parameters(index = "0", paramLabel = "PREFIX", description = "Such as orders/.")
  private String prefix = "";

  @Parameters(
      index = "1..*",
      arity = "1..*",
      paramLabel = "COMMAND",
      description = "A program and its arguments, after --. It runs without a shell.")
  private List<String> command = new ArrayList<>();

  @Option(
      names = "--reader",
      required = true,
      paramLabel = "NAME",
      description = "Workers with the same name share the work.")
  private String reader = "";

  @Option(
      names = "--lease",
      paramLabel = "TIME",
      description =
          "How long the command may take, before another worker gets its page too. Default: 30s.")
  private String lease = "30s";

  @Option(
      names = "--limit",
      paramLabel = "N",
      description = "The most appends in a page. Default: 100.")
  private int limit = Claim.Options.DEFAULT.limit();

  @Mixin private final ConnectionOptions node = new ConnectionOptions();

  private @Nullable Process running;
  private volatile boolean isStopping;

  @Override
  public Integer call() throws ClientException {
    if (limit < 1 || limit > MAX_LIMIT) {
      throw usageError("--limit must be from 1 to " + MAX_LIMIT);
    }
    var options = new Claim.Options(LEASE.require("--lease", lease), limit, node.failover());
    Runtime.getRuntime().addShutdownHook(new Thread(this::stop, "end-of-work"));
    try (ReplogClient client = node.client()) {
      client.work(reader, prefix, options, this);
    }
    return ExitCodes.DONE;
  }

  @Override
  public Claim.Result handle(Claim claim) {
    if (claim.stream().contains("\0")) {
      warn(claim, "an environment variable cannot hold this name");
      return Claim.Result.FAILED;
    }
    if (!Charset.forName(System.getProperty("sun.jnu.encoding"))
        .newEncoder()
        .canEncode(claim.stream())) { // the command would get the name of another stream
      warn(claim, "the locale's encoding cannot hold this name; set LC_ALL=C.UTF-8");
      return Claim.Result.FAILED;
    }
    if (claim.skipped() > 0) {
      warn(claim, "its first " + claim.skipped() + " appends are gone");
    }
    int exitCode = run(claim);
    if (isStopping) { // a command may answer the signal with 0, although its work is not done
      throw new CommandFailedException("stopped; the page returns after its lease");
    }
    if (exitCode != 0) {
      warn(
          claim,
          "attempt %d exited with %d; the page returns after its lease"
              .formatted(claim.attempt(), exitCode));
    }
    return exitCode == 0 ? Claim.Result.DONE : Claim.Result.FAILED;
  }

  @Override
  public void onAllSkipped(Claim claim) {
    warn(claim, "all its " + claim.skipped() + " appends are gone");
  }

  /** The other streams go on, and the report repeats after each lease. */
  @Override
  public void onUnreadable(String stream, ProblemException cause) {
    escapingErr().println("replog: " + Failure.text(cause));
    if (cause.problem().status() == 410) {
      escapingErr()
          .println(
              "  " + escapeLineFeeds(StreamCommand.Reset.advice(stream, reader, cause.problem())));
    }
  }

  @Override
  public void onConflict(Claim claim, ProblemException cause) {
    warn(
        claim,
        cause.problem().status() == 412
            ? "another worker has moved the reader first; if this repeats, raise --lease"
            : "the position was not stored: " + Failure.text(cause));
  }

  private int run(Claim claim) {
    Process process = start(claim);
    try (OutputStream input = process.getOutputStream()) {
      input.write(ReadCommand.bytesOf(claim.page()));
    } catch (IOException closedPipe) {
      // the command need not read its input; its exit code decides
    }
    try {
      return process.waitFor();
    } catch (InterruptedException e) {
      stop();
      Thread.currentThread().interrupt();
      throw new CommandFailedException("interrupted");
    }
  }

  private synchronized Process start(Claim claim) {
    if (isStopping) {
      throw new CommandFailedException("stopped");
    }
    var builder =
        new ProcessBuilder(command).inheritIO().redirectInput(ProcessBuilder.Redirect.PIPE);
    Map<String, String> variables = builder.environment();
    variables.put("REPLOG_STREAM", claim.stream());
    variables.put("REPLOG_STREAM_FROM", claim.from());
    variables.put("REPLOG_STREAM_NEXT", claim.page().nextOffset());
    variables.put("REPLOG_STREAM_ATTEMPT", Long.toString(claim.attempt()));
    try {
      running = builder.start();
      return running;
    } catch (IOException e) {
      throw new CommandFailedException(
          e.getMessage() + "; for a line of the shell, give: -- sh -c 'LINE'");
    }
  }

  /** A command that outlived its worker would run beside the next attempt. */
  private synchronized void stop() {
    isStopping = true;
    if (running != null && running.isAlive()) {
      List<ProcessHandle> children = running.descendants().toList();
      running.toHandle().destroy();
      children.forEach(ProcessHandle::destroy);
    }
  }

  private void warn(Claim claim, String text) {
    escapingErr().println("replog: " + escapeLineFeeds(claim.stream()) + ": " + text);
  }
}
