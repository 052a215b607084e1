package io.replog.node.read;

import io.replog.core.Cursor;
import io.replog.core.Hash;
import io.replog.node.api.Node.Watermarks;
import io.replog.node.read.ReadStep.Await;
import io.replog.node.read.ReadStep.FindCursor;
import io.replog.node.read.ReadStep.FindLastMessages;
import io.replog.node.read.ReadStep.FindNear;
import io.replog.node.read.ReadStep.FindStart;
import io.replog.node.read.ReadStep.FindTime;
import io.replog.node.read.ReadStep.SendList;
import io.replog.node.read.ReadStep.SendTail;
import java.time.Duration;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides where a read of {@code GET /messages} begins, for what it waits, and how long. It does no
 * I/O and never blocks: {@code MessagesController} takes each {@link ReadStep} that it returns.
 *
 * <p>A read with {@code atLeast} spends its time on that sequence. Any other list spends it on its
 * first entry.
 */
public final class WaitRules {
  /** A secondary learns of a commit within a round trip, unless the master has no quorum. */
  private static final Duration COMMIT_WAIT = Duration.ofSeconds(1);

  private final LongSupplier nanoClock;
  private final LongSupplier firstSequence;
  private final Supplier<Watermarks> marks;
  private final LongSupplier onlyMessagesFrom;

  /**
   * All sequences are those of this node's log.
   *
   * @param onlyMessagesFrom returns a sequence from which every entry is a message
   */
  public WaitRules(
      LongSupplier nanoClock,
      LongSupplier firstSequence,
      Supplier<Watermarks> marks,
      LongSupplier onlyMessagesFrom) {
    this.nanoClock = nanoClock;
    this.firstSequence = firstSequence;
    this.marks = marks;
    this.onlyMessagesFrom = onlyMessagesFrom;
  }

  /** Returns the first step of a list. */
  public ReadStep list(ReadQuery query) {
    Long last = query.last();
    if (last == null) {
      return afterCommit(query, new FindStart(query, this::listFromStart));
    }
    return new Await(
        onlyForAtLeast(query),
        bounds -> findLast(query, last, bounds, started -> listLast(started, bounds)));
  }

  /** Returns the first step of a live stream. */
  public ReadStep tail(ReadQuery query) {
    Long last = query.last();
    if (last != null) {
      return new Await(query, bounds -> findLast(query, last, bounds, SendTail::new));
    }
    return new FindStart(
        query,
        started ->
            started.since() == null ? new SendTail(started) : skipToTime(started, SendTail::new));
  }

  /**
   * Lets a list wait for the commit of the entries that it could show. A secondary learns of a
   * commit after the master has answered, and would otherwise hide a message right after its {@code
   * w=all}.
   */
  private ReadStep afterCommit(ReadQuery query, ReadStep next) {
    Watermarks now = marks.get();
    boolean endsAtLimit =
        query.since() == null
            && query.atLeast() == null
            && (!query.passesHoles() || query.from() >= onlyMessagesFrom.getAsLong());
    long needed = endsAtLimit ? query.end(now.lastSequence()) : now.lastSequence();
    return query.awaitsCommit() && needed > now.committedSequence()
        ? new Await(query.waitingForCommit(needed, COMMIT_WAIT), _ -> next)
        : next;
  }

  private static ReadStep findLast(
      ReadQuery query, long count, Bounds bounds, Function<ReadQuery, ReadStep> next) {
    return query.showsMessages() && bounds.manualEntries().isEmpty()
        ? new FindLastMessages(query, bounds.last(), next)
        : new FindNear(query, bounds.last() - count + 1, next);
  }

  /** A list ends where its count began, unless it has to wait for its first entry. */
  private static ReadStep listLast(ReadQuery query, Bounds bounds) {
    return query.from() > bounds.last() && query.maxWait().isPositive()
        ? awaitList(query, null)
        : new SendList(query, null, bounds);
  }

  private ReadStep listFromStart(ReadQuery query) {
    if (query.since() == null) {
      Cursor after = query.after();
      return after == null ? awaitList(query, null) : listAfter(after, query);
    }
    return query.showsMessages()
        ? skipToTime(query, started -> awaitList(started, null))
        : listSince(onlyForAtLeast(query), nanoClock.getAsLong() + query.maxWait().toNanos());
  }

  /**
   * Finds the first sequence for a reader that skips older entries itself. That is at most the
   * first uncommitted one, because a rollback can put newer entries in its place.
   */
  private ReadStep skipToTime(ReadQuery query, Function<ReadQuery, ReadStep> next) {
    long uncommitted = Math.max(query.from(), marks.get().committedSequence() + 1);
    return new FindTime(
        query, found -> next.apply(query.at(Math.min(found, uncommitted), query.maxWait())));
  }

  /**
   * Lists the entries since a time. If the read concern shows none, the read waits and searches
   * again, because the entries that arrive may still be older.
   */
  private ReadStep listSince(ReadQuery query, long deadlineNanos) {
    return new Await(
        query,
        bounds -> new FindTime(query, found -> onTimeFound(query, found, bounds, deadlineNanos)));
  }

  private ReadStep onTimeFound(ReadQuery query, long found, Bounds bounds, long deadlineNanos) {
    Duration left = Duration.ofNanos(deadlineNanos - nanoClock.getAsLong());
    // a wait that has ended early without new entries means that the node stops
    boolean mayWait =
        query.atLeast() == null
            && left.isPositive()
            && (query.maxWait().isZero() || found != query.from());
    if (found > bounds.last() && mayWait) {
      return listSince(query.at(found, left), deadlineNanos);
    }
    long from = Math.min(found, Math.max(bounds.last() + 1, firstSequence.getAsLong()));
    return new SendList(query.at(from, Duration.ZERO), null, bounds);
  }

  /**
   * Lists the entries after a cursor. If this node cannot tell yet whether its log contains the
   * cursor's entry, the read waits for a commit at that sequence and then looks once more.
   */
  private static ReadStep listAfter(Cursor after, ReadQuery query) {
    ReadStep ifUnknown =
        query.maxWait().isZero()
            ? null
            : new Await(
                query.waitingForCommit(after), _ -> listAfter(after, query.withoutWaiting()));
    return new FindCursor(query, after, hash -> awaitList(query, hash), ifUnknown);
  }

  /** An entry of a stream must not end the wait for a message, so {@link SendList} waits for it. */
  private static ReadStep awaitList(ReadQuery query, @Nullable Hash hashBefore) {
    return new Await(
        query.showsMessages() ? onlyForAtLeast(query) : query,
        bounds -> new SendList(query, hashBefore, bounds));
  }

  /** Returns the query for a step that comes before the wait for the first entry. */
  private static ReadQuery onlyForAtLeast(ReadQuery query) {
    return query.atLeast() == null ? query.withoutWaiting() : query;
  }
}
