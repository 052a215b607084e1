package io.replog.node.claim;

import io.replog.core.stream.StreamRow;
import io.replog.node.claim.Cutoff.Work;
import org.jspecify.annotations.Nullable;

/** Sums over the rows of a pool. Only {@link #streams} and its parts are a backlog. */
final class JobCounts {
  long streams;
  long appends;

  /** The streams whose rows have failed attempts. */
  long failing;

  /** Those of them that no claim gets now. */
  long paused;

  long deferred;
  long parked;

  /** Returns the appends after a reader's position, without those below the floor. */
  static long lag(String reader, StreamRow row) {
    return row.end().n() - Math.max(row.position(reader).n(), row.floor().n());
  }

  /** Adds a row, or with the sign -1 takes it away. */
  void add(String reader, @Nullable StreamRow row, Work work, int sign) {
    if (row != null && work.isBacklog()) {
      streams += sign;
      appends += sign * lag(reader, row);
      failing += row.job(reader).attempts() > 0 ? sign : 0;
    }
    paused += work == Work.PAUSED ? sign : 0;
    deferred += work == Work.DEFERRED ? sign : 0;
    parked += work == Work.PARKED ? sign : 0;
  }

  void add(JobCounts more) {
    streams += more.streams;
    appends += more.appends;
    failing += more.failing;
    paused += more.paused;
    deferred += more.deferred;
    parked += more.parked;
  }
}
