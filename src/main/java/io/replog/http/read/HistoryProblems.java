package io.replog.http.read;

import io.replog.archive.ArchiveException;
import io.replog.core.LogStart;
import io.replog.history.MessageHistory;
import io.replog.history.Result;
import io.replog.history.RolledBackException;
import io.replog.http.problem.ArchiveExceptionHandler;
import io.replog.http.problem.Problem;
import io.replog.http.problem.ProblemException;
import java.time.Instant;

/** Turns the results of a {@link MessageHistory} into responses. */
record HistoryProblems(MessageHistory history) {
  /** Returns what was found, or throws the response. */
  <T> T require(Result<T> result) {
    if (result instanceof Result.Found<T> found) {
      return found.value();
    }
    throw new ProblemException(of(result));
  }

  /** Returns the sequence if a reader can begin there, and throws the response otherwise. */
  long requireStart(long sequence, boolean isSparse) {
    Result<?> result = history.read(sequence);
    if (!(isSparse && result instanceof Result.Hole)) {
      var _ = require(result);
    }
    return sequence;
  }

  /** Returns {@code last}, or throws the response for a list that would run into a hole. */
  long requireNoHole(long from, long last) {
    Result<Long> result = history.withoutHole(from, last);
    if (result instanceof Result.Hole<Long> hole && hole.sequence() > from) {
      long limit = hole.sequence() - from;
      String detail =
          "compaction has removed entry %d, which belonged to a stream; list only the messages with show=messages (--show messages), read up to it with limit=%d, or pass over such entries with sparse=true (--sparse)"
              .formatted(hole.sequence(), limit);
      throw new ProblemException(new Problem(Problem.Kind.COMPACTED, detail).with("limit", limit));
    }
    return require(result);
  }

  /** Like {@link #require}, for a client that has asked for a time. */
  <T> T requireTime(Result<T> result) {
    if (result instanceof Result.GivenUp) {
      LogStart start = history.start();
      String detail =
          "entries up to %s have been trimmed; the log begins with entry %d"
              .formatted(Instant.ofEpochMilli(start.timestampBefore()), start.sequence());
      throw new ProblemException(
          new Problem(Problem.Kind.TRIMMED, detail).with("firstSequence", start.sequence()));
    }
    return require(result);
  }

  /** Returns the response to a read that has not found its entry. */
  <T> Problem of(Result<T> result) {
    return switch (result) {
      case Result.Hole<T> hole -> inHole(hole.sequence(), hole.next());
      case Result.GivenUp<T>(long sequence, long first) -> Problem.trimmed(sequence, first);
      case Result.Unavailable<T>(RolledBackException cause) -> rolledBack(cause);
      case Result.Unavailable<T>(ArchiveException cause) -> ArchiveExceptionHandler.problem(cause);
      case Result.Unavailable<T>(RuntimeException cause) -> throw cause;
      case Result.Found<T> _, Result.NeedsSlowerThread<T> _ ->
          throw new IllegalArgumentException("not a problem: " + result);
    };
  }

  static Problem rolledBack(RolledBackException cause) {
    return new Problem(Problem.Kind.ROLLED_BACK, cause.getMessage() + "; read it again")
        .with("sequence", cause.sequence());
  }

  private Problem inHole(long sequence, long next) {
    String detail =
        "compaction has removed entry %d, which belonged to a stream; continue with entry %d, or use from=%d and either list only the messages with show=messages (--show messages) or pass over such entries with sparse=true (--sparse)"
            .formatted(sequence, next, sequence);
    return new Problem(Problem.Kind.TRIMMED, detail)
        .with("firstSequence", history.notPastKeptEntries(sequence, next));
  }
}
