package io.replog.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.List;
import java.util.function.IntFunction;

/** Appends the batches of a {@link Producer} to the log, each with an idempotency key. */
final class MessageBatches implements Producer.Target<String, Appended> {
  private static final int MAX_MESSAGE_BYTES = 1 << 20;

  /** A restore stops the nodes. It shows as a failed attempt, or falls into a longer pause. */
  private static final Duration PAUSE_WITHOUT_CHECK = Duration.ofSeconds(1);

  private final ReplogClient client;
  private final Retries retries;
  private final HoleCheck holes;
  private final Producer.Options options;
  private boolean hasFailed;
  private long answeredNanos = System.nanoTime();

  MessageBatches(ReplogClient client, Retries retries, Producer.Options options) {
    this.client = client;
    this.retries = retries;
    this.holes = new HoleCheck(retries);
    this.options = options;
  }

  @Override
  public String check(String message) {
    if (message.length() > MAX_MESSAGE_BYTES / 3
        && message.getBytes(UTF_8).length > MAX_MESSAGE_BYTES) {
      throw new IllegalArgumentException("a message has at most 1 MiB");
    }
    return Json.encodable(message, "a message");
  }

  @Override
  public int size(String message) {
    return message.getBytes(UTF_8).length;
  }

  @Override
  public IntFunction<Appended> append(List<String> messages, String key) throws ClientException {
    Append append = new Append(messages, options.w(), options.journal(), options.timeout(), key);
    Appended batch =
        new KeyedAppend(client, retries, append, failure -> hasFailed = true, waiting -> {})
            .givingUp()
            .run(this::requireNoHole);
    hasFailed = false;
    answeredNanos = System.nanoTime();
    holes.check(batch);
    return batch::part;
  }

  private void requireNoHole(Transport node, boolean isInDoubt) throws ClientException {
    if (hasFailed || System.nanoTime() - answeredNanos >= PAUSE_WITHOUT_CHECK.toNanos()) {
      LostAnswerException hole = holes.holeAt(node, isInDoubt);
      if (hole != null) {
        throw hole;
      }
    }
  }
}
