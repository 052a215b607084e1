package io.replog.node.read;

import io.replog.core.Cursor;
import io.replog.core.Hash;
import java.util.function.Function;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * What a read of {@code GET /messages} does next. {@link WaitRules} chooses the step, and {@code
 * MessagesController} takes it. The step's {@code next} turns its result into the following step.
 */
public sealed interface ReadStep {
  /**
   * Confirms a linearizable read, and waits until the log {@linkplain ReadQuery#hasRequestedEntry
   * has the requested entry}, the query's time is over, or the node stops.
   */
  record Await(ReadQuery query, Function<Bounds, ReadStep> next) implements ReadStep {}

  /** Gives the query its actual first sequence, or fails if the entries there are gone. */
  record FindStart(ReadQuery query, Function<ReadQuery, ReadStep> next) implements ReadStep {}

  /** Lets the query begin at a sequence, or as near to it as there are entries. */
  record FindNear(ReadQuery query, long sequence, Function<ReadQuery, ReadStep> next)
      implements ReadStep {}

  /** Lets the query begin at the first of its last messages, counted back from a sequence. */
  record FindLastMessages(ReadQuery query, long upTo, Function<ReadQuery, ReadStep> next)
      implements ReadStep {}

  /** Finds the first sequence of the query's time, or the one after the end of the log. */
  record FindTime(ReadQuery query, LongFunction<ReadStep> next) implements ReadStep {}

  /**
   * Looks for the entry of a cursor, and fails if that entry is truncated.
   *
   * @param ifFound gets the entry's hash; null if the reader may continue without it
   * @param ifUnknown follows if this node cannot tell yet; null if the read then fails
   */
  record FindCursor(
      ReadQuery query,
      Cursor cursor,
      Function<@Nullable Hash, ReadStep> ifFound,
      @Nullable ReadStep ifUnknown)
      implements ReadStep {}

  /**
   * Responds with a list. A list of messages first spends the query's time on waiting for a
   * message.
   *
   * @param hashBefore hash of the entry before the first one, which the log must still contain;
   *     null if the client named no cursor
   */
  record SendList(ReadQuery query, @Nullable Hash hashBefore, Bounds bounds) implements ReadStep {}

  /** Responds with a live stream of events. */
  record SendTail(ReadQuery query) implements ReadStep {}
}
