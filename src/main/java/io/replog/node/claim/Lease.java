package io.replog.node.claim;

import static java.util.Objects.requireNonNull;

import io.replog.core.stream.JobState;
import io.replog.core.stream.Offset;
import io.replog.core.stream.StreamRow;
import io.replog.node.local.NodeLoop;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One attempt at the page after a position, with what earlier attempts have shown. Only {@link
 * Leases} changes it.
 */
final class Lease {
  enum State {
    /** The master reads the page for a claim. */
    RESERVED,
    /** A worker has the page. */
    RUNNING,
    /** An entry with the result of the attempt is on its way to the table. */
    STORING,
    /** No claim gets the stream until {@link #pauseEndNanos}. The log has no such pause. */
    PAUSED,
    /** A claim may take the stream, and its lease then continues this one's history. */
    FREE,
    /** The master knows nothing of this lease any more. */
    FORGOTTEN
  }

  final String reader;
  final String name;
  final int streamId;

  /** The number of appends before the position. */
  final long from;

  /** The number of appends before the page, which at the beginning starts above the floor. */
  final long pageFrom;

  /** Whether the position is the beginning, which moves with the floor. */
  final boolean followsFloor;

  State state = State.FREE;
  NodeLoop.Timer timer = () -> {};
  long pauseEndNanos;

  /** Null until a worker has the page. */
  @Nullable LeaseId id;

  /** How many appends this master has allowed the page. A cap on bytes can hide its start. */
  Claim.Width width = Claim.Width.USUAL;

  /** The number of appends of the stream at the claim; 0 for an adopted lease. */
  long endAtClaim;

  /** See {@link Claim#maxAttempts}; 0 for an adopted lease. */
  int maxAttempts;

  /** Those of the claim's pool; null for an adopted lease. */
  @Nullable Suspects suspects;

  /** Whether no other lease of the pool has run beside this one; false for an adopted lease. */
  boolean isOnlyLease;

  /** What the table has for this position. */
  JobState stored;

  /** Differs from {@link #stored} by what the log has had no room for. */
  JobState job;

  /** What the entry of a {@link State#STORING} lease says. */
  JobState pending = JobState.NONE;

  /** The actions that wait for that entry. */
  final List<Runnable> waiters = new ArrayList<>(0);

  /** The cause of the last failure. */
  String error = "";

  /** When the first attempt at this position began. */
  long firstNanos;

  /** Whether the last page has shown that the data at the position is gone. */
  boolean isGone;

  Lease(String reader, StreamRow row, long nowNanos) {
    this.reader = reader;
    this.name = row.name();
    this.streamId = row.id();
    this.from = row.position(reader).n();
    this.pageFrom = Math.max(from, row.floor().n());
    this.followsFloor = row.position(reader).equals(Offset.BEGINNING);
    this.firstNanos = nowNanos;
    this.stored = row.job(reader);
    this.job = stored;
  }

  /** Returns whether the master parks a job in place of a further attempt. */
  static boolean isUsedUp(JobState job, int maxAttempts) {
    return maxAttempts > 0 && job.attempts() >= maxAttempts && job.failedAloneUntil() > 0;
  }

  /** After a failure, a page has one append, because any of them may be the bad one. */
  Claim.Width nextWidth() {
    return job.isWide()
        ? Claim.Width.WIDE
        : from < job.isolatedUntil() ? Claim.Width.ONE : Claim.Width.USUAL;
  }

  /** Returns the job's state, as written by this lease. */
  JobState ended() {
    LeaseId own = requireNonNull(id);
    return job.byLease(own.epoch(), own.serial());
  }

  /** Returns the job's state after this lease has failed. */
  JobState failed() {
    return ended().failed(failedUntil(), isIndivisible());
  }

  /** Returns the job's state after this lease has run out, perhaps because of another job. */
  JobState expired() {
    boolean isToBlame = isOnlyLease || (suspects != null && suspects.isToBlame(this));
    return ended().expired(failedUntil(), isIndivisible() && isToBlame);
  }

  /** Forgets the attempts at appends that the floor has passed. */
  void beginPageAt(long appendsBefore) {
    if (followsFloor) {
      job = job.forPageFrom(appendsBefore);
    }
  }

  /** Returns whether the last failure had only the next append, and no other job's company. */
  boolean hasFailedAlone() {
    long until = job.failedAloneUntil();
    return until == pageFrom + 1 || (until > pageFrom && !job.isWide());
  }

  /** A damaged page has no end, so it counts as its first append. */
  private long failedUntil() {
    long to = requireNonNull(id).to();
    return to == from ? pageFrom + 1 : to;
  }

  private boolean isIndivisible() {
    return job.isWide() || width == Claim.Width.ONE || requireNonNull(id).to() == pageFrom + 1;
  }

  /** Returns the number of appends that are no news to the worker. */
  long seenUntil() {
    return Math.max(Math.max(1, requireNonNull(id).to()), job.isWide() ? endAtClaim : 0);
  }

  boolean isFailing() {
    return job.attempts() > 0 && job.hold() != JobState.Hold.PARKED && state != State.FORGOTTEN;
  }

  /** Returns whether a worker has the job, is about to get it, or has just ended it. */
  boolean isActive() {
    return state == State.RESERVED || state == State.RUNNING || state == State.STORING;
  }

  /** Returns whether no claim of the reader may take the stream now. */
  boolean blocksClaims() {
    return state != State.FREE && state != State.FORGOTTEN;
  }

  boolean hasId(String text) {
    return id != null && id.equals(LeaseId.parse(text));
  }
}
