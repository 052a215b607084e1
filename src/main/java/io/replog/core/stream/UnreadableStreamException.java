package io.replog.core.stream;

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

  UnreadableStreamException(Reason reason, String message) {
    super(message, null, false, false);
    this.reason = reason;
  }

  public Reason reason() {
    return reason;
  }
}
