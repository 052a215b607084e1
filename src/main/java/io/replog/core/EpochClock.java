package io.replog.core;

/**
 * How far the {@link SlewedClock} of an epoch has run beyond that epoch's last entry. A master
 * takes such a reading while its log is idle, and keeps it once a quorum has confirmed that it
 * still led. So the time had passed before any later master appended.
 *
 * @param millis the timestamp that a further entry of {@code epoch} would have had
 * @param byEpoch the epoch of the master that took the reading. A master without entries of its own
 *     continues the clock of the epoch in which its log ends
 */
public record EpochClock(long epoch, long millis, long byEpoch) {
  /** The most readings that a node keeps, and that a message has. */
  public static final int MAX = 4096;

  /**
   * Returns the time that is known to lie between an entry of this epoch and one of a later epoch.
   * No quorum fences the master of another era, so its time may overlap with that later epoch.
   */
  public long millisAfter(long timestamp, long laterEpoch) {
    boolean precedes = byEpoch <= laterEpoch && Era.of(byEpoch) == Era.of(laterEpoch);
    return precedes ? Math.max(0, millis - timestamp) : 0;
  }

  /** Returns whether this reading replaces another one of the same epoch. */
  public boolean isAfter(EpochClock other) {
    return Era.of(byEpoch) == Era.of(other.byEpoch)
        ? millis > other.millis
        : byEpoch > other.byEpoch;
  }
}
