package io.replog.core.stream;

import io.replog.core.AppendOutcome;
import io.replog.core.Refusal;
import java.util.List;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * The result of a {@link StreamRequest}. Every result but {@link Failed} and {@link Disabled} is
 * final: a majority has the entries on disk that it relies on.
 */
public sealed interface StreamOutcome {
  /**
   * The stream exists as requested.
   *
   * @param isNew false if it existed before; the master has then ignored the request's body
   * @param next the offset of the stream's end
   */
  record Created(boolean isNew, String contentType, Offset next, boolean closed, Caps caps)
      implements StreamOutcome {}

  /**
   * The stream has the append, or is closed as requested.
   *
   * @param isDuplicate true if an earlier request had done that, so that nothing was written
   * @param next the offset of the stream's end, also for a duplicate
   * @param producer the epoch and highest number of the request's producer, null if it has none
   * @param streamId for the producer's {@link Receipt}
   */
  record Appended(
      boolean isDuplicate, Offset next, boolean closed, @Nullable Producer producer, int streamId)
      implements StreamOutcome {}

  /**
   * The log has all writes of a {@link Commit}.
   *
   * @param results one for each write
   * @param isRepeated true if an earlier request with the same key, producer or call has stored
   *     them
   */
  record Committed(List<StreamOutcome> results, boolean isRepeated) implements StreamOutcome {}

  /**
   * An earlier request has stored this write. The master no longer knows its offset.
   *
   * @param next stands in for that offset; {@link Offset#BEGINNING} if the stream is gone
   */
  record Repeated(Offset next) implements StreamOutcome {}

  /**
   * The log has no write of a {@link Commit}.
   *
   * @param failures the outcome of each write that has failed, by its index
   */
  record CommitRefused(SortedMap<Integer, StreamOutcome> failures) implements StreamOutcome {}

  record Deleted() implements StreamOutcome {}

  /** The stream begins at the requested offset, or later. */
  record Cut() implements StreamOutcome {}

  /** The stream has the requested lifetime, and ends at {@code next}. */
  record LifetimeSet(Offset next, boolean closed) implements StreamOutcome {}

  /** The reader has the requested position, or is forgotten. */
  record ReaderStored() implements StreamOutcome {}

  /** {@code If-Match} does not hold: the stream ends, or the reader is, at {@code actual}. */
  record WrongOffset(Offset actual) implements StreamOutcome {}

  record NotFound() implements StreamOutcome {}

  /** The stream was deleted, and keeps its name while it has forks. */
  record Gone() implements StreamOutcome {}

  /** The stream is closed, and ends at {@code next}. */
  record Closed(Offset next) implements StreamOutcome {}

  /** The stream, or the source of the fork, has the content type {@code expected}. */
  record WrongContentType(String expected) implements StreamOutcome {}

  /** The state of the stream, of the fork's source or of the cluster forbids the request. */
  record Conflict(String why) implements StreamOutcome {}

  /** {@code Stream-Seq} is not above {@code last}. */
  record StaleSeq(String last) implements StreamOutcome {}

  /** The producer has written with the higher epoch {@code current}. */
  record StaleEpoch(long current) implements StreamOutcome {}

  /** The producer has left out a number. */
  record ProducerGap(long expected, long received) implements StreamOutcome {}

  /** The source of the fork does not exist. */
  record SourceNotFound(String source) implements StreamOutcome {}

  /**
   * A new epoch does not begin with 0, a lifetime is over, or an offset, a setting or a fork's body
   * does not fit the stream.
   */
  record Invalid(String why) implements StreamOutcome {}

  /**
   * The table of streams has reached {@code replog.streams.memory}.
   *
   * @param isMostlyProducers whether producers and keys take over half of the table
   */
  record TableFull(long limitBytes, boolean isMostlyProducers) implements StreamOutcome {}

  /** {@code replog.streams.enabled} is false on the master. */
  record Disabled() implements StreamOutcome {}

  /**
   * The request failed as an append of messages would.
   *
   * @param cause {@code Refused}, {@code Unknown} (also after a timeout) or {@code Injected}
   */
  record Failed(AppendOutcome cause) implements StreamOutcome {}

  /** Returns why the master has not taken the request, or null. */
  default @Nullable Refusal refusal() {
    return this instanceof Failed(AppendOutcome.Refused(Refusal why)) ? why : null;
  }

  static StreamOutcome refused(Refusal why) {
    return new Failed(new AppendOutcome.Refused(why));
  }
}
