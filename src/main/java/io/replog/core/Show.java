package io.replog.core;

import java.util.Locale;

/** What a read of the log shows. */
public enum Show {
  /** The messages, and the entries of streams and of compaction. */
  ENTRIES,
  MESSAGES;

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
