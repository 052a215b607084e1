package io.replog.core.stream;

import java.util.ArrayList;
import java.util.List;

/**
 * Consecutive appends of a stream.
 *
 * @param body the appends as a response has them; readers share the array
 * @param start the offset before them
 * @param next the offset after them
 * @param bytesUpToNext the length of all appends of the stream before that offset
 * @param reached a sequence at or before that of the last append
 * @param isFromArchive whether the read of this page has needed the archive
 * @param first the time and the trace of the first append
 * @param items the single appends; empty unless the page is {@link #itemized}
 */
@SuppressWarnings("ArrayRecordComponent") // never compared or changed
public record Page(
    byte[] body,
    int appends,
    Offset start,
    Offset next,
    long bytesUpToNext,
    long reached,
    boolean isFromArchive,
    Origin first,
    List<Item> items) {
  /** One append: the offset after it, its time, and its place in the body. */
  public record Item(Offset end, long timeMillis, int from, int length) {}

  /** Returns the empty page at the end of a stream. */
  public static Page atEnd(StreamRow row) {
    return new Page(
        StreamBody.join(List.of(), row.isJson()),
        0,
        row.end(),
        row.end(),
        row.tail().bytes(),
        0,
        false,
        Origin.UNKNOWN,
        List.of());
  }

  /** Joins the appends that a read of the log has found. */
  static Page joined(Links.Page read, boolean isJson, boolean isFromArchive) {
    return of(read, isJson, isFromArchive, List.of());
  }

  /** Like {@link #joined}, and keeps the bounds of each append. */
  static Page itemized(Links.Page read, boolean isJson, boolean isFromArchive) {
    List<Item> items = new ArrayList<>(read.appends().size());
    int at = 0;
    for (byte[] data : read.appends()) {
      at += isJson ? 1 : 0; // the bracket or a comma
      items.add(
          new Item(
              read.ends().get(items.size()),
              read.origins().get(items.size()).timeMillis(),
              at,
              data.length));
      at += data.length;
    }
    return of(read, isJson, isFromArchive, items);
  }

  private static Page of(Links.Page read, boolean isJson, boolean isFromArchive, List<Item> items) {
    return new Page(
        StreamBody.join(read.appends(), isJson),
        read.appends().size(),
        read.start(),
        read.next(),
        read.bytesUpToNext(),
        read.lastSequence(),
        isFromArchive,
        read.origins().isEmpty() ? Origin.UNKNOWN : read.origins().getFirst(),
        items);
  }

  public boolean isEmpty() {
    return appends == 0;
  }
}
