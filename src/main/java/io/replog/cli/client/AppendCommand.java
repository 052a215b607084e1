package io.replog.cli.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.cli.access.ConnectionOptions;
import io.replog.cli.terminal.CommandFailedException;
import io.replog.cli.terminal.ExitCodes;
import io.replog.cli.terminal.Failure;
import io.replog.cli.terminal.InputLines;
import io.replog.cli.terminal.OutputFormat;
import io.replog.cli.terminal.ReplogCommand;
import io.replog.client.Append;
import io.replog.client.Appended;
import io.replog.client.ClientException;
import io.replog.client.HoleCheck;
import io.replog.client.ProblemException;
import io.replog.client.Producer;
import io.replog.client.ReplogClient;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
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
      "Ctrl-C ends the wait, but the message stays in the log. If the result is unknown,"
          + " the command prints a --key. Repeat the command with that key while the master"
          + " remembers it, and the log has the message once. If the append has already waited,"
          + " the master may have forgotten the key. The command then prints no key, but the"
          + " sequence and epoch, if a node has named them. Look for the message with 'replog"
          + " read' before you repeat it.",
      "",
      "With -, a blank line is a message too, and the input may be UTF-16 with a byte-order"
          + " mark. After the first ten lines, the command sends batches. It sends each line alone"
          + " if you give --key, or if the cluster has deduplication=content.",
      "",
      "Exit codes: 0 success, 1 failure, 2 invalid usage, 3 appended, but the write concern was not"
          + " met in time."
    })
public final class AppendCommand extends ReplogCommand {
  private static final int MAX_LINE = 1 << 20;
  private static final int MAX_KEY = 200;

  /** Lines go one by one up to this one, each with its own key, and later ones in batches. */
  private static final int SINGLE_LINES = 10;

  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(5);

  /** The key of a failed batch, and its first and last line. */
  private static final Pattern KEY_OF_BATCH =
      Pattern.compile("(\\p{XDigit}{8}-[-\\p{XDigit}]{27})@([1-9]\\d{0,17})-(\\d{1,18})");

