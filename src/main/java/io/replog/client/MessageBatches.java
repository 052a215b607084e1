package io.replog.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** Appends the batches of a {@link Producer} to the log, each with an idempotency key. */
final class MessageBatches implements Producer.Target<String, Appended> {
  private static final int MAX_MESSAGE_BYTES = 1 << 20;

  /** Without a timeout, nothing would tell slow copies from a master that hangs. */
  private static final Duration POLL = Duration.ofSeconds(5);

  /** A restore stops the nodes. It shows as a failed attempt, or falls into a longer pause. */
  private static final Duration PAUSE_WITHOUT_CHECK = Duration.ofSeconds(1);

  private final ReplogClient client;
  private final Retries retries;
  private final HoleCheck holes;
  private final Producer.Options options;
  private boolean hasFailed;
  private long answeredNanos = System.nanoTime();
  private @Nullable ClientException hole;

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
    // the repetition of a certified append is never satisfied once its entry is trimmed
    boolean polls = options.timeout() == null && !"certified".equals(options.w());
    Append append =
        new Append(messages, options.w(), options.journal(), polls ? POLL : options.timeout(), key);
    Retries.Call call = retries.call(Retries.Kind.REPEATABLE_WRITE);
    Appended batch;
    do {
      batch =
          call.send(node -> attempt(node, append, call.isInDoubt()))
              .orElseThrow(() -> requireNonNull(hole));
    } while (polls && !batch.satisfied());
    holes.check(batch);
    return batch::part;
  }

  /** Returns nothing at a {@link #hole}, which no repetition can fill. */
  private Optional<Appended> attempt(Transport node, Append append, boolean isInDoubt)
      throws ClientException {
    boolean needsCheck =
        hasFailed || System.nanoTime() - answeredNanos >= PAUSE_WITHOUT_CHECK.toNanos();
    hasFailed = true;
    hole = needsCheck ? holes.holeAt(node, isInDoubt) : null;
    if (hole != null) {
      return Optional.empty();
    }
    Appended batch = client.appendOnce(node, "/messages", append);
    hasFailed = false;
    answeredNanos = System.nanoTime();
    return Optional.of(batch);
  }
}
