package io.replog.http.read;

import io.replog.http.problem.Problem;
import java.io.IOException;

/**
 * Thrown by {@link EntryReader} if the log was truncated or trimmed while a response was reading
 * it.
 */
public final class LogTruncatedException extends IOException {
  private final Problem problem;

  LogTruncatedException(Problem problem) {
    super(problem.detail());
    this.problem = problem;
  }

  static LogTruncatedException rolledBack(long sequence) {
    return new LogTruncatedException(
        new Problem(
                Problem.Kind.ROLLED_BACK,
                "the log was truncated before entry " + sequence + "; read it again")
            .with("sequence", sequence));
  }

  /** Returns false if the next entry is gone, so that the reader cannot continue anywhere. */
  public boolean isRollback() {
    return problem.kind() == Problem.Kind.ROLLED_BACK;
  }

  Problem problem() {
    return problem;
  }
}
