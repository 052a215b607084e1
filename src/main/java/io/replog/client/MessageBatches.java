package io.replog.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.List;
import java.util.function.IntFunction;

/** Appends the batches of a {@link Producer} to the log, each with an idempotency key. */
final class MessageBatches implements Producer.Target<String, Appended> {
  private static final int MAX_MESSAGE_BYTES = 1 << 20;

  /** Without a timeout, nothing would tell slow copies from a master that hangs. */
  private static final Duration POLL = Duration.ofSeconds(5);

  private final ReplogClient client;
  private final Retries retries;
  private final HoleCheck holes;
  private final Producer.Options options;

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
    return message;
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
      batch = call.send(node -> client.appendOnce(node, "/messages", append));
    } while (polls && !batch.satisfied());
    holes.check(batch);
    return batch::part;
  }
}
