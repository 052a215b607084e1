package io.replog.node.health;

import io.replog.core.Condition.Kind;
import io.replog.replication.PeerMessage.HealthReport;
import io.replog.storage.log.FsyncTimes.Reading;
import java.time.Duration;

/** The pure rules that say to whom a sick master hands over, and how often. */
public final class Succession {
  private static final Duration FIRST_REST = Duration.ofMinutes(1);
  private static final int MAX_DOUBLINGS = 6;

  private Succession() {}

  /**
   * Returns whether a standby is better off than a master with this condition and these fsyncs.
   *
   * @param takesNothing whether not even the reserve of the master's disk is left
   */
  static boolean isBetterOff(
      HealthReport standby, Kind ofMaster, Reading fsyncs, boolean takesNothing) {
    if (standby.conditions().stream()
        .anyMatch(one -> one.condition().stopsWork() || !ofMaster.stopsWork())) {
      return false;
    }
    return switch (ofMaster) {
      case DISK_FAILED -> true;
      case DISK_FULL -> takesNothing || !standby.isLow();
      case DISK_STALLED ->
          isClearlyQuicker(standby, Math.max(fsyncs.runningMillis(), fsyncs.latestMillis()));
      case DISK_SLOW ->
          isClearlyQuicker(standby, Math.min(fsyncs.medianMillis(), fsyncs.latestMillis()));
      case SLOW -> standby.lateMillis() < Diagnosis.LATE_MILLIS;
    };
  }

  /** Returns how long the standby must stay better off. Disks on one storage recover together. */
  public static Duration confirmationOf(Kind ofMaster) {
    return ofMaster == Kind.DISK_FULL ? Duration.ZERO : Duration.ofSeconds(1);
  }

  /** Returns the time from the last of so many handovers for slowness to the next one. */
  static Duration restAfter(long slowHandovers) {
    return slowHandovers <= 0
        ? Duration.ZERO
        : FIRST_REST.multipliedBy(1L << Math.min(slowHandovers - 1, MAX_DOUBLINGS));
  }

  private static boolean isClearlyQuicker(HealthReport standby, long fsyncMillis) {
    return standby.fsyncMillis() <= fsyncMillis / Diagnosis.CLEAR_FACTOR;
  }
}
