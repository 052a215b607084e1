package io.replog.http.append;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micronaut.context.annotation.Context;
import io.micronaut.context.annotation.Requires;
import io.replog.core.AppendOutcome;
import io.replog.core.AppendOutcome.Appended;
import io.replog.core.AppendOutcome.Injected;
import io.replog.core.AppendOutcome.Refused;
import io.replog.core.AppendOutcome.Unknown;
import io.replog.core.Refusal;
import io.replog.node.api.Node;
import io.replog.observability.Meters;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Counts append responses by outcome and measures their latency, for {@link AppendEndpoint}. All
 * meters are created at startup, so recording an append costs only a few additions. Appends that
 * this node forwards count on the active master only.
 *
 * <p>The bean is created with the application context. The first access to the meter registry binds
 * all meters, which would otherwise slow down the first append or the first scrape.
 */
@Context
@Requires(beans = Node.class)
public final class AppendMetrics {
  private static final Duration[] BUCKETS =
      Stream.of(
              "0.00025", "0.0005", "0.001", "0.002", "0.005", "0.01", "0.02", "0.05", "0.1", "0.2",
              "0.5", "1", "2", "5", "10")
          .map(seconds -> Duration.parse("PT" + seconds + "S"))
          .toArray(Duration[]::new);

  /** Values of the tag {@code outcome}, there in lower case. */
  enum Outcome {
    SATISFIED,
    NOT_IN_TIME,
    REPLAYED,
    ABANDONED,
    REFUSED,
    UNKNOWN,
    INJECTED
  }

  /** Values of the tag {@code reason}, there written like the names of the problem types. */
  private enum Reason {
    NOT_MASTER,
    NOT_ACTIVE,
    NO_QUORUM,
    OVERLOADED,
    DISK_FULL,
    DISK_FAILED,
    SEQUENCE_MISMATCH,
    KEY_REUSED,
    TOO_MANY_COPIES,
    NO_EVIDENCE
  }

  private final Map<Outcome, Timer> outcomes;
  private final Map<Reason, Counter> reasons;
  private final Counter messages;
  private final Counter bytes;

  AppendMetrics(MeterRegistry registry) {
    outcomes =
        all(
            Outcome.class,
            outcome ->
                Timer.builder(Meters.APPEND)
                    .description("Time from the arrival of an append to its response, by outcome")
                    .tag(Meters.OUTCOME, outcome.name().toLowerCase(Locale.ROOT))
                    .serviceLevelObjectives(BUCKETS)
                    .register(registry));
    reasons =
        all(
            Reason.class,
            reason ->
                Counter.builder(Meters.APPEND_REFUSALS)
                    .description("Rejected appends, by reason. Nothing of them is in the log")
                    .tag(Meters.REASON, reason.name().toLowerCase(Locale.ROOT).replace('_', '-'))
                    .register(registry));
    messages =
        Counter.builder(Meters.APPEND_MESSAGES).description("Appended messages").register(registry);
    bytes =
        Counter.builder(Meters.APPEND_BYTES)
            .description("UTF-8 bytes of the appended messages")
            .register(registry);
  }

  private static <K extends Enum<K>, V> Map<K, V> all(Class<K> type, Function<K, V> value) {
    Map<K, V> all = new EnumMap<>(type);
    for (K key : type.getEnumConstants()) {
      all.put(key, value.apply(key));
    }
    return all;
  }

  /**
   * Records the response to an append.
   *
   * @param abandoned whether the client disconnected before the response
   * @param count number of messages
   * @param size UTF-8 bytes of the messages
   * @param nanos time from the parsed request to the outcome
   */
  void recordResponse(int count, long size, AppendOutcome outcome, boolean abandoned, long nanos) {
    switch (outcome) {
      case Appended appended when appended.replayed() -> record(Outcome.REPLAYED, nanos);
      case Appended appended -> {
        record(
            abandoned
                ? Outcome.ABANDONED
                : appended.satisfied() ? Outcome.SATISFIED : Outcome.NOT_IN_TIME,
            nanos);
        messages.increment(count);
        bytes.increment((double) size);
      }
      case Refused(Refusal why) -> {
        record(Outcome.REFUSED, nanos);
        counter(reason(why)).increment();
      }
      case Unknown unknown -> record(Outcome.UNKNOWN, nanos);
      case Injected injected -> record(Outcome.INJECTED, nanos);
    }
  }

  /** Records the response to a write to a stream, like {@link #recordResponse}. */
  void recordDecision(int count, long size, Outcome outcome, long nanos) {
    record(outcome, nanos);
    if (outcome == Outcome.SATISFIED) {
      messages.increment(count);
      bytes.increment((double) size);
    }
  }

  /** Records an append that the node rejected as overloaded without parsing it. */
  public void recordShed() {
    record(Outcome.REFUSED, 0);
    counter(Reason.OVERLOADED).increment();
  }

  private void record(Outcome outcome, long nanos) {
    Objects.requireNonNull(outcomes.get(outcome)).record(nanos, TimeUnit.NANOSECONDS);
  }

  private Counter counter(Reason reason) {
    return Objects.requireNonNull(reasons.get(reason));
  }

  private static Reason reason(Refusal why) {
    return switch (why) {
      case Refusal.NotMaster refusal -> Reason.NOT_MASTER;
      case Refusal.NotActive refusal -> Reason.NOT_ACTIVE;
      case Refusal.NoQuorum refusal -> Reason.NO_QUORUM;
      case Refusal.Overloaded refusal -> Reason.OVERLOADED;
      case Refusal.RateExceeded refusal -> Reason.OVERLOADED;
      case Refusal.DiskFull refusal -> Reason.DISK_FULL;
      case Refusal.DiskFailed refusal -> Reason.DISK_FAILED;
      case Refusal.SequenceMismatch refusal -> Reason.SEQUENCE_MISMATCH;
      case Refusal.BadImport _, Refusal.CompactionOff _ -> Reason.SEQUENCE_MISMATCH;
      case Refusal.KeyReused _, Refusal.KeysReused _ -> Reason.KEY_REUSED;
      case Refusal.TooManyCopies refusal -> Reason.TOO_MANY_COPIES;
      case Refusal.NoEvidence refusal -> Reason.NO_EVIDENCE;
    };
  }
}
