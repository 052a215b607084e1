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
import io.replog.client.StreamPage;
import io.replog.client.Worker;
import io.replog.config.SettingType;
import java.io.IOException;
import java.nio.charset.Charset;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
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
      "Shares the streams under a prefix with other workers, and pipes their data to a command.",
      "The command runs once for each message of a JSON stream, and once for each append of another"
          + " stream.",
      "If all runs for a page exit with 0, the reader's position is stored. Otherwise the whole"
          + " page returns after a pause, and 'replog pool show' has the last line of the command's"
          + " standard error. The worker waits for a cluster that is away."
    },
    footer = {
      "",
      "The command gets these environment variables:",
      "  REPLOG_STREAM           the name of the stream",
      "  REPLOG_STREAM_FROM      the offset before the page",
      "  REPLOG_STREAM_NEXT      the offset after the page",
      "  REPLOG_STREAM_ATTEMPT   1, or more for a page that has failed before"
    })
final class WorkCommand extends ReplogCommand implements Claim.Handler {
  private static final SettingType<Duration> LEASE =
      SettingType.duration(Duration.ofSeconds(1), Duration.ofHours(1));
  private static final SettingType<Duration> TIME_LIMIT =
      SettingType.duration(Duration.ofMillis(1), Duration.ofDays(365));
  private static final SettingType<Duration> GRACE =
      SettingType.duration(Duration.ZERO, Duration.ofDays(365));
  private static final int MAX_LIMIT = 4000;

