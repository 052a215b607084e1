package io.replog.client;

import static java.util.Objects.requireNonNullElse;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A stream in a listing.
 *
 * @param offset where the stream ends
 */
public record ListedStream(
    String name,
    String contentType,
    long appends,
    long bytes,
    String offset,
    boolean closed,
    List<Reader> readers) {

  /**
   * The stored position of a reader.
   *
   * @param lag the number of appends after it
   */
  public record Reader(String name, String offset, long lag) {}

  /**
   * @param next where the next page begins; null on the last
   */
  record Page(List<ListedStream> streams, @Nullable String next) {
    static @Nullable Page of(Json answer, String text) {
      return answer.members().containsKey("streams")
          ? new Page(
              answer.objects("streams").stream().map(ListedStream::of).toList(),
              answer.text("next"))
          : null;
    }
  }

  private static ListedStream of(Json stream) {
    return new ListedStream(
        text(stream, "name"),
        text(stream, "contentType"),
        number(stream, "appends"),
        number(stream, "bytes"),
        text(stream, "offset"),
        Boolean.TRUE.equals(stream.bool("closed")),
        stream.objects("readers").stream()
            .map(one -> new Reader(text(one, "name"), text(one, "offset"), number(one, "lag")))
            .toList());
  }

  private static String text(Json object, String member) {
    return requireNonNullElse(object.text(member), "");
  }

  private static long number(Json object, String member) {
    return requireNonNullElse(object.number(member), 0L);
  }
}
