package io.replog.client;

import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What a {@linkplain ReplogClient#feed feed} reports about one stream. */
public sealed interface FeedChange {
  /** Returns the stream's name. */
  String stream();

  /**
   * One append.
   *
   * @param id tells the stream from earlier ones of its name
   * @param start the stream's offset before the append. If it is not the consumer's last offset of
   *     this stream and id, the consumer has missed appends, for example through a cap
   * @param offset the stream's offset after the append
   * @param time null if version 0.13.0 or an older one has stored the append
   * @param data the bytes; for a JSON stream, one array with the values
   */
  @SuppressWarnings("ArrayRecordComponent") // the caller owns the array
  record Appended(
      String stream,
      String id,
      String start,
      String offset,
      @Nullable Instant time,
      String contentType,
      byte[] data)
      implements FeedChange {

    /** Decodes the data with the charset of the stream. */
    public String text() {
      return page().text();
    }

    /** Returns the text of each value of a JSON stream. */
    public List<String> jsonValues() {
      return page().jsonValues();
    }

    private StreamPage page() {
      return new StreamPage(data, contentType, offset, false, false);
    }
  }

  /**
   * A deletion or an expiry. It may repeat, and may name a stream that the consumer has never seen.
   * It precedes the appends of a later stream of that name.
   */
  record Deleted(String stream) implements FeedChange {}
}
