package io.replog.cli.bench;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import io.replog.cli.access.ConnectionOptions;
import io.replog.cli.access.KeyFiles;
import io.replog.cli.client.WriteOptions;
import io.replog.cli.terminal.CommandFailedException;
import io.replog.cli.terminal.ExitCodes;
import io.replog.cli.terminal.OutputFormat;
import io.replog.cli.terminal.ProgressBar;
import io.replog.cli.terminal.ReplogCommand;
import io.replog.cli.terminal.StandardStreams;
import io.replog.cli.terminal.TerminalWriter;
import io.replog.client.ClientException;
import io.replog.client.ClusterView;
import io.replog.client.ReplogClient;
import io.replog.storage.disk.DurableFiles;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code replog bench}. */
@Command(
    name = "bench",
    description = "Measures the throughput and latency of appends. The messages stay in the log.",
    footer = {
      "",
      "Default is a closed loop: each client sends its next append after the response to the"
          + " previous one. With --rate, the loop is open: appends are scheduled at a fixed rate,"
          + " independent of the responses, and their latency is measured from the scheduled time.",
      "",
      "In a closed loop, a slow node gets fewer requests. That hides the delay of the"
          + " requests that were never sent (coordinated omission). A fresh cluster is much slower"
          + " in its first seconds, so choose a long --duration for figures that you compare. With"
          + " --followers, the command fails unless each follower gets every new entry once and in"
          + " order.",
      "",
      "With --output json, the document has the facts of the text report.",
      "",
      "Exit codes: 0 success, 1 some appends or followers failed, 2 invalid usage, 3 some write"
          + " concerns were not met in time."
    })
public final class BenchCommand extends ReplogCommand {
  private static final int MAX_CLIENTS = 10_000;
  private static final int MAX_FOLLOWERS = 50_000;
  private static final int MAX_PIPELINE = 1000;
  private static final int MAX_SIZE = 1 << 20;
  private static final int MAX_BODY = 8 << 20;
  private static final int MAX_SECONDS = 24 * 3600;

  @Mixin private final ConnectionOptions node = new ConnectionOptions();

  @Option(
      names = {"-c", "--clients"},
      paramLabel = "N",
      description = "Number of clients, each with one connection. Default: 16.")
  private int clients = 16;

  @Option(
      names = {"-p", "--pipeline"},
      paramLabel = "N",
      description = "Maximum number of concurrent appends per connection. Default: 1.")
  private int pipeline = 1;

  @Option(
      names = {"-d", "--duration"},
      paramLabel = "SECONDS",
      description = "Duration of the measurement. Default: 10.")
  private double duration = 10;

  @Option(
      names = {"-n", "--count"},
      paramLabel = "N",
      description = "End the measurement early after this number of appends.")
  private @Nullable Long count;

  @Option(
      names = "--warm-up",
      paramLabel = "SECONDS",
      description = "Duration of the load before the measurement. Default: 1.")
  private double warmUp = 1;

  @Option(
      names = "--rate",
      paramLabel = "N",
      description = "Appends per second of all clients together (open loop).")
  private @Nullable Double rate;

  @Mixin private final WriteOptions write = new WriteOptions();

  @Option(
      names = {"-s", "--size"},
      paramLabel = "BYTES",
      description = "Size of a message, 0 to 1048576. Default: 100.")
  private int size = 100;

  @Option(
      names = {"-b", "--batch"},
      paramLabel = "N",
      description = "Number of messages per append. Default: 1.")
  private int batch = 1;

  @Option(
      names = "--followers",
      paramLabel = "N",
      description = "Number of event streams that follow the log during the run. Default: 0.")
  private int followers;

  @Option(
      names = "--plot",
      paramLabel = "FILE",
      description =
          "Measures four write concerns and six loads, each for --duration, and draws their"
              + " latencies into this SVG file.")
  private @Nullable Path plot;

  @Option(names = "--output", paramLabel = "text|json", description = "Default: text.")
  private OutputFormat output = OutputFormat.text;

  @Override
  public Integer call() throws ClientException, InterruptedException {
    BenchLoad load = load();
    checkMaster(load);
    if (plot == null) {
      return (followers == 0 ? measure(load) : measureWithFollowers(load)).exitCode();
    }
    write(plot, ""); // fails before the measurement, and not after it
    write(plot, new BenchPlot(load, this::measure).draw());
    return ExitCodes.DONE;
  }

  private static void write(Path file, String text) {
    try {
      // another user may have planted a link
      KeyFiles.refuseRedirection(file);
      DurableFiles.edit(
          file,
          Set.of(CREATE, TRUNCATE_EXISTING, WRITE, LinkOption.NOFOLLOW_LINKS),
          DurableFiles.text(text));
    } catch (IOException e) {
      throw new CommandFailedException("cannot write " + file + ": " + e);
    }
  }

