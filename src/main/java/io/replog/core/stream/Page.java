package io.replog.core.stream;

import java.util.List;

/**
 * Consecutive appends of a stream.
 *
 * @param body the appends as a response has them; readers share the array
 * @param next the offset after them
 * @param bytesUpToNext the length of all appends of the stream before that offset
 * @param reached a sequence at or before that of the last append
 * @param isFromArchive whether the read of this page has needed the archive
 */
@SuppressWarnings("ArrayRecordComponent") // never compared or changed
public record Page(
    byte[] body,
    int appends,
    Offset next,
    long bytesUpToNext,
    long reached,
    boolean isFromArchive) {
  /** Returns the empty page at the end of a stream. */
  public static Page atEnd(StreamRow row) {
    return new Page(
        StreamBody.join(List.of(), row.isJson()), 0, row.end(), row.tail().bytes(), 0, false);
  }

  public boolean isEmpty() {
    return appends == 0;
  }
}
