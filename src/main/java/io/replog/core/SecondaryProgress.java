package io.replog.core;

/**
 * The master's view of the progress of one secondary on one connection. Invariant: {@code durable
 * <= stored <= received < next}. The entries from {@code received + 1} to {@code next - 1} are in
 * flight.
 *
 * <p>If the secondary does not confirm sent entries within the request timeout, the master treats
 * them as lost and sends them again. The timeout does not apply to entries that the secondary has
 * received but holds back because of an artificial delay.
 *
 * <p>Not thread-safe.
 */
public final class SecondaryProgress {
  private long next;
  private long received;
  private long stored;
  private long durable;
  private long waitingSinceNanos;

  /** The end of the master's log when the master had first sent all of it. */
  private long firstEnd = Long.MAX_VALUE;

  /**
   * @param lastSequence last sequence that the secondary has in common with the master
   */
  public SecondaryProgress(long lastSequence) {
    next = lastSequence + 1;
    received = lastSequence;
    stored = lastSequence;
  }

  /** The first sequence that the master has not sent yet. */
  public long next() {
    return next;
  }

  public long received() {
    return received;
  }

  public long stored() {
    return stored;
  }

  public long durable() {
    return durable;
  }

  /** Records that the master has sent all entries up to {@code lastSequence}. */
  public void sent(long lastSequence, long nowNanos) {
    if (lastSequence < next) {
      throw new IllegalArgumentException(
          "sequence " + lastSequence + " was sent before, the next one is " + next);
    }
    if (next == received + 1) {
      waitingSinceNanos = nowNanos;
    }
    next = lastSequence + 1;
  }

  /** Called whenever the master has sent what it can, with the last sequence of its log. */
  public void paused(long lastSequence) {
    if (next > lastSequence) {
      firstEnd = Math.min(firstEnd, lastSequence);
    }
  }

  /**
   * Returns whether the secondary keeps pace: the master has sent its whole log, and the secondary
   * has on disk what the log had when that first held. A number of missing entries would say
   * nothing about their size or their rate.
   */
  public boolean hasCaughtUp(long lastSequence) {
    return next > lastSequence && durable >= firstEnd;
  }

  /**
   * Records an acknowledgement. Acknowledgements may arrive out of order; the sequences never
   * decrease.
   *
   * @return whether any sequence increased
   */
  public boolean acknowledged(
      long receivedSequence, long storedSequence, long durableSequence, long nowNanos) {
    boolean progressed =
        receivedSequence > received || storedSequence > stored || durableSequence > durable;
    if (receivedSequence > received) {
      waitingSinceNanos = nowNanos;
    }
    stored = Math.max(stored, storedSequence);
    durable = Math.max(durable, durableSequence);
    received = Math.max(received, Math.max(receivedSequence, stored));
    next = Math.max(next, received + 1);
    return progressed;
  }

  /** Restarts the request timeout, because the sent entries are still arriving. */
  public void restartTimeout(long nowNanos) {
    waitingSinceNanos = nowNanos;
  }

  /**
   * Returns whether the secondary has not confirmed sent entries for at least the request timeout.
   */
  public boolean overdue(long nowNanos, long requestTimeoutNanos) {
    return next > received + 1 && nowNanos - waitingSinceNanos >= requestTimeoutNanos;
  }

  /** Resumes sending after the last stored entry, because a delivery failed. */
  public void rewind() {
    received = stored;
    next = stored + 1;
  }
}
