package io.replog.cli.stream;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.cli.terminal.CommandFailedException;
import io.replog.cli.terminal.InputLines;
import io.replog.client.ClientException;
import io.replog.client.NamedStream;
import io.replog.client.Producer;
import io.replog.client.StreamPage;
import java.io.IOException;
import java.util.Arrays;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code replog stream append}. */
@Command(
    name = "append",
    description = "Appends a text or the standard input, and prints the offset after it.")
final class AppendCommand extends OneStreamCommand {
  private static final int MAX_LINE = (8 << 20) - 2;
  private static final int CHUNK_BYTES = 64 << 10;

  @Parameters(
      index = "1",
      paramLabel = "TEXT|-",
      description =
          "The data; - for the standard input. For a JSON stream one value, or one value a line.")
  private String text = "";

  @Option(
      names = "--if-match",
      paramLabel = "OFFSET",
      description = "Append TEXT only if the stream ends at this offset; -1 for an empty stream.")
  private @Nullable String ifMatch;

  /** The lines or bytes of the input that the stream is known to have. */
  private final AtomicLong confirmed = new AtomicLong();

  private @Nullable CompletableFuture<String> last;

  @Override
  void run(NamedStream stream) throws ClientException, InterruptedException {
    boolean isPiped = text.equals("-");
    if (ifMatch != null && isPiped) {
      throw usageError("--if-match needs a TEXT, because the standard input takes several appends");
    }
    NamedStream.Metadata before = stream.metadata();
    String type = before.contentType();
    boolean isJson = StreamPage.isJson(type);
    if (ifMatch != null) {
      // the stream would take each element of an array as a value
      byte[] body =
          (isJson && text.strip().startsWith("[") ? "[" + text + "]" : text).getBytes(UTF_8);
      escapingOut().println(stream.appendAt(headerValue("--if-match", ifMatch), type, body));
      return;
    }
    try (Producer<byte[], String> producer = stream.producer(type)) {
      if (!isPiped) {
        send(producer, text.getBytes(UTF_8), 0, "TEXT");
      } else if (isJson) {
        sendLines(producer);
      } else {
        sendBytes(producer, type.toLowerCase(Locale.ROOT).startsWith("text/"));
      }
    } catch (ClientException e) {
      if (isPiped) {
        String unit = isJson ? "line" : "byte";
        err().printf("replog: the input is confirmed up to %s %d%n", unit, confirmed.get());
      }
      throw e;
    }
    escapingOut().println(last == null ? before.endOffset() : last.join());
  }

  private void sendLines(Producer<byte[], String> producer)
      throws ClientException, InterruptedException {
    InputLines lines = new InputLines(parent().in, MAX_LINE);
    try {
      for (String line = lines.next(); line != null; line = lines.next()) {
        if (!line.isBlank()) {
          send(producer, line.getBytes(UTF_8), lines.number(), "line " + lines.number());
        }
      }
    } catch (CommandFailedException badLine) {
      producer.flush(); // the failure of an earlier line matters more
      throw badLine;
    }
  }

  /** Sends what has arrived. An append of text ends with a whole character, for event streams. */
  private void sendBytes(Producer<byte[], String> producer, boolean isText)
      throws ClientException, InterruptedException {
    byte[] buffer = new byte[CHUNK_BYTES];
    long sent = 0;
    int length = 0;
    for (int read = 0; read >= 0; ) {
      try {
        read = parent().in.read(buffer, length, buffer.length - length);
      } catch (IOException e) {
        producer.flush();
        throw new CommandFailedException(
            "cannot read the input after the %d appended bytes: %s"
                .formatted(sent, e.getMessage()));
      }
      length += Math.max(0, read);
      int end = isText && read >= 0 ? endOfCharacters(buffer, length) : length;
      if (end > 0) {
        sent += end;
        send(producer, Arrays.copyOf(buffer, end), sent, "the input");
        length -= end;
        System.arraycopy(buffer, end, buffer, 0, length);
      }
    }
  }

  /** Returns the length without the beginning of a character of UTF-8 at the end. */
  private static int endOfCharacters(byte[] bytes, int length) {
    for (int at = length - 1; at >= Math.max(0, length - 3); at--) {
      int ones = Integer.numberOfLeadingZeros(~(bytes[at] << 24));
      if (ones != 1) { // not a continuation
        return ones > length - at ? at : length;
      }
    }
    return length;
  }

  private void send(Producer<byte[], String> producer, byte[] data, long position, String what)
      throws ClientException, InterruptedException {
    try {
      last = producer.send(data);
      var _ = last.thenRun(() -> confirmed.set(position));
    } catch (IllegalArgumentException e) {
      throw new CommandFailedException(
          "%s was not appended, nor anything after it: %s%s"
              .formatted(
                  what,
                  e.getMessage(),
                  text.equals("-")
                      ? "; the input needs one JSON value a line, as from jq -c"
                      : ""));
    }
  }
}
