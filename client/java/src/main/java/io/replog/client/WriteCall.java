package io.replog.client;

import io.replog.client.NumberedProducers.Numbered;
import io.replog.client.Retries.Kind;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;

/**
 * One call of an append or a commit, with what lets the master recognize its repetitions: a key or
 * a numbered producer, and an id for the streams that it creates. For one thread.
 */
final class WriteCall {
  /** The headers of a producer, or the members of its JSON object. */
  record Numbers(String id, long epoch, long seq) {
    String json() {
      return "{\"id\":" + Json.quote(id) + ",\"epoch\":" + epoch + ",\"seq\":" + seq + "}";
    }
  }

  private final Retries retries;
  private final NamedStream stream;
  private final Retries.Call call;
  private final @Nullable String keyId;
  private @Nullable Numbered producer;
  private @Nullable String callId;
  private boolean mayChangeId = true;

  /**
   * @param stream the one that keeps the key or the producer
   * @param key null for a numbered producer
   */
  WriteCall(Retries retries, NamedStream stream, @Nullable String key, Kind kind) {
    this.retries = retries;
    this.stream = stream;
    this.keyId = key == null ? null : NamedStream.producerOf(key);
    this.call = retries.call(kind);
  }

  /** Repeats a write that has a key, or needs no producer. */
  <T> T send(Retries.Attempt<T> attempt) throws ClientException {
    return call.send(node -> retries.watch(node, false).ofStream(stream.path()).send(attempt));
  }

  /**
   * Repeats a write with the key, or else with one of the client's producers.
   *
   * @param creates whether the write that has the producer may create its stream. It then begins an
   *     epoch, because a new stream takes only the number 0
   * @param refusal returns the problem of the write that has the producer, or null
   * @param isDuplicate returns whether a result says that the stream has had the numbers
   */
  <T> T sendNumbered(
      Retries.Attempt<T> attempt,
      boolean creates,
      Function<ProblemException, @Nullable Problem> refusal,
      Predicate<T> isDuplicate)
      throws ClientException {
    if (keyId != null) {
      return send(attempt);
    }
    Numbered own = borrow();
    producer = own;
    if (creates && own.seq() > 0) {
      own.beginEpoch();
    }
    boolean isStored = false;
    try {
      T result =
          send(
              node -> {
                while (true) {
                  try {
                    return expectedly(attempt.sendTo(node), isDuplicate, own);
                  } catch (ProblemException e) {
                    if (e.isFinal() || isInDoubt() || !renumberAfter(refusal.apply(e), own)) {
                      throw e;
                    }
                  }
                }
              });
      isStored = true;
      return result;
    } finally {
      own.giveBack(isStored);
    }
  }

  boolean isInDoubt() {
    return call.isInDoubt();
  }

  /** Returns null unless the write has a key or a producer. */
  @Nullable Numbers numbers() {
    if (producer != null) {
      return new Numbers(producer.id(), producer.epoch(), producer.seq());
    }
    return keyId == null ? null : new Numbers(keyId, 0, 0);
  }

  /** Writes the members of {@code create} by which the master recognizes this call. */
  void writeIdentity(JsonGenerator out) {
    if (callId == null) {
      callId = NumberedProducers.randomHex();
    }
    out.writeStringProperty("call", callId);
    Moment doubt = call.doubtSince();
    if (doubt != null) {
      out.writeNumberProperty("callAgeMs", doubt.age().toMillis());
    }
  }

  private Numbered borrow() throws LostAnswerException {
    try {
      return retries.numberedProducers().lend(stream.path());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new LostAnswerException("interrupted, so nothing was sent", new Transport.NotSent());
    }
  }

  private <T> T expectedly(T result, Predicate<T> isDuplicate, Numbered own)
      throws LostAnswerException {
    if (isDuplicate.test(result) && !isInDoubt()) {
      own.takeNewId();
      throw LostAnswerException.ofUnexpectedDuplicate();
    }
    return result;
  }

  /** Returns whether the producer has other numbers now, which the stream may take. */
  private boolean renumberAfter(@Nullable Problem problem, Numbered own) {
    if (problem == null) {
      return false;
    }
    if (problem.name().equals("producer-fenced") && mayChangeId) { // by a copy of this process
      mayChangeId = false;
      own.takeNewId();
      return true;
    }
    // the stream is new, or has forgotten the number; a refusal for another cause comes again
    if (own.seq() > 0 && (problem.status() == 400 || problem.status() == 409)) {
      own.beginEpoch();
      return true;
    }
    return false;
  }
}
