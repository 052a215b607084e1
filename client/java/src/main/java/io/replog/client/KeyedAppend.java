package io.replog.client;

import io.replog.client.Retries.Kind;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One append with an idempotency key, from its first attempt to its result. A master forgets keys,
 * so the key alone protects only repetitions within the patience. A longer wait takes these steps:
 *
 * <ol>
 *   <li>A request with a short timeout learns the entry's sequence and epoch.
 *   <li>One repetition stays open until the copies exist. Each repetition expects the entry's own
 *       sequence, so a master that has forgotten the key refuses it.
 *   <li>After such a refusal, {@link PendingEntry} follows the entry by reads. The append begins
 *       anew only if a later master has rolled the entry back.
 * </ol>
 *
 * <p>For one thread.
 */
final class KeyedAppend {
  /** Four attempts with their pauses outlast the 10 s for which a standby holds an append. */
  private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(2);

  /** Up to this timeout, one request does all the waiting. */
  private static final Duration MAX_DIRECT_TIMEOUT = Duration.ofSeconds(5);

  /** The node refuses a longer timeout, and so has to see it. */
  private static final Duration MAX_TIMEOUT = Duration.ofDays(1);

  private static final Duration LOOKUP_PAUSE = Duration.ofSeconds(1);

  private final ReplogClient client;
  private final Retries retries;
  private final Append append;
  private final Consumer<ClientException> onFailedAttempt;
  private final Consumer<Appended> onWaiting;
  private final Retries.Call call;
  private @Nullable PendingEntry entry;

  /** The node whose last response has shown that the master knows the key. */
  private @Nullable Transport recognizing;

  private boolean isKeyForgotten;
  private boolean givesUp;
  private @Nullable String traceparent;

  /** When the caller's timeout began. */
  private long beganNanos;

  /** Runs before each attempt, and may fail in its place. */
  interface Precondition {
    void check(Transport node, boolean isInDoubt) throws ClientException;
  }

  KeyedAppend(
      ReplogClient client,
      Retries retries,
      Append append,
      Consumer<ClientException> onFailedAttempt,
      Consumer<Appended> onWaiting) {
    this.client = client;
    this.retries = retries;
    this.append = append;
    this.onFailedAttempt = onFailedAttempt;
    this.onWaiting = onWaiting;
    this.call = retries.call(Kind.KEYED_WRITE);
  }

  /** Lets the append fail if the whole cluster stays silent, so that a producer can close. */
  KeyedAppend givingUp() {
    givesUp = append.timeout() == null;
    return this;
  }

  KeyedAppend tracedAs(@Nullable String other) {
    traceparent = other;
    return this;
  }

  Appended run(Precondition precondition) throws ClientException {
    try {
      while (true) {
        Appended state = call.send(node -> attempt(node, precondition)).orElse(null);
        if (state != null && !isResult(state)) {
          onWaiting.accept(state);
          state = recognizing == null ? null : awaitCopies(recognizing);
        }
        if (state != null && isResult(state)) {
          return state;
        }
        if (isKeyForgotten && !client.pause(LOOKUP_PAUSE)) {
          throw LostAnswerException.unknown("interrupted or closed while the append waited");
        }
      }
    } catch (ClientException e) {
      throw entry == null ? e : entry.explain(e);
    }
  }

  /** Returns the state of the entry; nothing if the next attempt has to find it out. */
  private Optional<Appended> attempt(Transport node, Precondition precondition)
      throws ClientException {
    recognizing = null;
    try {
      precondition.check(node, call.isInDoubt());
      Appended state = isKeyForgotten ? null : ask(node);
      return Optional.ofNullable(state == null && entry != null ? lookUp(node, entry) : state);
    } catch (ClientException e) {
      isKeyForgotten = false; // unlike a read, a repetition outwaits a paused master
      onFailedAttempt.accept(e);
      throw e;
    }
  }

  private @Nullable Appended ask(Transport node) throws ClientException {
    if (entry == null || !entry.hasAnswer()) {
      beganNanos = System.nanoTime();
    }
    return send(node, isDirect() ? append.timeout() : SHORT_TIMEOUT, true);
  }

