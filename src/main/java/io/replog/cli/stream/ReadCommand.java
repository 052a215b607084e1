package io.replog.cli.stream;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.cli.terminal.CheckedOutput;
import io.replog.cli.terminal.CommandFailedException;
import io.replog.cli.terminal.Failure;
import io.replog.cli.terminal.OutputFormat;
import io.replog.cli.terminal.StandardStreams;
import io.replog.cli.terminal.TerminalWriter;
import io.replog.client.ClientException;
import io.replog.client.Failover;
import io.replog.client.HistoryPage;
import io.replog.client.NamedStream;
import io.replog.client.ProblemException;
import io.replog.client.StreamPage;
import io.replog.json.JsonValues;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.Charset;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code replog stream read} and {@code follow}: the bytes of a stream, or a JSON value a line. */
abstract class ReadCommand extends OneStreamCommand {
  @Option(
      names = "--offset",
      paramLabel = "OFFSET|now",
      description = "Begin after this offset. Default: the beginning.")
  @Nullable String offset;

  @Option(
      names = "--last",
      paramLabel = "N",
      description =
          "Begin with the last N appends. One append can have many lines or values, unless they"
              + " were sent with append --no-batch.")
  @Nullable Long last;

  /** The reader of the pipe has closed it. */
  private static final class ClosedPipe extends RuntimeException {}

  @Override
  final void run(NamedStream stream) throws ClientException {
    if (offset != null && last != null) {
      throw usageError("give either --offset or --last, not both");
    }
    if (last != null && last < 0) {
      throw usageError("--last must be 0 or more");
    }
    try {
      read(stream, Objects.requireNonNullElse(offset, NamedStream.BEGINNING));
    } catch (ClosedPipe expected) {
      // as after `head`; the page counts as unread
    }
  }

  abstract void read(NamedStream stream, String start) throws ClientException;

  /** Returns true, or throws if the page cannot be written. */
  final boolean print(StreamPage page) {
    write(bytesOf(page), StreamPage.charsetOf(page.contentType()));
    return true;
  }

  /** Passes bytes on unchanged. Only a terminal gets them as text of this charset. */
  final void write(byte[] bytes, Charset charset) {
    if (out() instanceof TerminalWriter) {
      escapingOut().print(new String(bytes, charset));
      CheckedOutput.check(out());
      return;
    }
    try {
      parent().bytesOut.write(bytes);
    } catch (IOException e) {
      throw StandardStreams.isPipe(1)
          ? new ClosedPipe()
          : new CommandFailedException("write error: " + e.getMessage());
    }
  }

  /** Returns the bytes of a page, or its JSON values with one a line. */
  static byte[] bytesOf(StreamPage page) {
    if (!StreamPage.isJson(page.contentType())) {
      return page.data();
    }
    // a page can have four million values, and a second string for each would fill the heap
    StringBuilder lines = new StringBuilder(page.data().length);
    for (String value : page.jsonValues()) {
      lines.append(oneLine(value)).append('\n');
    }
    return lines.toString().getBytes(UTF_8);
  }

  /** Returns a JSON value as the line that {@link #bytesOf} has for it. */
  static byte[] lineOf(String json) {
    return (oneLine(json) + '\n').getBytes(UTF_8);
  }

  static String oneLine(String json) {
    return json.replace('\r', ' ').replace('\n', ' ');
  }

  @Command(
      name = "read",
      description = "Prints the bytes of a stream, or a JSON value a line.",
      footer = {
        "",
        "With --output json, each append has the offset before it in 'start', and the offset"
            + " after it in 'offset'. Its data is in 'messages' for a JSON stream, and else in"
            + " 'base64'.",
        "",
        "To page backwards, begin with --last 50 --output json. For each earlier page, add"
            + " --before with the 'start' of the first line. To page forwards, give --offset and"
            + " --limit."
      })
  static final class Once extends ReadCommand {
    @Option(
        names = "--before",
        paramLabel = "OFFSET",
        description = "With --last: print the N appends that end at this offset.")
    private @Nullable String before;

