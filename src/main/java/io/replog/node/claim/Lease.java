package io.replog.node.claim;

import io.replog.core.stream.StreamRow;
import io.replog.node.local.NodeLoop;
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
    /** No claim gets the stream until {@link #pauseEndNanos}. */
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

  State state = State.FREE;
  NodeLoop.Timer timer = () -> {};
  long pauseEndNanos;

  /** Null until a worker has the page. */
  @Nullable LeaseId id;

  /** Whether this master has limited the page to one append. A cap on bytes can hide its start. */
  boolean isSingle;

  /** The failed attempts at this position. */
  int failures;

  /** The cause of the last failure. */
  String error = "";

  /** The number of appends up to the end of the last failed page, if it had one append; else 0. */
  long failedAloneUntil;

  /** When the first attempt at this position began. */
  long firstNanos;

  /** Whether the last page has shown that the data at the position is gone. */
  boolean isGone;

  /** The number of appends up to the end of the last page that has failed or run out. */
  long isolatedUntil;

  Lease(String reader, StreamRow row, long nowNanos) {
    this.reader = reader;
    this.name = row.name();
    this.streamId = row.id();
    this.from = row.position(reader).n();
    this.pageFrom = Math.max(from, row.floor().n());
    this.firstNanos = nowNanos;
  }

  /** Returns whether the page may have only one append, because any of them may be the bad one. */
  boolean isIsolated() {
    return from < isolatedUntil;
  }

  boolean isFailing() {
    return failures > 0 && state != State.FORGOTTEN;
  }

  /** Returns whether no claim of the reader may take the stream now. */
  boolean blocksClaims() {
    return state != State.FREE && state != State.FORGOTTEN;
  }

  boolean hasId(String text) {
    return id != null && id.equals(LeaseId.parse(text));
  }
}
