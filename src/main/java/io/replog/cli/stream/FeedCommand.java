package io.replog.cli.stream;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.cli.access.ConnectionOptions;
import io.replog.cli.terminal.CheckedOutput;
import io.replog.cli.terminal.ExitCodes;
import io.replog.cli.terminal.ReplogCommand;
import io.replog.cli.terminal.SinceOption;
import io.replog.cli.terminal.TerminalWriter;
import io.replog.client.ClientException;
import io.replog.client.FeedChange;
import io.replog.client.FeedOptions;
import io.replog.client.FeedPage;
import io.replog.client.NamedStream;
import io.replog.client.ReplogClient;
import io.replog.client.StreamPage;
import io.replog.json.JsonValues;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.core.JsonGenerator;

/** {@code replog stream feed}. */
@Command(
    name = "feed",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = "Prints the appends and deletions of many streams in the log's order, as JSON.",
    footer = {
      "",
      "Each line has a 'kind'. An 'append' has stream, id, start, offset and time. Its data is in"
          + " 'messages' for a JSON stream, and else in 'base64'. A 'deleted' has only the stream.",
      "",
      "A line of the kind 'cursor' ends each page, and never lies inside a commit. To continue"
          + " there, give its 'cursor' as --after, with the same prefixes. That fails with 410 if"
          + " compaction has removed a deletion after it; then begin again without --after. A run"
          + " without a cursor has a 'deleted' for each deleted stream that it has printed, and may"
          + " omit others."
    })
final class FeedCommand extends ReplogCommand {
  private static final DateTimeFormatter TIME =
      new DateTimeFormatterBuilder().appendInstant(3).toFormatter(Locale.ROOT);

  @Parameters(
      arity = "0..*",
      paramLabel = "PREFIX",
      description = "Only streams whose names begin like this. Each ends with a slash.")
  private List<String> prefixes = List.of();

  @Option(
      names = "--after",
      paramLabel = "CURSOR|now",
      description = "Begin after this cursor. Default: the beginning.")
  private @Nullable String after;

  @Option(
      names = "--since",
      paramLabel = "TIME",
      description =
          "Without --after, begin with the first append of this time or later: "
              + SinceOption.SPELLING)
  private @Nullable String since;

  @Option(names = "--follow", description = "Wait for further changes, until Ctrl-C.")
  private boolean follows;

  @Mixin private final ConnectionOptions node = new ConnectionOptions();

  /** The id of each stream that this run has printed, and that exists as far as it knows. */
  private final Map<String, String> printed = new HashMap<>();

  @Override
  public Integer call() throws ClientException {
    if (prefixes.stream().anyMatch(prefix -> !prefix.isEmpty() && !prefix.endsWith("/"))) {
      throw usageError("each prefix must end with a slash, such as orders/");
    }
    if (after != null && after.isBlank()) {
      throw usageError("--after is empty; leave it out to read from the beginning");
    }
    Instant time = since == null ? null : SinceOption.parse(since, this);
    // after a cursor, an earlier run has printed streams that this one does not know
    boolean knowsAll = after == null || after.equals(NamedStream.NOW);
    var options =
        new FeedOptions(
            after,
            time,
            knowsAll ? () -> printed : null,
            follows,
            node.failover(),
            new OutageReport(escapingErr()));
    try (ReplogClient client = node.client()) {
      client.feed(prefixes.isEmpty() ? List.of("") : prefixes, options, this::print);
    }
    return ExitCodes.DONE;
  }

  /** Returns true, or throws if the page cannot be written. */
  private boolean print(FeedPage page) {
    for (FeedChange change : page.changes()) {
      switch (change) {
        case FeedChange.Appended append -> {
          printed.put(append.stream(), append.id());
          printLine("append", json -> write(append, json));
        }
        case FeedChange.Deleted(String stream) -> {
          printed.remove(stream);
          printLine("deleted", json -> json.writeStringProperty("stream", stream));
        }
      }
    }
    printLine(
        "cursor",
        json ->
            json.writeStringProperty("cursor", page.cursor())
                .writeBooleanProperty("upToDate", page.upToDate()));
    CheckedOutput.check(out());
    return true;
  }

  private void printLine(String kind, Consumer<JsonGenerator> members) {
    String line =
        JsonValues.write(
            json -> {
              members.accept(json.writeStartObject().writeStringProperty("kind", kind));
              json.writeEndObject();
            });
    out().print(TerminalWriter.escapeLine(out(), line) + "\n");
  }

  private static void write(FeedChange.Appended append, JsonGenerator json) {
    json.writeStringProperty("stream", append.stream()).writeStringProperty("id", append.id());
    json.writeStringProperty("start", append.start());
    json.writeStringProperty("offset", append.offset());
    if (append.time() != null) {
      json.writeStringProperty("time", TIME.format(append.time()));
    }
    if (StreamPage.isJson(append.contentType())) {
      json.writeName("messages")
          .writeRawValue(ReadCommand.oneLine(new String(append.data(), UTF_8)));
    } else {
      json.writeStringProperty("contentType", append.contentType());
      json.writeStringProperty("base64", Base64.getEncoder().encodeToString(append.data()));
    }
  }
}
