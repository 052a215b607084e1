package io.replog.archive;

import org.jspecify.annotations.Nullable;

/** An operation on the archive has failed. The message is for operators. */
public sealed class ArchiveException extends RuntimeException {
  public ArchiveException(String message) {
    super(message);
  }

  ArchiveException(String message, Throwable cause) {
    super(message, cause);
  }

  /** The store answers, but an object is missing or not valid. */
  static final class Damaged extends ArchiveException {
    Damaged(String message) {
      super(message);
    }

    Damaged(String key, @Nullable String what) {
      super("the archive's object %s is damaged: %s".formatted(key, what));
    }
  }
}
