package io.replog.cli.stream;

import io.replog.cli.terminal.ReplogCommand;
import io.replog.client.ClientException;
import io.replog.client.NamedStream;
import io.replog.config.SettingType;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code replog stream}, and those of its commands that neither read nor write data. */
@Command(
    name = "stream",
    description = "Works on named streams. Binary data passes through pipes unchanged.",
    subcommands = {
      StreamCommand.Create.class,
      ListCommand.class,
      AppendCommand.class,
      ReadCommand.Once.class,
      ReadCommand.Follow.class,
      FeedCommand.class,
      WorkCommand.class,
      ResetCommand.class,
      LifetimeCommand.class,
      StreamCommand.Cut.class,
      StreamCommand.Close.class,
      StreamCommand.Delete.class
    })
public final class StreamCommand extends ReplogCommand {
  static final SettingType<Duration> TTL =
      SettingType.duration(Duration.ofSeconds(1), Duration.ofDays(36_500));

  final InputStream in;

  /** The standard output, for data that is not text. */
  final OutputStream bytesOut;

  public StreamCommand() {
    this(System.in, new FileOutputStream(FileDescriptor.out));
  }

  public StreamCommand(InputStream in, OutputStream bytesOut) {
    this.in = in;
    this.bytesOut = bytesOut;
  }

  @Override
  public Integer call() {
    throw usageError(
        "say what to do: create, list, append, read, follow, feed, work, reset, lifetime, cut,"
            + " close or delete");
  }

  @Command(
      name = "create",
      description = "Creates a stream, unless it exists like this already.",
      footer = {
        "",
        "An append can stay longer than --max-age: by up to 10 %% of the cap, plus 15 s. Each"
            + " restart of the master and each takeover can add 1 %% of the cap, plus 25 s. A wrong"
            + " wall clock drops no append early, and the time of an outage does not count.",
        "",
        "If compaction has yet to begin, a request with a cap waits up to 10 s for it, and"
            + " then gets 503 with the cause.",
        "",
        "If a stream has only a cap on bytes, a node must search older entries to find the"
            + " first remaining append. While the files with these entries are unavailable, a read"
            + " from the beginning gets 503. Reads of the last appends, or from a later offset,"
            + " still work."
      })
  static final class Create extends OneStreamCommand {
    /** The names are those of the header {@code Replog-Retention}. */
    enum Retention {
      log
    }

    @Option(
        names = "--type",
        paramLabel = "TYPE",
        description =
            "The content type. A stream of application/json has JSON values, and any other has"
                + " bytes. Default: application/octet-stream.")
    private @Nullable String type;

    @Option(
        names = "--ttl",
        paramLabel = "TIME",
        description = "Delete the stream when nobody has used it for this long, such as 7d.")
    private @Nullable String ttl;

    @Option(
        names = "--retention",
        paramLabel = "log",
        description = "Let retention remove the oldest appends. Default: keep all.")
    private @Nullable Retention retention;

    @Option(
        names = "--max-appends",
        paramLabel = "N",
        description = "Keep only the last N appends. Every cap needs compaction.")
    private @Nullable Long maxAppends;

    @Option(
        names = "--max-bytes",
        paramLabel = "SIZE",
        description = "Keep just enough of the last appends to reach this size, such as 10MiB.")
    private @Nullable String maxBytes;

    @Option(
        names = "--max-age",
        paramLabel = "TIME",
        description = "Keep each append for this long, such as 24h.")
    private @Nullable String maxAge;

    @Option(
        names = "--fork-of",
        paramLabel = "SOURCE",
        description =
            "Begin with the data of this stream, and take its type, retention and caps. Without"
                + " --ttl, also take its lifetime.")
    private @Nullable String source;

    @Option(
        names = "--fork-offset",
        paramLabel = "OFFSET",
        description = "Take only the source's data up to this offset. Default: all.")
    private @Nullable String forkOffset;

    @Override
    void run(NamedStream stream) throws ClientException {
      Duration unused = ttl == null ? null : TTL.require("--ttl", ttl);
      if (source != null) {
        fork(other(source), unused);
        return;
      }
      if (forkOffset != null) {
        throw usageError("--fork-offset needs --fork-of");
      }
      if (maxAppends != null && maxAppends < 1) {
        throw usageError("--max-appends must be 1 or more");
      }
      stream.create(
          type == null ? "application/octet-stream" : headerValue("--type", type),
          unused,
          retention != null,
          new NamedStream.Caps(
              maxAppends,
              maxBytes == null
                  ? null
                  : SettingType.size("1", "1024TiB").require("--max-bytes", maxBytes),
              maxAge == null ? null : TTL.require("--max-age", maxAge)));
    }

    private void fork(NamedStream of, @Nullable Duration unused) throws ClientException {
      if (Stream.of(type, retention, maxAppends, maxBytes, maxAge).anyMatch(Objects::nonNull)) {
        throw usageError(
            "a fork has the settings of its source; leave out --type, --retention and the caps");
      }
      String at = forkOffset == null ? NamedStream.NOW : headerValue("--fork-offset", forkOffset);
      of.fork(name(), at, unused);
    }
  }

  @Command(
      name = "cut",
      description = "Makes a stream forget everything before an offset. Needs compaction.",
      footer = {
        "",
        "A cut works on a closed stream too. It succeeds if the stream already begins later,"
            + " and fails with 400 if the stream never had that offset. If compaction has yet to"
            + " begin, a cut waits up to 10 s for it, and then gets 503 with the cause."
      })
  static final class Cut extends OneStreamCommand {
    @Option(
        names = "--offset",
        required = true,
        paramLabel = "OFFSET|now",
        description = "Where the stream begins from now on.")
    private String offset = "";

    @Override
    void run(NamedStream stream) throws ClientException {
      stream.cut(offset.equals(NamedStream.NOW) ? stream.metadata().endOffset() : offset);
    }
  }

  @Command(name = "close", description = "Ends a stream for good. Its data stays readable.")
  static final class Close extends OneStreamCommand {
    @Override
    void run(NamedStream stream) throws ClientException {
      escapingOut().println(stream.closeStream());
    }
  }

  @Command(
      name = "delete",
      description =
          "Deletes a stream. Its bytes stay on the disks for a while; see 'replog erase'.")
  static final class Delete extends OneStreamCommand {
    @Override
    void run(NamedStream stream) throws ClientException {
      stream.delete();
    }
  }
}