  private final InputStream in;
  private String repeatKey = "";
  private long confirmed;
  private @Nullable ConfirmedLines results;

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
              + " the standard input get keys derived from KEY, and so go one by one, not in"
              + " batches. Default: a random key, which the command prints if a message may be in"
              + " the log although it failed.")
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
    repeatKey = key == null ? UUID.randomUUID().toString() : key;
    results = new ConfirmedLines(output, escapingOut(), err());
    try (ReplogClient client = node.client()) {
      if (text.equals("-")) {
        appendLines(client, new InputLines(in, MAX_LINE));
      } else {
        print(append(client, List.of(text), repeatKey), 1);
      }
      return results.isAnyLate() ? ExitCodes.NOT_IN_TIME : ExitCodes.DONE;
    } catch (ClientException e) {
      advise(e);
      throw e;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new CommandFailedException("interrupted; some lines may be in the log");
    }
  }

  private void advise(ClientException failure) {
    if (failure.isKeyUnreliable()) {
      err()
          .println(
              "replog: look for the message with 'replog read' before you repeat it: the master may"
                  + " have forgotten its key");
    } else if (text.equals("-") || failure.isOutcomeUnknown()) {
      err().println("replog: to repeat the command without a duplicate, add --key " + repeatKey);
      if (failure.isOutcomeUnknown()) {
        err()
            .println(
                "  that holds while the key is in the deduplication window, by default for 100,000"
                    + " entries, 256 MiB or 24 h");
      }
    }
  }

  private void check() {
    write.check(this);
    if (key != null && (key.isEmpty() || key.length() > MAX_KEY)) {
      throw usageError("--key must have 1 to " + MAX_KEY + " characters");
    }
  }

  private void appendLines(ReplogClient client, InputLines lines)
      throws ClientException, InterruptedException {
    try {
      Matcher batch = KEY_OF_BATCH.matcher(repeatKey);
      if (batch.matches()) {
        repeatBatch(client, lines, batch);
      }
      HoleCheck holes = new HoleCheck(client, node.failover());
      String base = repeatKey;
      boolean isPastEarlierRuns = false;
      for (String line = lines.next(); line != null; line = lines.next()) {
        String lineKey = keyOfLine(base, lines.number());
        if (isPastEarlierRuns) { // a repetition skips the confirmed lines, whose keys may be gone
          repeatKey = lineKey + "@" + lines.number() + "-" + lines.number();
        }
        Appended appended = append(client, List.of(line), lineKey);
        isPastEarlierRuns |= !appended.replayed();
        print(appended, 1);
        holes.check(appended);
        if (key == null && lines.number() == SINGLE_LINES && mayBatch(client, line)) {
          produce(client, lines, holes);
          return;
        }
      }
    } catch (ClientException e) {
      if (HoleCheck.isHole(e)) { // a repetition with a key could skip the lost lines
        throw new CommandFailedException(Failure.message(e));
      }
      err().println("replog: stopped at line " + (confirmed + 1));
      throw e;
    }
  }

  /** Readers see the key of each line, and must not be able to use a later line's key first. */
  private static String keyOfLine(String base, long number) {
    return UUID.nameUUIDFromBytes((number + "-" + base).getBytes(UTF_8)).toString();
  }

  /**
   * With {@code deduplication=content}, the master must see each line alone. Only such a master
   * recognizes the last line without its key; any other rejects the sequence. Neither appends.
   */
  private static boolean mayBatch(ReplogClient client, String lastLine) {
    try {
      client.append(new Append(List.of(lastLine), "1", false, PROBE_TIMEOUT, null, 1L));
      return false;
    } catch (ClientException e) {
      // after another failure, single lines are safe, and report it if it lasts
      return e instanceof ProblemException answer && answer.problem().status() == 412;
    }
  }

  private void produce(ReplogClient client, InputLines lines, HoleCheck holes)
      throws ClientException, InterruptedException {
    long buffer = Producer.Options.DEFAULT.bufferBytes();
    Producer<String, Appended> producer =
        client.producer(
            new Producer.Options(write.w, write.journal, timeout(), buffer, node.failover()));
    CompletableFuture<Appended> first = null;
    try (producer) {
      try {
        for (String line = lines.next(); line != null; line = lines.next()) {
          CompletableFuture<Appended> result = producer.send(line);
          first = first == null ? result : first;
          var _ = result.thenAccept(appended -> print(appended, 1));
        }
      } catch (CommandFailedException badLine) {
        producer.flush(); // the failure of an earlier line matters more
        throw badLine;
      }
    } catch (ClientException e) {
      Producer.Batch failed = Objects.requireNonNull(producer.failedBatch());
      repeatKey = "%s@%d-%d".formatted(failed.key(), confirmed + 1, confirmed + failed.items());
      throw e;
    }
    if (first != null) {
      repeatKey = UUID.randomUUID() + "@" + (confirmed + 1) + "-" + (confirmed + 1);
      holes.check(first.join()); // the producer has checked only its own batches
    }
  }

  /** Skips the lines that an earlier run has appended, and repeats the batch at which it failed. */
  private void repeatBatch(ReplogClient client, InputLines lines, Matcher batchKey)
      throws ClientException {
    confirmed = Long.parseLong(batchKey.group(2)) - 1;
    List<String> batch = new ArrayList<>();
    while (lines.number() < Long.parseLong(batchKey.group(3))) {
      String line = lines.next();
      if (line == null) {
        throw new CommandFailedException("--key belongs to a longer input; nothing was appended");
      }
      if (lines.number() > confirmed) {
        batch.add(line);
      }
    }
    if (batch.isEmpty()) {
      throw usageError("--key has the form of a batch's key, but names no line");
    }
    print(append(client, batch, batchKey.group(1)), batch.size());
  }

  private Appended append(ReplogClient client, List<String> messages, String messageKey)
      throws ClientException {
    return AppendProgress.append(
        client, new Append(messages, write.w, write.journal, timeout(), messageKey), err());
  }

  private @Nullable Duration timeout() {
    return write.timeoutMs == null ? null : Duration.ofMillis(write.timeoutMs);
  }

  /** One thread at a time calls this, in the order of the input. */
  private synchronized void print(Appended appended, int messages) {
    for (int i = 0; i < messages; i++) {
      Objects.requireNonNull(results).add(appended.part(i));
    }
    confirmed += messages;
  }
}
