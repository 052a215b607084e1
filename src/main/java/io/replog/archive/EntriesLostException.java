package io.replog.archive;

/** A read has met a gap that an operator has accepted. A retry cannot succeed. */
public final class EntriesLostException extends ArchiveException.Damaged {
  private final long first;
  private final long last;

  public EntriesLostException(long first, long last) {
    super(
        "the archive has lost %s, and an operator has accepted the loss; the log continues with entry %d"
            .formatted(new Gap(first, last, true), last + 1));
    this.first = first;
    this.last = last;
  }

  public long first() {
    return first;
  }

  public long last() {
    return last;
  }

  @Override
  public Long afterGap() {
    return last + 1;
  }
}
