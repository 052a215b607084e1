package io.replog.cli.client;

import io.replog.cli.access.ConnectionOptions;
import io.replog.cli.pool.StuckWork;
import io.replog.cli.terminal.ExitCodes;
import io.replog.cli.terminal.Failure;
import io.replog.cli.terminal.OutputFormat;
import io.replog.cli.terminal.ReplogCommand;
import io.replog.cli.terminal.StandardStreams;
import io.replog.cli.terminal.TerminalWriter;
import io.replog.client.ClientException;
import io.replog.client.ClusterView;
import io.replog.client.ReplogClient;
import java.io.PrintWriter;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code replog status}. */
@Command(
    name = "status",
    description =
        "Prints the status of the cluster as this node knows it. Only the active master knows all"
            + " nodes.",
    footer = {
      "",
      "The command says why the oldest entry is still on the disks. That cause can be up to"
          + " 10 s old. GET /cluster and the metric replog_log_held name it as a reason:",
      "  NO_RETENTION   no retention is set",
      "  RETENTION      the retention still covers its segment",
      "  LIVE_DATA      compaction finds too little dead data, or only in the newest",
      "                 segments",
      "  COMPACTION     compaction waits",
      "  STREAM         a stream needs it",
      "  SECONDARY      a secondary lacks it",
      "  ARCHIVE        the archive lacks it",
      "  DEDUPLICATION  the master needs its idempotency key",
      "  UNCOMMITTED    a majority lacks it, or a certified append waits for",
      "                 signatures",
      "  TRIMMING       the master has not deleted the file yet",
      "",
      "A disk is low when it nears the reserve for deletions. The master keeps that reserve"
          + " on its own disk, and on enough secondaries for a majority.",
      "",
      "The command reports the failing and parked jobs of workers, but no deferred ones. It"
          + " also reports dropped appends, which an expiry, a deletion, a cap or a cut has taken"
          + " before a worker had finished them. The master counts these in memory, so a takeover"
          + " sets the count to 0."
    })
public final class StatusCommand extends ReplogCommand {
  private static final long INTERVAL_MS = 1000;
  private static final String CLEAR = "\033[H\033[2J\033[3J";

  @Mixin private final ConnectionOptions node = new ConnectionOptions();

  @Option(names = "--watch", description = "Print the status again every second until Ctrl-C.")
  private boolean watch;

  @Option(
      names = "--remedy",
      description =
          "Always say how to free the oldest entry. Default: only if space is short, or if"
              + " retention or compaction cannot free it.")
  private boolean wantsRemedy;

  @Option(
      names = "--output",
      paramLabel = "text|json",
      description = "text (default): a table; json: the response of GET /cluster.")
  private OutputFormat output = OutputFormat.text;

  @Override
  public Integer call() throws ClientException, InterruptedException {
    PrintWriter out = out();
    if (!watch) {
      try (ReplogClient client = node.client()) {
        print(client, client.cluster(), out);
      }
      return ExitCodes.DONE;
    }
    while (!out.checkError()) {
      // of several URLs, another one may answer now
      try (ReplogClient client = node.client()) {
        show(client, out);
      }
      Thread.sleep(INTERVAL_MS);
    }
    return ExitCodes.DONE;
  }

  private void show(ReplogClient client, PrintWriter out) {
    ClusterView view;
    try {
      view = client.cluster();
    } catch (ClientException e) {
      view = null;
      TerminalWriter.escaping(out).println(Failure.text(e));
    }
    if (view != null) {
      boolean redraw = output == OutputFormat.text && StandardStreams.isTerminal();
      out.print(redraw ? CLEAR : "");
      print(client, view, out);
      if (output == OutputFormat.text && !redraw) {
        out.println();
      }
    }
    out.flush();
  }

  private void print(ReplogClient client, ClusterView view, PrintWriter out) {
    if (output == OutputFormat.json) {
      TerminalWriter.escaping(out).println(view.json().strip());
      return;
    }
    StatusTable.print(client, view, wantsRemedy, out);
    StuckWork.print(client, view, out);
  }
}
