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
          isQuick(standby)
              && isClearlyQuicker(
                  standby,
                  Math.max(
                      Math.min(fsyncs.medianMillis(), fsyncs.latestMillis()),
                      Diagnosis.recurringMillis(fsyncs)));
      case SLOW -> isQuick(standby) && standby.lateMillis() < Diagnosis.LATE_MILLIS;
    };
  }

  /**
   * Returns whether a node's saves add little to a takeover. The reported time decides, because the
   * condition follows only after several slow fsyncs.
   */
  static boolean isQuick(HealthReport node) {
    return node.fsyncMillis() < Diagnosis.SLOW_MILLIS;
  }

  /**
   * Returns whether a standby need not wait for a silent master that may only be saving, because
   * the cluster is better off with the standby in either case.
   */
  static boolean mayInterruptSaves(HealthReport standby, HealthReport master, long committed) {
    return Health.canWork(standby)
        && standby.copiedSequence() >= Math.max(0, committed - Health.FAR_BEHIND)
        && isClearlyQuicker(standby, master.fsyncMillis());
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
