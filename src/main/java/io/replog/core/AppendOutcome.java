package io.replog.core;

import java.util.List;

/**
 * The result of an append: the entries are in the log, they are definitely not in the log, or the
 * master cannot tell. A result never changes into another one.
 */
public sealed interface AppendOutcome {

  /**
   * The messages are in the log.
   *
   * @param firstSequence sequence of the first message
   * @param lastSequence sequence of the last message
   * @param epoch epoch in which a master first wrote the entries
   * @param concern the requested write concern
   * @param journal true if only copies on disk count for the write concern
   * @param satisfied whether the write concern was met before the timeout
   * @param committed whether a majority has the entries on disk
   * @param replayed true if this is the result of an earlier append with the same idempotency key
   *     (or the same content)
   * @param copies state of every copy, the master's first
   */
  record Appended(
      long firstSequence,
      long lastSequence,
      long epoch,
      WriteConcern concern,
      boolean journal,
      boolean satisfied,
      boolean committed,
      boolean replayed,
      List<Copy> copies)
      implements AppendOutcome {}

  /** The master rejected the append. No message of it is in the log or will be. */
  record Refused(Refusal why) implements AppendOutcome {}

  /**
   * The master lost its role or its disk before the append was committed, so the next master may
   * keep or truncate the entries. A retry with the same idempotency key finds out.
   *
   * @param firstSequence sequence that the first message had
   * @param epoch the epoch that ended
   */
  record Unknown(long firstSequence, long epoch) implements AppendOutcome {}

  /**
   * An injected fault (for tests): the client gets a server error.
   *
   * @param appended whether the master appended the messages before it failed the request
   */
  record Injected(boolean appended) implements AppendOutcome {}

  /**
   * One copy of an entry.
   *
   * @param node id of the node that holds the copy
   * @param stored whether the node has stored the entry
   * @param durable whether the node has the entry on disk
   * @param ms milliseconds from the assignment of the sequence until this copy counted for the
   *     write concern; -1 if it does not count yet or if the master no longer remembers the time
   */
  record Copy(String node, boolean stored, boolean durable, double ms) {}
}
