package io.replog.history;

import java.io.IOException;

/**
 * Thrown by {@link EntryReader} if the log was truncated or trimmed while a response was reading
 * it.
 */
public final class LogTruncatedException extends IOException {
  private final Result<?> result;

  LogTruncatedException(Result<?> result) {
    super("the log cannot be read further: " + result);
    this.result = result;
  }

  public static LogTruncatedException rolledBack(long sequence) {
    return new LogTruncatedException(new Result.Unavailable<>(new RolledBackException(sequence)));
  }

  /** Returns false if the next entry is gone, so that the reader cannot continue anywhere. */
  public boolean isRollback() {
    return result instanceof Result.Unavailable<?>(RolledBackException _);
  }

  /** Returns what the reader has found in place of its next entry. */
  public Result<?> result() {
    return result;
  }
}
