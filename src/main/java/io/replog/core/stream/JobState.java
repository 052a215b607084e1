package io.replog.core.stream;

/**
 * What a reader's position stores beside its offset: the failed attempts at the next page, and
 * perhaps a wait. Storing any position clears it.
 *
 * @param attempts the failed attempts
 * @param expiries how many of the last attempts in a row have ended because their lease ran out
 * @param isolatedUntil the number of appends up to the end of the last page that has failed. Pages
 *     before that have one append each, because any of them may be the bad one
 * @param failedAloneUntil the number of appends up to the end of the last failed page if that page
 *     could not be split and no other job can have caused the failure, and else 0
 * @param untilMillis when a pause or a deferral ends, on the master's wall clock
 * @param wakeAfter a deferral also ends once the stream has more appends than this; 0 for never
 * @param isWide whether the page reaches to the stream's end, so that its worker sees all news
 * @param leaseEpoch with {@code leaseSerial}, the lease whose end has written this state
 */
public record JobState(
    int attempts,
    long expiries,
    long isolatedUntil,
    long failedAloneUntil,
    Hold hold,
    long untilMillis,
    long wakeAfter,
    boolean isWide,
    long leaseEpoch,
    long leaseSerial) {

  public static final JobState NONE = new JobState(0, 0, 0, 0, Hold.NONE, 0, 0, false, 0, 0);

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

  /** Counts an attempt that its worker has reported; see {@link #failed(long, boolean, long)}. */
  public JobState failed(long pageEnd, boolean isAlone) {
    return failed(pageEnd, isAlone, 0);
  }

  /** Counts an attempt whose lease has run out; see {@link #failed(long, boolean, long)}. */
  public JobState expired(long pageEnd, boolean isAlone) {
    return failed(pageEnd, isAlone, expiries + 1);
  }

  /**
   * Counts a failed attempt.
   *
   * @param pageEnd the number of appends up to the end of the page
   * @param isAlone whether the page could not be split, and is to blame
   */
  private JobState failed(long pageEnd, boolean isAlone, long newExpiries) {
    return new JobState(
        attempts + 1,
        newExpiries,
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

  /** Ends the wait, and forgets the attempts. */
  public JobState cleared() {
    return with(0, Hold.NONE, 0);
  }

  /**
   * Forgets the attempts if a cap or a cut has taken all appends that have failed.
   *
   * @param pageFrom the number of appends before the next page
   */
  public JobState forPageFrom(long pageFrom) {
    long failedUntil = failedAloneUntil > 0 ? failedAloneUntil : isolatedUntil;
    return attempts > 0 && failedUntil > 0 && pageFrom >= failedUntil ? cleared() : this;
  }

  public JobState withAttemptsFrom(int least) {
    return least <= attempts ? this : with(least, hold, untilMillis);
  }

  /** Returns the state at a later position, which keeps only the isolation. */
  public JobState afterMove() {
    return new JobState(0, 0, isolatedUntil, 0, Hold.NONE, 0, 0, false, 0, 0);
  }

  public JobState byLease(long epoch, long serial) {
    return new JobState(
        attempts,
        expiries,
        isolatedUntil,
        failedAloneUntil,
        hold,
        untilMillis,
        wakeAfter,
        isWide,
        epoch,
        serial);
  }

  /** {@link #wakeAfter} and {@link #expiries} share a number: a deferred job has no attempts. */
  @SuppressWarnings("EnumOrdinal") // the order of Hold is part of the stored format
  long[] toNumbers() {
    return new long[] {
      attempts,
      isolatedUntil,
      failedAloneUntil,
      hold.ordinal(),
      untilMillis,
      hold == Hold.DEFERRED ? wakeAfter : expiries,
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
    Hold hold = Hold.values()[(int) numbers[3]];
    return new JobState(
        (int) numbers[0],
        hold == Hold.DEFERRED ? 0 : numbers[5],
        numbers[1],
        numbers[2],
        hold,
        numbers[4],
        hold == Hold.DEFERRED ? numbers[5] : 0,
        numbers[6] != 0,
        numbers[7],
        numbers[8]);
  }

  private JobState with(int newAttempts, Hold newHold, long until) {
    return new JobState(
        newAttempts,
        newAttempts == 0 ? 0 : expiries,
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