  /** Runs one benchmark and prints its report. */
  private BenchReport measure(BenchLoad load) throws InterruptedException {
    return print(run(load));
  }

  private BenchReport measureWithFollowers(BenchLoad load)
      throws ClientException, InterruptedException {
    try (ReplogClient client = new ReplogClient(load.url(), load.credentials());
        BenchFollowers streams = new BenchFollowers(load, lastSequence(client))) {
      streams.open(followers);
      BenchReport report = run(load);
      report.recordFollowers(streams.finish(lastSequence(client)));
      return print(report);
    }
  }

  private static long lastSequence(ReplogClient client) throws ClientException {
    return Objects.requireNonNullElse(client.cluster().lastSequence(), 0L);
  }

  private BenchReport run(BenchLoad load) throws InterruptedException {
    BenchReport report = new BenchReport(load);
    try (BenchRun run = new BenchRun(load, report)) {
      run.run(progress(load));
    }
    if (StandardStreams.isTerminal(2)) {
      err().print("\r\033[K");
    }
    return report;
  }

  private BenchReport print(BenchReport report) {
    PrintWriter out = out();
    if (output == OutputFormat.json) {
      out.println(report.json());
    } else {
      report.print(out);
    }
    return report;
  }

  private BenchLoad load() {
    write.check(this);
    between("--clients", clients, 1, MAX_CLIENTS);
    between("--followers", followers, 0, MAX_FOLLOWERS);
    check(plot == null || followers == 0, "--plot does not draw followers; omit --followers");
    between("--pipeline", pipeline, 1, MAX_PIPELINE);
    between("--duration", duration, 0.1, MAX_SECONDS);
    between("--warm-up", warmUp, 0, MAX_SECONDS);
    between("--size", size, 0, MAX_SIZE);
    between("--batch", batch, 1, MAX_BODY / (size + 3) - 1);
    check(count == null || count > 0, "--count must be 1 or more");
    check(rate == null || rate > 0, "--rate must be above 0");
    check(
        plot == null || (rate == null && write.w == null && write.journal == null),
        "--plot chooses the write concerns and loads itself; omit -w, -j and --rate");
    return new BenchLoad(
        node.url(),
        clients,
        pipeline,
        seconds(warmUp),
        seconds(duration),
        count,
        rate,
        write.w,
        write.journal,
        write.timeoutMs,
        size,
        batch,
        node.credentials());
  }

  private static Duration seconds(double seconds) {
    return Duration.ofNanos((long) (seconds * 1e9));
  }

  private void between(String option, double value, double least, double most) {
    check(
        value >= least && value <= most,
        String.format(Locale.ROOT, "%s is %s; it must be %s to %s", option, value, least, most));
  }

  private void check(boolean isValid, String message) {
    if (!isValid) {
      throw usageError(message);
    }
  }

  /**
   * Fails if the node does not accept appends, and prints the URL of the active master if known. A
   * standby forwards appends, but does not know the last entry that followers must get.
   */
  private void checkMaster(BenchLoad load) throws ClientException {
    try (ReplogClient client = new ReplogClient(load.url(), load.credentials())) {
      ClusterView view = client.cluster();
      ClusterView.Active active = view.active();
      if (view.role().equals("STANDBY") && active != null) {
        if (followers > 0) {
          throw new CommandFailedException(
              "%s is a standby, and --followers needs the active master, which is at --url %s"
                  .formatted(
                      load.url(), TerminalWriter.escapeLineFeeds(String.valueOf(active.url()))));
        }
      } else if (!"READ_WRITE".equals(view.mode())) {
        throw new CommandFailedException(
            "%s does not accept appends now%s%s"
                .formatted(
                    load.url(),
                    view.modeReason() == null
                        ? ""
                        : " (" + TerminalWriter.escapeLineFeeds(view.modeReason()) + ")",
                    active == null || view.node().equals(active.node())
                        ? ""
                        : "; the active master is at --url "
                            + TerminalWriter.escapeLineFeeds(String.valueOf(active.url()))));
      }
    }
  }

  /**
   * Returns a function that prints the progress on the standard error, given the number of
   * successful appends. The function prints nothing unless standard input and standard output are a
   * terminal.
   */
  private LongConsumer progress(BenchLoad load) {
    if (!StandardStreams.isTerminal(2)) {
      return done -> {};
    }
    PrintWriter err = err();
    long began = System.nanoTime();
    double totalNanos = load.warmUp().plus(load.duration()).toNanos();
    long[] before = {0};
    return done -> {
      double share = (System.nanoTime() - began) / totalNanos;
      if (load.count() != null) {
        share = Math.max(share, (double) done / load.count());
      }
      err.printf(
          Locale.ROOT,
          "\r\033[K%s  %d appends, %d/s",
          ProgressBar.of(share),
          done,
          done - before[0]);
      err.flush();
      before[0] = done;
    };
  }
}
