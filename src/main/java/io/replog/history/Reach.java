package io.replog.history;

/**
 * What a read may touch on its thread. Long frames, old data and the archive have threads of their
 * own, so that none of them delays a short read of new data. An entry is <i>old</i> if it lies in a
 * kept file, or before {@link io.replog.storage.log.SegmentedLog#recentFrom}.
 */
public enum Reach {
  /** Short frames at the end of the log. */
  SHORT,

  /** All frames at the end of the log. */
  LONG,

  /** Short frames on this node's disk. */
  OLD,

  /** All of this node's disk. */
  LONG_OLD,

  /** Short frames, also in the archive, and in kept files that only the secondaries have. */
  ARCHIVE,

  /** Everything. */
  LONG_ARCHIVE;

  public boolean isLong() {
    return this == LONG || this == LONG_OLD || this == LONG_ARCHIVE;
  }

  public boolean mayReadOld() {
    return this != SHORT && this != LONG;
  }

  public boolean mayUseArchive() {
    return this == ARCHIVE || this == LONG_ARCHIVE;
  }

  Reach withLongFrames() {
    return switch (this) {
      case SHORT, LONG -> LONG;
      case OLD, LONG_OLD -> LONG_OLD;
      case ARCHIVE, LONG_ARCHIVE -> LONG_ARCHIVE;
    };
  }

  Reach withOldData() {
    return switch (this) {
      case SHORT -> OLD;
      case LONG -> LONG_OLD;
      case OLD, LONG_OLD, ARCHIVE, LONG_ARCHIVE -> this;
    };
  }

  Reach withArchive() {
    return isLong() ? LONG_ARCHIVE : ARCHIVE;
  }
}