  /** The worker asks for the cause on the thread that has handled the page. */
  private static final ThreadLocal<String> CAUSE_OF_FAILURE = ThreadLocal.withInitial(() -> "");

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
          "How long the page of a dead worker waits. A worker renews the lease while its command"
              + " runs. Default: 30s.")
  private String lease = "30s";

  @Option(
      names = "--limit",
      paramLabel = "N",
      description =
          "Run the command once for each page of up to N appends. An append can have several"
              + " messages, so the command must then handle all of its input.")
  private @Nullable Integer limit;

  @Option(
      names = "--concurrency",
      paramLabel = "N",
      description =
          "How many commands run at once, each for another stream. They share the worker's standard"
              + " output and standard error. Default: 1.")
  private int concurrency = 1;

  @Option(
      names = "--time-limit",
      paramLabel = "TIME",
      description = "End a command that takes longer, and count that as a failure. Default: none.")
  private @Nullable String timeLimit;

  @Option(
      names = "--backoff",
      description =
          "After a failure, pause a stream for 1s, and double that up to 5m. Default: pause it for"
              + " one lease.")
  private boolean hasBackoff;

  @Option(
      names = "--max-attempts",
      paramLabel = "N",
      description =
          "Park a job that has failed this often. It then holds back its stream, until 'replog pool"
              + " retry' or 'replog pool skip'. Default: no limit.")
  private @Nullable Integer maxAttempts;

  @Option(
      names = "--grace",
      paramLabel = "TIME",
      description =
          "How long the command may go on after the worker has got SIGTERM. Default: 25s.")
  private String grace = "25s";

  @Mixin private final ConnectionOptions node = new ConnectionOptions();

  private final SignalWitness witness = new SignalWitness();
  private @Nullable Worker worker;
  private Duration longestRun = ChronoUnit.FOREVER.getDuration();
  private volatile @Nullable IOException startFailure;

  @Override
  public Integer call() throws ClientException {
    if (limit != null && (limit < 1 || limit > MAX_LIMIT)) {
      throw usageError("--limit must be from 1 to " + MAX_LIMIT);
    }
    if (concurrency < 1 || concurrency > Worker.Options.MAX_CONCURRENCY) {
      throw usageError("--concurrency must be from 1 to " + Worker.Options.MAX_CONCURRENCY);
    }
    if (maxAttempts != null && (maxAttempts < 1 || maxAttempts > Worker.Options.MAX_ATTEMPTS)) {
      throw usageError("--max-attempts must be from 1 to " + Worker.Options.MAX_ATTEMPTS);
    }
    Worker.Options options =
        Worker.Options.DEFAULT
            .withClaims(
                new Claim.Options(
                    LEASE.require("--lease", lease),
                    Objects.requireNonNullElse(limit, 1),
                    node.failover()))
            .withGrowingPauses(hasBackoff)
            .withMaxAttempts(Objects.requireNonNullElse(maxAttempts, 0))
            .withConcurrency(concurrency);
    if (timeLimit != null) {
      longestRun = TIME_LIMIT.require("--time-limit", timeLimit);
    }
    Duration gracePeriod = GRACE.require("--grace", grace);
    try (witness;
        ReplogClient client = node.client()) {
      Worker started = client.worker(reader, prefix, options, this);
      worker = started;
      Runtime.getRuntime()
          .addShutdownHook(new Thread(() -> started.drain(gracePeriod), "end-of-work"));
      started.run();
    }
    if (startFailure != null) {
      throw new CommandFailedException(
          startFailure.getMessage() + "; for a line of the shell, give: -- sh -c 'LINE'");
    }
    return ExitCodes.DONE;
  }

  @Override
  public Claim.Result handle(Claim claim) {
    if (claim.stream().contains("\0")) {
      return refuse(claim, "an environment variable cannot hold this name");
    }
    if (!Charset.forName(System.getProperty("sun.jnu.encoding"))
        .newEncoder()
        .canEncode(claim.stream())) { // the command would get the name of another stream
      return refuse(claim, "the locale's encoding cannot hold this name; set LC_ALL=C.UTF-8");
    }
    if (claim.skipped() > 0) {
      warn(claim.stream(), "its first " + claim.skipped() + " appends are gone");
    }
    Map<String, String> variables =
        Map.of(
            "REPLOG_STREAM", claim.stream(),
            "REPLOG_STREAM_FROM", claim.from(),
            "REPLOG_STREAM_NEXT", claim.page().nextOffset(),
            "REPLOG_STREAM_ATTEMPT", Long.toString(claim.attempt()));
    BooleanSupplier hasSeenSignal = witness.watch();
    try {
      Claim.Result result = Claim.Result.DONE;
      for (var inputs = inputsOf(claim.page()).iterator();
          result == Claim.Result.DONE && inputs.hasNext(); ) {
        result = await(claim, new ProgramRun(command, variables, inputs.next()), hasSeenSignal);
      }
      return result;
    } catch (IOException e) {
      startFailure = e;
      return giveUp();
    }
  }

  @Override
  public String causeOfFailure(Claim claim) {
    return CAUSE_OF_FAILURE.get();
  }

  @Override
  public void onAllSkipped(Claim claim) {
    warn(claim.stream(), "all its " + claim.skipped() + " appends are gone");
  }

  /** The other streams go on, and the report repeats after each pause. */
  @Override
  public void onUnreadable(String stream, ProblemException cause) {
    escapingErr().println("replog: " + Failure.text(cause));
    if (cause.problem().status() == 410) {
      escapingErr().println("  " + ResetCommand.advice(stream, reader, cause.problem()));
    }
  }

  @Override
  public void onConflict(Claim claim, ProblemException cause) {
    warn(
        claim.stream(),
        cause.problem().status() == 412
            ? "another worker has moved the reader first; if this repeats, raise --lease"
            : "the position was not stored: " + Failure.text(cause));
  }

  @Override
  public void onWarning(String stream, String text, @Nullable Throwable cause) {
    warn(stream, escapeLineFeeds(cause == null ? text : text + ": " + cause));
  }

  @Override
  public void onOutage(ClientException cause) {
    new OutageReport(escapingErr()).onOutage(cause);
  }

  @Override
  public void onNewCause(ClientException cause) {
    new OutageReport(escapingErr()).onNewCause(cause);
  }

  @Override
  public void onOutageEnd() {
    new OutageReport(escapingErr()).onOutageEnd();
  }

  /** Returns the input of each run. A program that reads one line must miss no message. */
  private Stream<byte[]> inputsOf(StreamPage page) {
    return limit == null && StreamPage.isJson(page.contentType())
        ? page.jsonValues().stream().map(ReadCommand::lineOf)
        : Stream.of(ReadCommand.bytesOf(page));
  }

  private Claim.Result await(Claim claim, ProgramRun run, BooleanSupplier hasSeenSignal) {
    OptionalInt end;
    try {
      end = run.await(longestRun);
    } catch (InterruptedException toldToStop) {
      run.end();
      Thread.currentThread().interrupt();
      CAUSE_OF_FAILURE.set("the worker was interrupted");
      return Claim.Result.FAILED;
    }
    if (end.isEmpty()) {
      warn(
          claim.stream(),
          "attempt " + claim.attempt() + " has reached the time limit, and is stopped");
      run.end();
      CAUSE_OF_FAILURE.set("the time limit has ended the work");
      return Claim.Result.FAILED;
    }
    if (hasSeenSignal.getAsBoolean()) {
      return giveUp();
    }
    int exitCode = end.getAsInt();
    if (exitCode == 0) {
      return Claim.Result.DONE;
    }
    String error = run.lastError();
    CAUSE_OF_FAILURE.set(
        error.isEmpty() ? "exit code " + exitCode : error + " (exit code " + exitCode + ")");
    warn(
        claim.stream(),
        "attempt %d exited with %d; the page returns after %s%s"
            .formatted(
                claim.attempt(),
                exitCode,
                hasBackoff ? "a pause" : "its lease",
                maxAttempts != null && claim.attempt() >= maxAttempts
                    ? ", unless the master parks it now"
                    : ""));
    return Claim.Result.FAILED;
  }

  private Claim.Result refuse(Claim claim, String cause) {
    CAUSE_OF_FAILURE.set(cause);
    warn(claim.stream(), cause);
    return Claim.Result.FAILED;
  }

  /** Releases the page, which is not at fault, and ends the work after the other programs. */
  private Claim.Result giveUp() {
    Objects.requireNonNull(worker).drain(Duration.ZERO);
    return Claim.Result.FAILED;
  }

  private void warn(String stream, String text) {
    escapingErr().println("replog: " + escapeLineFeeds(stream) + ": " + text);
  }
}
