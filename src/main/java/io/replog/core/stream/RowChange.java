package io.replog.core.stream;

import org.jspecify.annotations.Nullable;

/**
 * What an {@code append} or {@code update} entry changes in a row, apart from the data.
 *
 * @param closed true to close the stream
 * @param producer the producer whose request this is, or null
 * @param seq the new {@code Stream-Seq}, or null to keep the last one
 * @param usedMillis the time of this use on the stream clock, or 0 to keep the last one
 * @param reader a reader's new position, or null
 * @param cut a higher floor, or null
 */
public record RowChange(
    boolean closed,
    @Nullable Producer producer,
    @Nullable String seq,
    long usedMillis,
    StreamRow.@Nullable Reader reader,
    @Nullable Floor cut) {

  /** Maximum length of a {@code Stream-Seq} in bytes of UTF-8. */
  public static final int MAX_SEQ_BYTES = 1024;

  /** Changes nothing. */
  public static final RowChange NONE = new RowChange(false, null, null, 0, null);

  /** Creates a change that leaves the floor alone. */
  public RowChange(
      boolean closed,
      @Nullable Producer producer,
      @Nullable String seq,
      long usedMillis,
      StreamRow.@Nullable Reader reader) {
    this(closed, producer, seq, usedMillis, reader, null);
  }

  public static RowChange cutAt(Floor floor, long usedMillis) {
    return new RowChange(false, null, null, usedMillis, null, floor);
  }

  /**
   * Returns the {@code Stream-Seq}, if a request may have it.
   *
   * @throws IllegalArgumentException with a message for the client
   */
  public static String checkSeq(String seq) {
    return Utf8.checkLength("Stream-Seq", seq, MAX_SEQ_BYTES);
  }
}