  /**
   * Returns null after a failure, such as a proxy's timeout. The next attempt tells if it lasts.
   */
  private @Nullable Appended awaitCopies(Transport node) throws ClientException {
    try {
      // the open request of a certified append keeps a trim away from its entry
      Appended state = send(node, remaining(), entry == null || !entry.needsSignatures());
      if (state != null && !isResult(state)) {
        isKeyForgotten = true; // the master does not wait for a trimmed entry's signatures
      }
      return state;
    } catch (ClientException e) {
      onFailedAttempt.accept(e);
      if (e.isFinal() || retries.isSingleAttempt()) {
        throw e;
      } else if (e instanceof LostAnswerException) {
        retries.putLast(node.url());
      }
      return null;
    }
  }

  /** Returns null if the master no longer connects the key with the entry. */
  private @Nullable Appended send(Transport node, @Nullable Duration timeout, boolean mayRenew)
      throws ClientException {
    Long expected = entry == null ? append.expectedSequence() : Long.valueOf(entry.guard());
    Append request =
        new Append(
            append.messages(), append.w(), append.journal(), timeout, append.key(), expected);
    Duration limit =
        isDirect() || append.timeout() == null
            ? append.timeout()
            : Objects.requireNonNull(remaining()).plus(SHORT_TIMEOUT);
    try {
      Appended answer =
          retries
              .watch(node, mayRenew)
              .givingUp(givesUp)
              .send(at -> client.appendOnce(at, request, traceparent, limit));
      client.onEpoch(answer.epoch());
      PendingEntry named = onNamed(answer.firstSequence(), answer.epoch());
      if (named != null) {
        recognizing = node;
        return named.onAnswer(answer);
      }
    } catch (ProblemException e) {
      String sequence = e.problem().facts().getOrDefault("sequence", "");
      String epoch = e.problem().facts().getOrDefault("epoch", "");
      if (e.status() == 504 && sequence.matches("\\d{1,18}") && epoch.matches("\\d{1,18}")) {
        onNamed(Long.parseLong(sequence), Long.parseLong(epoch));
      }
      if (entry == null || (e.status() != 412 && e.status() != 422)) {
        throw e;
      }
    }
    isKeyForgotten = true;
    return null;
  }

  /** Returns null if a response names another entry, such as a later one with the same content. */
  private @Nullable PendingEntry onNamed(long sequence, long epoch) {
    if (entry == null || entry.isReplacedBy(sequence, epoch)) {
      entry = new PendingEntry(append, sequence, epoch);
      call.continueAs(Kind.REPEATABLE_WRITE);
    }
    return entry.isAt(sequence, epoch) ? entry : null;
  }

  private @Nullable Appended lookUp(Transport node, PendingEntry pending) throws ClientException {
    Appended state = pending.lookUp(node);
    if (pending.isRolledBack()) {
      entry = null;
      isKeyForgotten = false;
      call.continueAs(Kind.KEYED_WRITE);
    } else if (state == null && Duration.ZERO.equals(remaining())) {
      throw LostAnswerException.unknown("the timeout has passed before a read showed the entry");
    }
    return state;
  }

  private boolean isResult(Appended state) {
    return state.satisfied()
        || (isDirect() && !isKeyForgotten)
        || Duration.ZERO.equals(remaining())
        || (entry != null && entry.isUnsatisfiable());
  }

  private boolean isDirect() {
    Duration timeout = append.timeout();
    return timeout != null
        && (timeout.compareTo(MAX_DIRECT_TIMEOUT) <= 0 || timeout.compareTo(MAX_TIMEOUT) > 0);
  }

  /** Returns the rest of the caller's timeout, rounded up; null without one. */
  private @Nullable Duration remaining() {
    Duration timeout = append.timeout();
    long passedMillis = (System.nanoTime() - beganNanos) / 1_000_000;
    return timeout == null
        ? null
        : Duration.ofMillis(Math.max(0, timeout.toMillis() - passedMillis));
  }
}
