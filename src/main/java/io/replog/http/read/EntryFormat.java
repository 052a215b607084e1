package io.replog.http.read;

import io.replog.core.EntryCursor;

/**
 * Writes the text around the message of an entry. {@link EntryJsonWriter} calls the methods, and
 * writes the message itself.
 */
public interface EntryFormat {
  /**
   * Writes the text before the message.
   *
   * @param isFirst true for the first entry of a response
   */
  void beforeMessage(Utf8JsonWriter out, EntryCursor entry, boolean isFirst);

  /** Writes the text after the message. */
  void afterMessage(Utf8JsonWriter out, EntryCursor entry);

  /** Returns the memory that this format holds for the rest of its response. */
  default int memoryBytes() {
    return 0;
  }
}
