package io.replog.client;

import static java.util.Objects.requireNonNull;

import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * What a {@link Claim.Handler} throws to defer or park its job. The position stays, so the same
 * appends return later, and the stream's further appends wait behind them. The worker goes on.
 *
 * <pre>{@code
 * throw Wait.until(order.deadline()).orAppend();
 * }</pre>
 *
 * <p>If the master refuses the wait, the attempt has failed with that cause. A {@code Wait} that
 * another exception wraps is a failure too. After {@link Claim#finish}, the job is done, and the
 * worker reports a {@code Wait} as an {@link IllegalStateException} of the handler.
 */
public final class Wait extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final @Nullable Instant time;
  private final @Nullable Duration delay;
  private final boolean wakesOnAppend;

  private Wait(
      String message, @Nullable Instant time, @Nullable Duration delay, boolean wakesOnAppend) {
    super(message, null, false, false);
    this.time = time;
    this.delay = delay;
    this.wakesOnAppend = wakesOnAppend;
  }

  /**
   * Defers the job until a time on the master's clock, and sets its attempts to 0. A past time
   * means now.
   *
   * @throws IllegalArgumentException if the time is more than 100 years ahead
   */
  public static Wait until(Instant time) {
    Times.check(
        Duration.ofSeconds(time.getEpochSecond() - Instant.now().getEpochSecond()), "a deferral");
    return new Wait("deferred until " + time, time, null, false);
  }

  /**
   * Like {@link #until}, counted from the master's present time. A negative delay means now.
   *
   * @throws IllegalArgumentException if the delay is above 100 years
   */
  public static Wait delay(Duration delay) {
    return new Wait("deferred for " + delay, null, Times.check(delay, "a delay"), false);
  }

  /**
   * Counts a failed attempt, and keeps the job from all workers until a {@link Pools#retry} or a
   * {@link Pools#skip}.
   *
   * @param error what the pool shows, until a takeover
   */
  public static Wait park(String error) {
    return new Wait(requireNonNull(error), null, null, false);
  }

  /**
   * Returns a deferral that a further append to the stream ends too. The job then returns with all
   * appends up to the stream's end, whatever {@link Claim.Options#limit} is.
   *
   * @throws IllegalStateException if this wait parks the job
   */
  public Wait orAppend() {
    if (isParking()) {
      throw new IllegalStateException("no append wakes a parked job");
    }
    return new Wait(getMessage() + ", or until an append", time, delay, true);
  }

  /** Returns whether this wait is from {@link #park}. Its message is then the error. */
  public boolean isParking() {
    return time == null && delay == null;
  }

  /** Returns null unless this wait is from {@link #until}. */
  public @Nullable Instant time() {
    return time;
  }

  /** Returns null unless this wait is from {@link #delay(Duration)}. */
  public @Nullable Duration duration() {
    return delay;
  }

  public boolean wakesOnAppend() {
    return wakesOnAppend;
  }
}
