package io.replog.node.health;

import io.replog.core.Condition.Kind;
import io.replog.storage.log.FsyncTimes;
import io.replog.storage.log.FsyncTimes.LongFsyncs;
import io.replog.storage.log.FsyncTimes.Reading;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;

/** The pure rules that turn a node's measurements into conditions, and into time for its disk. */
public final class Diagnosis {
  /** A node is clearly quicker than another one if it is this many times quicker. */
  static final int CLEAR_FACTOR = 4;

  /** A master that has missed its secondaries for this much of {@link Silences#WINDOW} is late. */
  static final long LATE_MILLIS = 600;

  static final long SLOW_MILLIS = FsyncTimes.LONG_MILLIS;
  private static final long OVERDUE_MILLIS = 500;
  private static final long STALLED_MILLIS = 5000;

  /** The most fsyncs between two messages: a truncation, and then a save of the state. */
  private static final int FSYNCS_IN_A_ROW = 8;

  /** The ordinary timeouts have room for fsyncs of this time. */
  private static final long QUICK_MILLIS = 50;

  private static final long MAX_ALLOWANCE_MILLIS = 15_000;

  private Diagnosis() {}

  /**
   * Returns the signs of conditions, each with its detail.
   *
   * @param lateMillis see {@link Silences}
   * @param rivalLateMillis the same for the best other master; {@code lateMillis} without one
   * @param wasLate whether the node had the sign of {@code SLOW} at the last heartbeat. Lost
   *     packets come irregularly, so any silence keeps that sign
   */
  static Map<Kind, String> signsOf(
      Symptoms disk, long lateMillis, long rivalLateMillis, boolean wasLate) {
    Map<Kind, String> signs = new EnumMap<>(Kind.class);
    if (disk.failure() != null) {
      signs.put(Kind.DISK_FAILED, disk.failure());
      return signs;
    }
    if (disk.lackOfRoom() != null) {
      signs.put(Kind.DISK_FULL, disk.lackOfRoom());
    }
    Reading fsyncs = disk.fsyncs();
    if (fsyncs.runningMillis() >= STALLED_MILLIS) {
      signs.put(
          Kind.DISK_STALLED,
          "an fsync has been running for " + fsyncs.runningMillis() / 1000 + " s");
    } else if (fsyncs.latestMillis() >= STALLED_MILLIS) {
      signs.put(Kind.DISK_STALLED, "the last fsync took " + fsyncs.latestMillis() / 1000 + " s");
    } else if (fsyncs.medianMillis() >= SLOW_MILLIS) {
      signs.put(Kind.DISK_SLOW, "fsyncs take " + fsyncs.medianMillis() + " ms");
    } else if (recurringMillis(fsyncs) > 0) {
      signs.put(
          Kind.DISK_SLOW,
          "fsyncs of about %d ms have filled most of the last %d s"
              .formatted(recurringMillis(fsyncs), FsyncTimes.WINDOW_MILLIS / 1000));
    } else if (lateMillis >= (wasLate ? 1 : LATE_MILLIS)
        && rivalLateMillis <= lateMillis / CLEAR_FACTOR) {
      signs.put(
          Kind.SLOW,
          "in the last %d s it has missed each secondary for %d ms or more, and another master for %d ms"
              .formatted(Silences.WINDOW.toSeconds(), lateMillis, rivalLateMillis));
    }
    return signs;
  }

  /** Returns how long a sign must last to become a condition. */
  static Duration onsetOf(Kind kind) {
    return switch (kind) {
      case DISK_FULL, DISK_FAILED, DISK_STALLED -> Duration.ZERO;
      case DISK_SLOW -> Duration.ofSeconds(3);
      case SLOW -> Silences.WINDOW.plusSeconds(1); // so one pause is not enough
    };
  }

  /** Returns whether the running fsync may hang, so that the node's thread should begin none. */
  public static boolean isOverdue(Reading fsyncs) {
    return fsyncs.runningMillis()
        >= Math.clamp(3 * expectedMillis(fsyncs), OVERDUE_MILLIS, STALLED_MILLIS);
  }

  /** Returns whether the node's thread puts off the saves that can wait for long, such as trims. */
  public static boolean postponesUpkeep(Reading fsyncs) {
    return isOverdue(fsyncs) || fsyncs.latestMillis() >= STALLED_MILLIS;
  }

  /** Returns whether an idle disk needs an fsync, to show whether it is still slow. */
  public static boolean needsProbe(Reading fsyncs) {
    return expectedMillis(fsyncs) >= SLOW_MILLIS && fsyncs.idleMillis() >= SLOW_MILLIS;
  }

  static long expectedMillis(Reading fsyncs) {
    return Math.max(
        Math.max(fsyncs.latestMillis(), fsyncs.medianMillis()), recurringMillis(fsyncs));
  }

  /**
   * Returns the time of long fsyncs that keep the disk busy, or else 0. Many quick ones between
   * them hide them from the median. They are over once the disk has been quick for as long as one
   * took.
   */
  static long recurringMillis(Reading fsyncs) {
    LongFsyncs recent = fsyncs.longFsyncs();
    boolean recurs =
        recent.count() >= 2
            && recent.filledMillis() > FsyncTimes.WINDOW_MILLIS / 2
            && recent.agoMillis() < recent.usualMillis();
    return recurs ? recent.usualMillis() : 0;
  }

  /** Returns how much longer than usual a node may be silent, because its thread saves. */
  static Duration allowance(long fsyncMillis) {
    return Duration.ofMillis(
        Math.clamp(FSYNCS_IN_A_ROW * (fsyncMillis - QUICK_MILLIS), 0, MAX_ALLOWANCE_MILLIS));
  }
}
