package io.replog.node.claim;

import io.replog.core.stream.Offset;
import io.replog.core.stream.StreamOutcome;
import io.replog.history.ReadExecutor;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** What a worker or an operator asks of {@link Claims#act}. */
public sealed interface LeaseAction {
  /** Starts the lease's time again. */
  record Renew(String lease) implements LeaseAction {}

  /** Frees the stream at once. That counts as no attempt. */
  record Release(String lease) implements LeaseAction {}

  /**
   * Counts an attempt, and frees the stream after a pause. As after a lease that has run out, its
   * pages then have one append each, until the position has passed the failed page.
   *
   * @param error users' text, which must reach no log line and no metric
   * @param pause null for one that doubles with each attempt
   */
  record Fail(String lease, String error, @Nullable Duration pause) implements LeaseAction {}

  /**
   * Frees the stream at a later time, and forgets the attempts.
   *
   * @param millis a delay, or else a time on the master's wall clock
   * @param wakesOnAppend whether a further append ends the wait too
   */
  record Defer(String lease, long millis, boolean isRelative, boolean wakesOnAppend)
      implements LeaseAction {}

  /** Counts an attempt, and keeps the stream from workers until a {@link Retry} or a skip. */
  record Park(String lease, String error) implements LeaseAction {}

  /**
   * Ends a wait, if the position is still {@code from}. A parked job gets all its attempts back.
   *
   * @param isOnlyFailed whether to leave a deferred job alone
   */
  record Retry(Offset from, boolean isOnlyFailed) implements LeaseAction {}

  /**
   * Stores the position after the next append, if the position is still {@code from}.
   *
   * @param isForced whether to skip also an append that has not failed alone
   * @param token name of the client's token, null if clients need none
   * @param readers reads the log to check the new position
   */
  record Skip(
      Offset from,
      boolean isForced,
      Claim.Pages pages,
      @Nullable String token,
      ReadExecutor readers)
      implements LeaseAction {}

  /** The end of an action. */
  sealed interface Outcome permits Done, Skipped, Damaged, Rejected, WaitRefused, Claim.Refusal {}

  /** The master has done what the action asks for, now or earlier. */
  record Done() implements Outcome {}

  /** The master cannot defer or park the job, and the lease goes on. */
  record WaitRefused(String why) implements Outcome {}

  /** The position is after the page that was read last. */
  record Skipped(Offset next) implements Outcome {}

  /** The page that was read last has an error, and no offset at which a reader could go on. */
  record Damaged() implements Outcome {}

  /** The action does not fit the lease or the stream, or the write of a skip has failed. */
  record Rejected(StreamOutcome why) implements Outcome {}
}
