package io.replog.cli.stream;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.cli.terminal.CommandFailedException;
import io.replog.cli.terminal.TextInput;
import io.replog.client.ClientException;
import io.replog.client.NamedStream;
import io.replog.client.ProblemException;
import io.replog.client.Producer;
import io.replog.client.StreamPage;
import io.replog.core.stream.Offset;
import io.replog.core.stream.StreamSettings;
import io.replog.core.stream.TextForms;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code replog stream append}. */
@Command(
    name = "append",
    description = "Appends a text or the standard input, and prints the offset after it.",
    footer = {
      "",
      "Create the stream first. The command stores its data exactly once, even if the"
          + " master changes meanwhile.",
      "",
      "The type of the stream says how the command reads the standard input:",
      "- A JSON stream takes any number of values, also indented ones. An array is one" + " value.",
      "- A text stream takes text in its charset. For a stream of UTF-8, the command"
          + " converts input in UTF-16 that begins with a byte-order mark. It drops a leading"
          + " mark, but keeps that of UTF-8 if the stream is still empty and has a type text/*.",
      "- Any other stream takes bytes, which pass unchanged.",
      "",
      "The command ends each append at a line end, so the lines of several writers do not"
          + " mix. It sends an unfinished line only after a second's pause, at 1 MiB, or at the"
          + " end of the input. Many programs buffer their output, and so pause in the middle of a"
          + " line. If the input looks like that, the command waits for the rest of the line even"
          + " after a pause. Use --unbuffered for the tokens of a language model."
    })
final class AppendCommand extends OneStreamCommand {
  private static final Duration LINE_PAUSE = Duration.ofSeconds(1);

  @Parameters(
      index = "1",
      paramLabel = "TEXT|-",
      description =
          "The data; - for the standard input. For a JSON stream, TEXT is one value, and the input"
              + " has any number of values.")
  private String text = "";

  @Option(
      names = "--if-match",
      paramLabel = "OFFSET",
      description = "Append TEXT only if the stream ends at this offset; -1 for an empty stream.")
  private @Nullable String ifMatch;

  @Option(
      names = "--no-batch",
      description =
          "Make each line or JSON value of the input an append of its own. This is slower.")
  private boolean isUnbatched;

  @Option(
      names = "--unbuffered",
      description =
          "Send an unfinished line at once, not after a pause. Another writer can then split it.")
  private boolean isUnbuffered;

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
      byte[] data = encode(type);
      byte[] body = isJson ? ("[" + new String(data, UTF_8) + "]").getBytes(UTF_8) : data;
      escapingOut().println(stream.appendAt(headerValue("--if-match", ifMatch), type, body));
      return;
    }
    try (Producer<byte[], String> producer = stream.producer(type)) {
      if (!isPiped) {
        send(producer, encode(type), 0, "TEXT");
      } else if (isJson) {
        sendValues(producer);
      } else {
        sendBytes(producer, before);
      }
    } catch (ClientException e) {
      if (isPiped && !(e instanceof ProblemException lost && lost.problem().status() == 410)) {
        String unit = isJson ? "line" : "byte";
        err().printf("replog: the input is confirmed up to %s %d%n", unit, confirmed.get());
      }
      throw e;
    }
    escapingOut().println(last == null ? before.endOffset() : last.join());
  }

  /** Returns TEXT in the charset of the stream. */
  private byte[] encode(String type) {
    if (StreamPage.isJson(type)) {
      return JsonInput.checked(text, "TEXT");
    }
    Charset charset = TextForms.isText(type) ? StreamPage.charsetOf(type) : UTF_8;
    if (!charset.canEncode() || !charset.newEncoder().canEncode(text)) {
      throw new CommandFailedException(
          "TEXT has a character that the stream's charset lacks: " + charset);
    }
    return text.getBytes(charset);
  }

  private void sendValues(Producer<byte[], String> producer)
      throws ClientException, InterruptedException {
    JsonInput values = new JsonInput(parent().in);
    try {
      for (byte[] value = values.next(); value != null; value = values.next()) {
        send(producer, value, values.finishedLines(), values.place());
      }
    } catch (CommandFailedException badLine) {
      producer.flush(); // the failure of an earlier line matters more
      throw badLine;
    }
  }

  private void sendBytes(Producer<byte[], String> producer, NamedStream.Metadata stream)
      throws ClientException, InterruptedException {
    String type = stream.contentType();
    boolean isUtf8 = TextForms.isText(type) && StreamPage.charsetOf(type).equals(UTF_8);
    // a byte-order mark means something only at the beginning of a document
    boolean keepsMark =
        StreamSettings.mediaType(type).startsWith("text/")
            && Offset.parse(stream.endOffset()).n() == 0;
    long sent = 0;
    try {
      InputStream in = parent().in;
      if (isUtf8) {
        in = keepsMark ? TextInput.asUtf8(in) : TextInput.withoutMark(in);
      }
      var chunks =
          new LineChunks(in, isUtf8, isUnbatched, isUnbuffered ? Duration.ZERO : LINE_PAUSE);
      for (byte[] chunk = chunks.next(); chunk != null; chunk = chunks.next()) {
        sent += chunk.length;
        send(producer, chunk, sent, "the input");
      }
    } catch (IOException e) {
      producer.flush();
      throw new CommandFailedException(
          "cannot read the input after the %d appended bytes: %s"
              .formatted(
                  sent,
                  e instanceof CharacterCodingException
                      ? "it does not fit its byte-order mark"
                      : e.getMessage()));
    }
  }

  private void send(Producer<byte[], String> producer, byte[] data, long position, String what)
      throws ClientException, InterruptedException {
    try {
      last = producer.send(data);
      var _ = last.thenRun(() -> confirmed.accumulateAndGet(position, Math::max));
    } catch (IllegalArgumentException e) {
      throw JsonInput.notAppended(what, String.valueOf(e.getMessage()));
    }
    if (isUnbatched) {
      producer.flush();
    }
  }
}
