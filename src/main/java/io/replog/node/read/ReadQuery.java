package io.replog.node.read;

import io.replog.core.Cursor;
import io.replog.core.LogStart;
import io.replog.core.ReadConcern;
import java.time.Duration;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The parameters of {@code GET /messages}.
 *
 * @param from first sequence; 0 for the beginning of the log
 * @param limit maximum number of messages; {@link Long#MAX_VALUE} for no limit
 * @param concern which entries the response may show
 * @param maxWait how long to wait for entries that the log does not have yet
 * @param atLeast sequence that the log must have reached for a response; null for none
 * @param after cursor to continue after; null if the client named a sequence
 * @param since time of the first entry, in milliseconds since 1970 UTC; null for none
 * @param last number of entries before the end with which to begin; null for another start
 * @param isSparse whether the client expects gaps, so that a JSON list always has its sequences
 * @param shown which entries the client gets
 * @param awaitsCommit whether a list first waits briefly until the node's entries are committed
 */
public record ReadQuery(
    long from,
    long limit,
    ReadConcern concern,
    Duration maxWait,
    @Nullable Long atLeast,
    @Nullable Cursor after,
    @Nullable Long since,
    @Nullable Long last,
    boolean isSparse,
    Shown shown,
    boolean awaitsCommit) {

  /** What a read does with raw entries: those of streams and of compaction. */
  public enum Shown {
    /** It skips them, and passes over holes. */
    MESSAGES,
    /** It shows them. */
    ENTRIES,
    /** It shows them with an empty text, because the client may not read deleted streams. */
    ENTRIES_WITHOUT_TEXT
  }

  /** The {@link #from} of a read from the beginning of the log. */
  public static final long FROM_START = 0;

  /** The query for all messages on this node's disk. */
  public static final ReadQuery ALL_MESSAGES =
      new ReadQuery(
          FROM_START,
          Long.MAX_VALUE,
          ReadConcern.LOCAL,
          Duration.ZERO,
          null,
          null,
          null,
          null,
          false,
          Shown.MESSAGES,
          false);

  public boolean showsMessages() {
    return shown == Shown.MESSAGES;
  }

  public boolean passesHoles() {
    return isSparse || showsMessages();
  }

  public boolean lacksStart() {
    return from == FROM_START && since == null;
  }

  /** Returns this query with the actual first sequence instead of 0. */
  public ReadQuery startingAt(LogStart start) {
    return at(Math.max(from, start.sequence()), maxWait);
  }

  /** Returns whether the client has asked for entries before a start. */
  public boolean beginsBefore(LogStart start) {
    return start.sequence() > 1
        && (since == null
            ? from != FROM_START && from < start.sequence()
            : since <= start.timestampBefore());
  }

  /** Returns a query that waits until an entry with the cursor's sequence is committed. */
  ReadQuery waitingForCommit(Cursor cursor) {
    return new ReadQuery(
        cursor.sequence(),
        limit,
        ReadConcern.MAJORITY,
        maxWait,
        null,
        cursor,
        since,
        last,
        isSparse,
        shown,
        awaitsCommit);
  }

  /** Returns a query that waits until a sequence is committed. */
  ReadQuery waitingForCommit(long sequence, Duration wait) {
    return new ReadQuery(
        sequence,
        limit,
        ReadConcern.MAJORITY,
        wait,
        null,
        null,
        null,
        null,
        isSparse,
        shown,
        false);
  }

  /**
   * Returns this query with the sequence that a search has found, and the rest of its waiting time.
   */
  public ReadQuery at(long sequence, Duration wait) {
    return new ReadQuery(
        sequence, limit, concern, wait, atLeast, after, since, last, isSparse, shown, awaitsCommit);
  }

  /** Returns this query without a waiting time. */
  public ReadQuery withoutWaiting() {
    return at(from, Duration.ZERO);
  }

  /**
   * Returns the last sequence of the response.
   *
   * @param lastVisible last sequence that the read concern shows
   */
  public long end(long lastVisible) {
    return limit > lastVisible - from ? lastVisible : from + limit - 1;
  }

  /**
   * Returns whether the read has nothing more to wait for.
   *
   * @param lastTimestamp time of the log's last entry
   * @param lastVisible last sequence that the read concern shows
   */
  public boolean hasRequestedEntry(LongSupplier lastTimestamp, LongSupplier lastVisible) {
    if (atLeast == null && since != null && lastTimestamp.getAsLong() < since) {
      return false;
    }
    return lastVisible.getAsLong() >= (atLeast == null ? from : atLeast);
  }
}
