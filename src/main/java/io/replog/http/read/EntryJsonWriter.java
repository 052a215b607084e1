package io.replog.http.read;

import io.replog.core.EntryCursor;

/**
 * Writes entries as JSON for {@link EntryChunker}, each in as many parts as necessary. Escapes can
 * make a message six times as long in JSON as in the log, so one entry may not fit into a chunk.
 */
public final class EntryJsonWriter {
  private static final int BETWEEN_ENTRIES = -1;

  private final EntryFormat format;
  private final boolean hidesRawText;

  /** Bytes of the current message that are already written, or {@link #BETWEEN_ENTRIES}. */
  private int written = BETWEEN_ENTRIES;

  private boolean isFirst = true;

  public EntryJsonWriter(EntryFormat format) {
    this(format, false);
  }

  /**
   * @param hidesRawText whether an entry of a stream or of compaction gets the empty text
   */
  EntryJsonWriter(EntryFormat format, boolean hidesRawText) {
    this.hidesRawText = hidesRawText;
    this.format = format;
  }

  /** Returns whether an entry has been written partially. */
  boolean isInsideEntry() {
    return written != BETWEEN_ENTRIES;
  }

  /**
   * Writes an entry, or continues it, until {@code out} has about {@code maxBytes}.
   *
   * @param entry the same entry as before while {@link #isInsideEntry}
   */
  public void write(Utf8JsonWriter out, EntryCursor entry, int maxBytes) {
    if (written == BETWEEN_ENTRIES) {
      format.beforeMessage(out, entry, isFirst);
      out.raw('"');
      isFirst = false;
      written = 0;
    }
    int rest = hidesRawText && !entry.isMessage() ? 0 : entry.payloadLength() - written;
    int part = out.textPart(entry.bytes(), entry.payloadAt() + written, rest, maxBytes);
    if (part < rest) {
      written += part;
      return;
    }
    out.raw('"');
    format.afterMessage(out, entry);
    written = BETWEEN_ENTRIES;
  }
}
