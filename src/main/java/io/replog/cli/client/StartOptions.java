package io.replog.cli.client;

import io.replog.cli.terminal.ReplogCommand;
import io.replog.cli.terminal.SinceOption;
import io.replog.client.LogReader;
import io.replog.client.ReplogClient;
import io.replog.core.Show;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of {@code read} and {@code tail} that say where they begin, and what they skip. */
final class StartOptions {
  @Option(
      names = "--from",
      paramLabel = "N",
      description = "Sequence of the first message. Default: the beginning of the log.")
  private @Nullable Long from;

  @Option(
      names = "--since",
      paramLabel = "TIME",
      description = "Begin with the first message of this time or later: " + SinceOption.SPELLING)
  private @Nullable String since;

  @Option(names = "--last", paramLabel = "N", description = "Begin with the last N messages.")
  private @Nullable Long last;

  @Option(
      names = "--sparse",
      description =
          "With --show entries, pass over those that compaction has removed. Default: fail there.")
  private boolean isSparse;

  @Option(
      names = "--show",
      paramLabel = "entries|messages",
      description =
          "messages (default), or entries: also print the raw entries of streams and of"
              + " compaction.")
  private Show show = Show.MESSAGES;

  LogReader reader(ReplogClient client) {
    LogReader log = isSparse ? client.log().sparse() : client.log();
    return switch (show) {
      case ENTRIES -> log.showEntries();
      case MESSAGES -> log.showMessages();
    };
  }

  /** Returns the number of last messages; null if the user gave none. */
  @Nullable Long last(ReplogCommand command) {
    if (last != null && (from != null || since != null)) {
      throw command.usageError("give only one of --from, --since and --last");
    }
    if (last != null && last < 1) {
      throw command.usageError("--last must be 1 or more");
    }
    return last;
  }

  /** Returns the first sequence; 0 if the user gave none. */
  long from(ReplogCommand command) {
    if (from != null && from < 1) {
      throw command.usageError("--from must be 1 or more");
    }
    return from == null ? 0 : from;
  }

  /** Returns the time; null if the user gave none. An age counts back from this machine's clock. */
  @Nullable Instant since(ReplogCommand command) {
    String text = since;
    if (text == null) {
      return null;
    }
    if (from != null) {
      throw command.usageError("give either --from or --since, not both");
    }
    return SinceOption.parse(text, command);
  }
}
