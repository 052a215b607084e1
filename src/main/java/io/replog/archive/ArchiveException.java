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

  /** Returns the first archived sequence after the gap that a read has met; null otherwise. */
  public @Nullable Long afterGap() {
    return null;
  }

  /** The store is overloaded or away, so the same request may succeed later. */
  static final class Unavailable extends ArchiveException {
    Unavailable(String message, Throwable cause) {
      super(message, cause);
    }
  }

  /** The store answers, but an object is missing or not valid. */
  static sealed class Damaged extends ArchiveException permits InGap, EntriesLostException {
    Damaged(String message) {
      super(message);
    }

    Damaged(String key, @Nullable String what) {
      super("the archive's object %s is damaged: %s".formatted(key, what));
    }
  }

  /** No object has an entry, but one has later entries. */
  static final class InGap extends Damaged {
    private final long next;

    InGap(String message, long next) {
      super(message);
      this.next = next;
    }

    @Override
    public Long afterGap() {
      return next;
    }
  }

  /** A trim or an erasure has removed what a restore to some entry needs. */
  public static final class GivenUp extends ArchiveException {
    GivenUp(String message) {
      super(message);
    }
  }
}
