package io.replog.client;

import static java.util.Objects.requireNonNullElse;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A stream in a listing.
 *
 * @param offset where the stream ends
 * @param id tells the stream from earlier ones of its name; null in a list from a node of 0.13.0
 */
public record ListedStream(
    String name,
    String contentType,
    long appends,
    long bytes,
    String offset,
    boolean closed,
    List<Reader> readers,
    @Nullable String id) {

  /** Creates an item without an id. */
  public ListedStream(
      String name,
      String contentType,
      long appends,
      long bytes,
      String offset,
      boolean closed,
      List<Reader> readers) {
    this(name, contentType, appends, bytes, offset, closed, readers, null);
  }

  /**
   * The stored position of a reader.
   *
   * @param lag the number of appends after it
   */
  public record Reader(String name, String offset, long lag) {}

  /**
   * A stream, and what retention, caps and cuts have taken from it.
   *
   * @param skipped how many of its first appends are gone
   * @param readersBehind the readers whose position lies among these, so that their reads get 410
   */
  public record WithLosses(
      ListedStream stream, long skipped, long remainingBytes, Set<String> readersBehind) {
    private static WithLosses of(Json stream) {
      return new WithLosses(
          ListedStream.of(stream),
          number(stream, "skipped"),
          requireNonNullElse(stream.number("remainingBytes"), number(stream, "bytes")),
          stream.objects("readers").stream()
              .filter(one -> Boolean.TRUE.equals(one.bool("behindRetention")))
              .map(one -> text(one, "name"))
              .collect(Collectors.toUnmodifiableSet()));
    }
  }

  /** Looks at each stream for {@link ReplogClient#findStream}, and may send requests itself. */
  public interface Search {
    boolean isWanted(WithLosses stream) throws ClientException;
  }

  /**
   * @param next where the next page begins; null on the last
   */
  record Page(List<WithLosses> streams, @Nullable String next) {
    static @Nullable Page of(Json answer, String text) {
      return answer.members().containsKey("streams")
          ? new Page(
              answer.objects("streams").stream().map(WithLosses::of).toList(), answer.text("next"))
          : null;
    }
  }

  /**
   * Pages through the streams under a prefix, up to the first one that is wanted.
   *
   * @param limit a further parameter of the query, or empty
   */
  static @Nullable WithLosses find(Retries retries, String prefix, String limit, Search search)
      throws ClientException {
    String path = "/v1/streams?prefix=" + NamedStream.encode(prefix) + limit;
    for (String rest = ""; rest != null; ) {
      String target = path + rest;
      Page page = retries.send(Retries.Kind.READ, node -> node.get(target, Page::of));
      for (WithLosses stream : page.streams()) {
        if (search.isWanted(stream)) {
          return stream;
        }
      }
      rest = page.next() == null ? null : "&after=" + NamedStream.encode(page.next());
    }
    return null;
  }

  static ListedStream of(Json stream) {
    return new ListedStream(
        text(stream, "name"),
        text(stream, "contentType"),
        number(stream, "appends"),
        number(stream, "bytes"),
        text(stream, "offset"),
        Boolean.TRUE.equals(stream.bool("closed")),
        stream.objects("readers").stream()
            .map(one -> new Reader(text(one, "name"), text(one, "offset"), number(one, "lag")))
            .toList(),
        stream.text("id"));
  }

  private static String text(Json object, String member) {
    return requireNonNullElse(object.text(member), "");
  }

  private static long number(Json object, String member) {
    return requireNonNullElse(object.number(member), 0L);
  }
}
