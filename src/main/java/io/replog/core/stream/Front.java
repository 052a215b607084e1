package io.replog.core.stream;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The old end of a stream, as its row stores it.
 *
 * @param cut the floor that cuts have set, or that a fork has inherited
 * @param cohorts under a cap on age, the remaining appends by tenths of that age, the oldest first.
 *     So the master knows where to cut without reading the log
 */
public record Front(Floor cut, List<Cohort> cohorts) {
  public static final Front WHOLE = new Front(Floor.NONE, List.of());

  /** While the master cannot cut, the oldest cohorts merge. They are overdue anyway. */
  private static final int MAX_COHORTS = 13;

  /** No append below {@code end} is from after this time on the stream clock. */
  public record Cohort(Floor end, long millis) {}

  /** Returns the floor that hides the cohorts up to a time, or null if there are none. */
  @Nullable Floor upTo(long millis) {
    return cohorts.stream()
        .takeWhile(cohort -> cohort.millis() <= millis)
        .map(Cohort::end)
        .reduce(Floor::max)
        .orElse(null);
  }

  Front cutAt(Floor floor) {
    return new Front(
        cut.max(floor),
        cohorts.stream()
            .filter(cohort -> !floor.hides(cohort.end().n(), cohort.end().bytes()))
            .toList());
  }

  /** Dates the last append of a tail. */
  Front afterAppend(Tail tail, long millis, long maxSeconds) {
    long tenthMillis = maxSeconds * 100;
    List<Cohort> next = new ArrayList<>(cohorts);
    if (!next.isEmpty() && next.getLast().millis() / tenthMillis == millis / tenthMillis) {
      next.removeLast();
    } else if (next.size() >= MAX_COHORTS) {
      next.removeFirst();
    }
    next.add(new Cohort(Floor.after(tail), millis));
    return new Front(cut, next);
  }

  /** Returns the front of a fork with this tail. Inherited appends keep their age. */
  Front within(Tail tail) {
    List<Cohort> inherited = new ArrayList<>();
    long covered = cut.within(tail).n();
    for (Cohort cohort : cohorts) {
      if (covered < tail.end().n()) {
        inherited.add(new Cohort(cohort.end().within(tail), cohort.millis()));
        covered = cohort.end().n();
      }
    }
    return new Front(cut.within(tail), inherited);
  }
}
