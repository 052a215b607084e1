package io.replog.cli.stream;

import io.replog.cli.access.ConnectionOptions;
import io.replog.cli.terminal.CheckedOutput;
import io.replog.cli.terminal.ExitCodes;
import io.replog.cli.terminal.JsonText;
import io.replog.cli.terminal.OutputFormat;
import io.replog.cli.terminal.ReplogCommand;
import io.replog.cli.terminal.Table;
import io.replog.cli.terminal.TerminalWriter;
import io.replog.client.ClientException;
import io.replog.client.ListedStream;
import io.replog.client.ListedStream.WithLosses;
import io.replog.client.ReplogClient;
import io.replog.client.StreamChange;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code replog stream list}. */
@Command(
    name = "list",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = "Lists the streams with their sizes, and how many appends each reader lags.",
    footer = {
      "",
      "With --watch, the line 'synced' follows the streams that exist. Each later line is a"
          + " change or a deletion, and changes that arrive together may give one line. After a"
          + " broken connection or a change of master, the command prints what it has missed.",
      "",
      "With --output json, each document has the facts of the text report. With --watch, it"
          + " has 'kind' (stream, deleted or synced) and, except for synced, 'name'. That of a"
          + " stream also has contentType, appends, bytes, offset, closed, ttlSeconds and"
          + " expiresAt."
    })
final class ListCommand extends ReplogCommand {
  /** A table keeps its rows in memory, so a long listing has several. */
  private static final int TABLE_ROWS = 1000;

  @Parameters(
      arity = "0..1",
      paramLabel = "PREFIX",
      description = "Only streams whose names begin like this.")
  private String prefix = "";

  @Option(
      names = "--watch",
      description =
          "Print a line for each stream, and then for each change, until Ctrl-C. The prefix must"
              + " end with a slash. Once a node has answered, it waits out any outage.")
  private boolean watches;

  @Mixin private final ConnectionOptions node = new ConnectionOptions();

  @Option(
      names = "--output",
      paramLabel = "text|json",
      description = "text (default); json: one JSON document per stream, or per change.")
  private OutputFormat output = OutputFormat.text;

  @Override
  public Integer call() throws ClientException {
    if (watches) {
      watch();
    } else {
      list();
    }
    return ExitCodes.DONE;
  }

  private void watch() throws ClientException {
    if (!prefix.isEmpty() && !prefix.endsWith("/")) {
      throw usageError("with --watch, the prefix must end with a slash, such as chat/");
    }
    try (ReplogClient client = node.client()) {
      client.watch(prefix, node.failover(), new OutageReport(escapingErr()), this::printChange);
    }
  }

  /** Returns true, or throws if the line cannot be written. */
  private boolean printChange(StreamChange change) {
    String line = output == OutputFormat.json ? ChangeLines.json(change) : ChangeLines.text(change);
    out().println(TerminalWriter.escapeLine(out(), line));
    CheckedOutput.check(out());
    return true;
  }

  private void list() throws ClientException {
    List<WithLosses> rows = new ArrayList<>();
    try (ReplogClient client = node.client()) {
      client.streamsWithLosses(
          prefix,
          stream -> {
            if (rows.size() == TABLE_ROWS) {
              print(rows);
              rows.clear();
            }
            rows.add(stream);
          });
    }
    print(rows);
  }

  private void print(List<WithLosses> streams) {
    if (output == OutputFormat.json) {
      streams.forEach(stream -> escapingOut().println(json(stream)));
    } else {
      Table table = new Table("NAME", "TYPE", "APPENDS>", "BYTES>", "STATE", "LAG OF READERS");
      for (WithLosses listed : streams) {
        ListedStream stream = listed.stream();
        table.row(
            stream.name(),
            stream.contentType(),
            stream.appends() - listed.skipped(),
            listed.remainingBytes(),
            stream.closed() ? "closed" : "open",
            stream.readers().stream()
                .map(
                    reader ->
                        reader.name()
                            + " "
                            + reader.lag()
                            + (listed.readersBehind().contains(reader.name())
                                ? " (behind retention)"
                                : ""))
                .collect(Collectors.joining(", ")));
      }
      table.print(out());
    }
    CheckedOutput.check(out());
  }

  private static String json(WithLosses listed) {
    ListedStream stream = listed.stream();
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("name", stream.name());
    json.put("contentType", stream.contentType());
    json.put("appends", stream.appends());
    json.put("bytes", stream.bytes());
    json.put("skipped", listed.skipped());
    json.put("remainingBytes", listed.remainingBytes());
    json.put("offset", stream.offset());
    json.put("closed", stream.closed());
    json.put(
        "readers",
        stream.readers().stream()
            .map(
                one ->
                    Map.of(
                        "name",
                        one.name(),
                        "offset",
                        one.offset(),
                        "lag",
                        one.lag(),
                        "behindRetention",
                        listed.readersBehind().contains(one.name())))
            .toList());
    return JsonText.of(json);
  }
}
