package io.replog.node.claim;

import io.replog.core.stream.JobState;
import io.replog.core.stream.StreamRow;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/**
 * A place in the order of due times: the time of one job, or the point up to which a pool has
 * released its jobs. Time changes no row, so a pool judges rows against such a point, and corrects
 * its counts as it moves the point. The name lets it move past one job at a time.
 */
record Cutoff(long millis, String name) implements Comparable<Cutoff> {
  private static final Comparator<Cutoff> ORDER =
      Comparator.comparingLong(Cutoff::millis).thenComparing(Cutoff::name);

  /** What a stream means to a pool. */
  enum Work {
    NONE,
    DUE,
    PAUSED,
    DEFERRED,
    PARKED;

    boolean isBacklog() {
      return this == DUE || this == PAUSED;
    }

    boolean hasTime() {
      return this == PAUSED || this == DEFERRED;
    }
  }

  /** Returns the time of a reader's job in a stream. */
  static Cutoff of(String reader, StreamRow row) {
    return new Cutoff(row.job(reader).dueMillis(row.end().n()), row.name());
  }

  Work judge(String reader, @Nullable StreamRow row) {
    if (row == null || row.gone() || row.end().n() <= row.position(reader).n()) {
      return Work.NONE;
    }
    JobState.Hold hold = row.job(reader).hold();
    if (hold == JobState.Hold.PARKED) {
      return Work.PARKED;
    } else if (hold == JobState.Hold.NONE || of(reader, row).compareTo(this) <= 0) {
      return Work.DUE;
    }
    return hold == JobState.Hold.PAUSED ? Work.PAUSED : Work.DEFERRED;
  }

  @Override
  public int compareTo(Cutoff other) {
    return ORDER.compare(this, other);
  }
}