    @Option(names = "--limit", paramLabel = "N", description = "Print at most N appends.")
    private @Nullable Long limit;

    @Option(
        names = "--output",
        paramLabel = "text|json",
        description =
            "text (default): only the data; json: one JSON document per append, with the offsets"
                + " before and after it.")
    private OutputFormat output = OutputFormat.text;

    @Override
    void read(NamedStream stream, String start) throws ClientException {
      if (before != null && last == null) {
        throw usageError("--before needs --last");
      }
      if (limit != null && last != null) {
        throw usageError("give either --limit or --last, not both");
      }
      if (limit != null && limit < 1) {
        throw usageError("--limit must be 1 or more");
      }
      if (before == null && limit == null && output == OutputFormat.text) {
        var _ = last == null ? stream.read(start, this::print) : stream.readLast(last, this::print);
      } else if (last == null) {
        long most = limit == null ? Long.MAX_VALUE : limit;
        stream.history().readAfter(headerValue("--offset", start), most, this::printAppends);
      } else {
        String end = before == null ? NamedStream.NOW : headerValue("--before", before);
        stream.history().readBefore(end, last, this::printAppends);
      }
    }

    /** Prints a page at once, because two appends may share the bytes of a character. */
    private void printAppends(HistoryPage page) {
      var bytes = new ByteArrayOutputStream();
      Charset charset = UTF_8;
      String start = page.start();
      for (StreamPage append : page.appends()) {
        if (output == OutputFormat.json) {
          bytes.writeBytes(jsonLine(start, append).getBytes(UTF_8));
        } else {
          bytes.writeBytes(bytesOf(append));
          charset = StreamPage.charsetOf(append.contentType());
        }
        start = append.nextOffset();
      }
      write(bytes.toByteArray(), charset);
    }

    /** The values of a JSON stream bypass the generator, so that they stay as they were written. */
    private static String jsonLine(String start, StreamPage append) {
      return JsonValues.write(
              json -> {
                json.writeStartObject();
                json.writeStringProperty("start", start);
                json.writeStringProperty("offset", append.nextOffset());
                if (StreamPage.isJson(append.contentType())) {
                  json.writeName("messages");
                  json.writeRawValue(oneLine(append.text()));
                } else {
                  json.writeBinaryProperty("base64", append.data());
                }
                json.writeEndObject();
              })
          + "\n";
    }
  }

  @Command(
      name = "follow",
      description =
          "Like read, and then prints new data, until Ctrl-C or the stream is closed. Once a node"
              + " has answered, it waits out any outage.",
      footer = {
        "",
        "With --reader, the command fails if a second process moves the same reader, or if"
            + " the appends at the position are gone. 'replog stream reset' changes a position."
      })
  static final class Follow extends ReadCommand {
    @Option(
        names = "--reader",
        paramLabel = "NAME",
        description = "Continue at this reader's position, and store it after each printed page.")
    private @Nullable String reader;

    @Override
    NamedStream open(Failover failover) {
      return client().stream(name(), failover, new OutageReport(escapingErr()));
    }

    @Override
    void read(NamedStream stream, String start) throws ClientException {
      if (reader == null) {
        var _ =
            last == null ? stream.follow(start, this::print) : stream.followLast(last, this::print);
      } else if (offset == null && last == null) {
        work(stream, reader);
      } else {
        throw usageError("--reader has its own position; leave out --offset and --last");
      }
    }

    private void work(NamedStream stream, String readerName) throws ClientException {
      try {
        stream.work(readerName, this::print);
      } catch (ProblemException e) {
        String advice =
            switch (e.problem().status()) {
              case 410 -> ResetCommand.advice(name(), readerName, e.problem());
              case 412 ->
                  "another process has moved this reader, and may have printed the last page too;"
                      + " 'replog stream work' shares streams among workers";
              default -> throw e;
            };
        throw new CommandFailedException(Failure.text(e) + "\n  " + advice);
      }
    }
  }
}
