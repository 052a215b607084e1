package io.replog.cli.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.cli.access.ConnectionOptions;
import io.replog.cli.terminal.CommandFailedException;
import io.replog.cli.terminal.ExitCodes;
import io.replog.cli.terminal.OutputFormat;
import io.replog.cli.terminal.ReplogCommand;
import io.replog.client.Append;
import io.replog.client.Appended;
import io.replog.client.ClientException;
import io.replog.client.LineReader;
import io.replog.client.LostAnswerException;
import io.replog.client.ProblemException;
import io.replog.client.ReplogClient;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.nio.charset.CharacterCodingException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code replog append}. A standby forwards the append to the active master. A secondary rejects
 * the append; the command then prints the active master's URL and fails, so that the user notices a
 * wrong {@code --url}.
 */
@Command(
    name = "append",
    description = "Appends a message, or each line of the standard input as a message.",
    footer = {
      "",
      "Exit codes: 0 success, 1 failure, 2 invalid usage, 3 appended, but the write concern was not"
          + " met in time."
    })
public final class AppendCommand extends ReplogCommand {
  private static final int MAX_LINE = 1 << 20;
  private static final int MAX_KEY = 200;

  private final InputStream in;

  @Parameters(
      index = "0",
      paramLabel = "TEXT",
      description =
          "The message. With -, appends each line of the standard input in order and stops at the"
              + " first failure. Put -- before a TEXT that begins with a dash.")
  private String text = "";

  @Mixin private final WriteOptions write = new WriteOptions();

  @Option(
      names = "--key",
      paramLabel = "KEY",
      description =
          "Idempotency key: a retry with the same key does not append the message again. Lines of"
              + " the standard input get keys derived from KEY. Default: a random key, which the"
              + " command prints if a message may be in the log although it failed.")
  private @Nullable String key;

  @Mixin private final ConnectionOptions node = new ConnectionOptions();

  @Option(names = "--output", paramLabel = "text|json", description = "Default: text.")
  private OutputFormat output = OutputFormat.text;

  public AppendCommand() {
    this(System.in);
  }

  public AppendCommand(InputStream in) {
    this.in = in;
  }

  @Override
  public Integer call() throws ClientException {
    check();
    String base = key == null ? UUID.randomUUID().toString() : key;
    try (ReplogClient client = node.client()) {
      return text.equals("-") ? appendLines(client, base) : append(client, text, base);
    } catch (ClientException e) {
      if (text.equals("-") || isUnknown(e)) {
        err().println("replog: to repeat the command without a duplicate, add --key " + base);
      }
      throw e;
    }
  }

  /** Returns whether the message may be in the log although the append failed. */
  private static boolean isUnknown(ClientException failure) {
    return failure instanceof LostAnswerException
        || (failure instanceof ProblemException answer && answer.problem().status() == 504);
  }

  private void check() {
    write.check(this);
    if (key != null && (key.isEmpty() || key.length() > MAX_KEY)) {
      throw usageError("--key must have 1 to " + MAX_KEY + " characters");
    }
  }

  private int appendLines(ReplogClient client, String base) throws ClientException {
    LineReader lines = new LineReader(in, MAX_LINE);
    int worst = ExitCodes.DONE;
    long number = 0;
    while (true) {
      number++;
      String line;
      try {
        line = lines.next();
      } catch (CharacterCodingException e) {
        throw new CommandFailedException(
            "line "
                + number
                + " is not UTF-8; this line and all after it were not appended"
                + (number == 1 ? ". Convert UTF-16 with iconv -f UTF-16 -t UTF-8" : ""));
      } catch (IOException e) {
        throw new CommandFailedException("line " + number + ": " + e.getMessage());
      }
      if (line == null) {
        return worst;
      }
      try {
        worst = Math.max(worst, append(client, line, keyOfLine(base, number)));
      } catch (ClientException e) {
        err().println("replog: stopped at line " + number);
        throw e;
      }
    }
  }

  /** Readers see the key of each line, and must not be able to use a later line's key first. */
  private static String keyOfLine(String base, long number) {
    return UUID.nameUUIDFromBytes((number + "-" + base).getBytes(UTF_8)).toString();
  }

  private int append(ReplogClient client, String message, String messageKey)
      throws ClientException {
    Appended appended =
        AppendProgress.append(
            client,
            new Append(
                List.of(message),
                write.w,
                write.journal,
                write.timeoutMs == null ? null : Duration.ofMillis(write.timeoutMs),
                messageKey),
            err());
    PrintWriter out = escapingOut();
    out.println(
        output == OutputFormat.json ? appended.json().strip() : AppendedText.describe(appended));
    if (appended.satisfied()) {
      return ExitCodes.DONE;
    }
    err().println("replog: " + AppendedText.describeTimeout(appended));
    return ExitCodes.NOT_IN_TIME;
  }
}
