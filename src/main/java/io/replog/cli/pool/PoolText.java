package io.replog.cli.pool;

import static io.replog.cli.terminal.TerminalWriter.escapeLineFeeds;

import io.replog.cli.terminal.Table;
import io.replog.client.Pool;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Objects;

/** Prints pools. Names and errors are users' text, so each stays on its line. */
final class PoolText {
  private PoolText() {}

  static void printTotals(List<Pool> pools, PrintWriter out) {
    Table table =
        new Table(
            "READER",
            "PREFIX",
            "STREAMS>",
            "APPENDS>",
            "RUNNING>",
            "FAILING>",
            "DEFERRED>",
            "PARKED>",
            "DROPPED>",
            "IDLE WORKERS>",
            "OLDEST>");
    for (Pool pool : pools) {
      table.row(
          escapeLineFeeds(pool.reader()),
          pool.prefix().isEmpty() ? "(all)" : escapeLineFeeds(pool.prefix()),
          pool.streams(),
          pool.appends(),
          pool.running(),
          pool.failing(),
          pool.deferred(),
          pool.parked(),
          pool.dropped(),
          pool.idleWorkers(),
          pool.streams() == 0 ? "-" : time(pool.oldestWait()));
    }
    table.print(out);
  }

  static void printStreams(List<Pool.Behind> streams, PrintWriter out) {
    Table table =
        new Table("STREAM", "STATE", "LAG>", "WAITS>", "ATTEMPT>", "RETRY IN>", "FROM", "ERROR");
    for (Pool.Behind stream : streams) {
      Duration retryIn = stream.retryIn();
      table.row(
          escapeLineFeeds(stream.name()),
          stream.state(),
          stream.lag(),
          time(stream.since()),
          stream.attempt(),
          retryIn == null ? "-" : time(retryIn),
          stream.from(),
          oneLine(Objects.requireNonNullElse(stream.error(), "-")));
    }
    table.print(out);
  }

  static String oneLine(String text) {
    return escapeLineFeeds(text).replace("\r", "\\u000d");
  }

  static String time(Duration time) {
    return time.toMinutes() < 2
        ? time.toSeconds() + " s"
        : time.toHours() < 2 ? time.toMinutes() + " min" : time.toHours() + " h";
  }

  static String count(long number, String noun) {
    return number + " " + noun + (number == 1 ? "" : "s");
  }
}
