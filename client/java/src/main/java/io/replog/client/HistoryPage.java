package io.replog.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/**
 * Consecutive appends of a stream, each with its offset. {@link StreamHistory} returns it.
 *
 * @param start the offset before the first append, at which the next older page ends
 * @param appends the oldest first. Each element has one append, and its {@link
 *     StreamPage#nextOffset} is the offset after that append
 * @param nextOffset the offset after the last append, at which the next newer page begins
 * @param upToDate whether the stream had nothing after this page
 * @param closed whether the stream will never have anything after this page
 */
public record HistoryPage(
    String start, List<StreamPage> appends, String nextOffset, boolean upToDate, boolean closed) {

  public HistoryPage {
    appends = List.copyOf(appends);
  }

  /** Parses the response to a read with {@code show=appends}. */
  static HistoryPage parse(Transport node, Response head, String start, StreamPage body)
      throws BadAnswerException {
    Json.Parts document = Json.takeOut(new String(body.data(), UTF_8), "appends");
    String type = node.parse(head, document.rest(), (json, text) -> json.text("contentType"));
    if (document.member() == null) {
      throw node.badAnswer(head, "the page has no list of appends");
    }
    List<StreamPage> appends = new ArrayList<>();
    for (String element : Json.split(document.member())) {
      if (!element.isEmpty()) { // an empty array has one empty element
        appends.add(append(node, head, element, type, body));
      }
    }
    return new HistoryPage(start, appends, body.nextOffset(), body.upToDate(), body.closed());
  }

  /** Joins consecutive pages, of which the oldest comes first. */
  static HistoryPage join(List<HistoryPage> pages) {
    HistoryPage newest = pages.getLast();
    return new HistoryPage(
        pages.getFirst().start,
        pages.stream().flatMap(page -> page.appends.stream()).toList(),
        newest.nextOffset,
        newest.upToDate,
        newest.closed);
  }

  private static StreamPage append(
      Transport node, Response head, String element, String type, StreamPage page)
      throws BadAnswerException {
    Json.Parts parts = Json.takeOut(element, "messages");
    Json append = node.parse(head, parts.rest(), (json, text) -> json);
    String offset = append.text("offset");
    String data = parts.member() == null ? append.text("base64") : parts.member();
    if (offset == null || data == null) {
      throw node.badAnswer(head, "an append lacks its offset or its data");
    }
    boolean isLast = offset.equals(page.nextOffset());
    try {
      return new StreamPage(
          parts.member() == null ? Base64.getDecoder().decode(data) : data.getBytes(UTF_8),
          type,
          offset,
          isLast && page.upToDate(),
          isLast && page.closed(),
          Times.ofAppend(append));
    } catch (IllegalArgumentException e) {
      throw node.badAnswer(head, "the data of an append is not base64");
    }
  }
}
