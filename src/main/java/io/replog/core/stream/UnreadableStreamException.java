package io.replog.core.stream;

import org.jspecify.annotations.Nullable;

/** {@link Links} cannot read a stream at an offset. The message is for the client. */
public final class UnreadableStreamException extends Exception {
  private static final long serialVersionUID = 1;

  /** Why the read failed. */
  public enum Reason {
    /** The offset is beyond the row's end, or belongs to other data. The row may be outdated. */
    WRONG_OFFSET,
    /** The append after a fork's offset is shorter than the sub-offset, or does not exist. */
    WRONG_SUB_OFFSET,
    /** The log no longer has an entry that the read needs. */
    TRIMMED,
    /** A link leads to an entry that is not the expected append. */
    BROKEN_LINK
  }

  private final Reason reason;
  private final transient @Nullable Offset resumeOffset;

  UnreadableStreamException(Reason reason, String message) {
    this(reason, message, null);
  }

  UnreadableStreamException(Reason reason, String message, @Nullable Offset resumeOffset) {
    super(message, null, false, false);
    this.reason = reason;
    this.resumeOffset = resumeOffset;
  }

  /** Returns the next offset that a reader can use, if the append at its own is gone. */
  public @Nullable Offset resumeOffset() {
    return resumeOffset;
  }

  public Reason reason() {
    return reason;
  }
}
