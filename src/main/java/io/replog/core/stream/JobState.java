package io.replog.core.stream;

/**
 * What a reader's position stores beside its offset: the failed attempts at the next page, and
 * perhaps a wait. Storing any position clears it.
 *
 * @param attempts the failed attempts
 * @param isolatedUntil the number of appends up to the end of the last page that has failed. Pages
 *     before that have one append each, because any of them may be the bad one
 * @param failedAloneUntil the number of appends up to the end of the last failed page if that page
 *     could not be split, and else 0
 * @param untilMillis when a pause or a deferral ends, on the master's wall clock
 * @param wakeAfter a deferral also ends once the stream has more appends than this; 0 for never
 * @param isWide whether the page reaches to the stream's end, so that its worker sees all news
 * @param leaseEpoch with {@code leaseSerial}, the lease whose end has written this state
 */
public record JobState(
    int attempts,
    long isolatedUntil,
    long failedAloneUntil,
    Hold hold,
    long untilMillis,
    long wakeAfter,
    boolean isWide,
    long leaseEpoch,
    long leaseSerial) {

  public static final JobState NONE = new JobState(0, 0, 0, Hold.NONE, 0, 0, false, 0, 0);

  /** The length of {@link #toNumbers}. */
  static final int NUMBERS = 9;

  /** Why no worker gets the job. The log stores the ordinal. */
  public enum Hold {
    NONE,
    /** The job has failed, and returns at its time. */
    PAUSED,
    /** A worker has asked for the job to return at its time. */
    DEFERRED,
    /** The job returns only after a retry. */
    PARKED
  }

  /** Returns whether the job has attempts or a wait, so that no TTL ends its stream. */
  public boolean isInWork() {
    return attempts > 0 || hold != Hold.NONE;
  }

  /**
   * Returns the time from which a worker may get the job: 0 for now, and {@link Long#MAX_VALUE} for
   * never.
   *
   * @param end the number of appends of the stream
   */
  public long dueMillis(long end) {
    return switch (hold) {
      case NONE -> 0;
      case PAUSED -> untilMillis;
      case DEFERRED -> wakeAfter > 0 && end > wakeAfter ? 0 : untilMillis;
      case PARKED -> Long.MAX_VALUE;
    };
  }

  /**
   * Counts a failed attempt.
   *
   * @param pageEnd the number of appends up to the end of the page
   * @param isAlone whether the page could not be split
   */
  public JobState failed(long pageEnd, boolean isAlone) {
    return new JobState(
        attempts + 1,
        Math.max(isolatedUntil, pageEnd),
        isAlone ? pageEnd : 0,
        Hold.NONE,
        0,
        0,
        isWide,
        leaseEpoch,
        leaseSerial);
  }

  /** Begins a deferral, which also forgets the attempts. */
  public JobState deferred(long until, long newWakeAfter) {
    return new JobState(
        0,
        isolatedUntil,
        0,
        Hold.DEFERRED,
        until,
        newWakeAfter,
        isWide || newWakeAfter > 0,
        leaseEpoch,
        leaseSerial);
  }

  public JobState paused(long until) {
    return with(attempts, Hold.PAUSED, until);
  }

  public JobState parked() {
    return with(attempts, Hold.PARKED, 0);
  }

  /** Ends the wait. A parked job gets all its attempts back. */
  public JobState retried() {
    return with(hold == Hold.PARKED ? 0 : attempts, Hold.NONE, 0);
  }

  public JobState withAttemptsFrom(int least) {
    return least <= attempts ? this : with(least, hold, untilMillis);
  }

  /** Returns the state at a later position, which keeps only the isolation. */
  public JobState afterMove() {
    return new JobState(0, isolatedUntil, 0, Hold.NONE, 0, 0, false, 0, 0);
  }

  public JobState byLease(long epoch, long serial) {
    return new JobState(
        attempts,
        isolatedUntil,
        failedAloneUntil,
        hold,
        untilMillis,
        wakeAfter,
        isWide,
        epoch,
        serial);
  }

  @SuppressWarnings("EnumOrdinal") // the order of Hold is part of the stored format
  long[] toNumbers() {
    return new long[] {
      attempts,
      isolatedUntil,
      failedAloneUntil,
      hold.ordinal(),
      untilMillis,
      wakeAfter,
      isWide ? 1 : 0,
      leaseEpoch,
      leaseSerial
    };
  }

  /**
   * Inverts {@link #toNumbers}.
   *
   * @throws IllegalArgumentException if no state has these numbers
   */
  static JobState of(long[] numbers) {
    if (numbers[0] >= Integer.MAX_VALUE || numbers[3] >= Hold.values().length) {
      throw new IllegalArgumentException("no state of a job");
    }
    return new JobState(
        (int) numbers[0],
        numbers[1],
        numbers[2],
        Hold.values()[(int) numbers[3]],
        numbers[4],
        numbers[5],
        numbers[6] != 0,
        numbers[7],
        numbers[8]);
  }

  private JobState with(int newAttempts, Hold newHold, long until) {
    return new JobState(
        newAttempts,
        isolatedUntil,
        newAttempts == 0 ? 0 : failedAloneUntil,
        newHold,
        until,
        newHold == Hold.DEFERRED ? wakeAfter : 0,
        isWide,
        leaseEpoch,
        leaseSerial);
  }
}
