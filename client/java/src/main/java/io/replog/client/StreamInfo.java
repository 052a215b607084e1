package io.replog.client;

import io.replog.client.NamedStream.Caps;
import java.time.DateTimeException;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a stream, and where it ends. {@link NamedStream#info} returns it.
 *
 * @param id tells the stream from earlier ones of its name; null from a node of 0.13.0
 */
public record StreamInfo(
    String contentType,
    String endOffset,
    boolean closed,
    Lifetime lifetime,
    Caps caps,
    @Nullable String id) {

  /** Creates a description without an id. */
  public StreamInfo(
      String contentType, String endOffset, boolean closed, Lifetime lifetime, Caps caps) {
    this(contentType, endOffset, closed, lifetime, caps, null);
  }

  /** Asks one node with {@code HEAD}. */
  static StreamInfo of(NamedStream stream, Transport node) throws ClientException {
    Response head = NamedStream.request(node, "HEAD", stream.path());
    int status = head.status();
    if (status / 100 == 4 && status != 421 && status != 429) {
      // a HEAD has no body, so a GET fetches the cause of a final refusal, and throws it
      head.close();
      stream.pageIn(node, NamedStream.request(node, "GET", stream.path() + "?offset=now"));
      head = NamedStream.request(node, "HEAD", stream.path());
    }
    StreamPage end = stream.pageIn(node, head);
    String id = head.header("Replog-Stream-Id");
    String expiry = head.header("Stream-Expires-At");
    try {
      return new StreamInfo(
          end.contentType(),
          end.nextOffset(),
          end.closed(),
          Lifetime.of(number(head, "Stream-TTL"), expiry.isEmpty() ? null : expiry),
          Caps.of(
              number(head, "Replog-Max-Appends"),
              number(head, "Replog-Max-Bytes"),
              number(head, "Replog-Max-Age")),
          id.isEmpty() ? null : id);
    } catch (IllegalArgumentException | DateTimeException e) {
      throw node.badAnswer(head, "the lifetime or a cap is not valid: " + e.getMessage());
    }
  }

  private static @Nullable Long number(Response head, String header) {
    String text = head.header(header);
    return text.isEmpty() ? null : Long.valueOf(text);
  }
}
