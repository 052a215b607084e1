package io.replog.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import java.util.Base64;
import org.jspecify.annotations.Nullable;

/**
 * The response to a claim or a skip: a page of a stream, or the reason why it cannot be read.
 *
 * @param head all members except the messages
 * @param page null unless the status is 200
 */
record JsonPage(String name, String from, int status, Json head, @Nullable StreamPage page) {
  static String body(Transport node, Response response) throws ClientException {
    return new String(node.bytes(response, NamedStream.MAX_PAGE_BYTES), UTF_8);
  }

  static JsonPage parse(Transport node, Response response, String body) throws BadAnswerException {
    // the messages bypass the parser, so that they stay exactly as they were written
    Json.Parts parts = Json.takeOut(body, "messages");
    try {
      return node.parse(response, parts.rest(), (json, text) -> of(json, parts.member()));
    } catch (IllegalArgumentException e) {
      throw node.badAnswer(response, "the data of a page is not base64");
    }
  }

  /** Returns null for a skip, which leases nothing. */
  @Nullable String lease() {
    return head.text("lease");
  }

  /** Returns why there is no page. */
  Problem problem() {
    return new Problem(
        status,
        "",
        "The stream " + name + " cannot be read at " + from,
        head.text("detail"),
        head.membersExcept("name", "from", "status", "detail", "lease", "leaseMs"));
  }

  private static @Nullable JsonPage of(Json json, @Nullable String messages) {
    String name = json.text("name");
    String from = json.text("from");
    Long status = json.number("status");
    if (name == null || from == null || status == null) {
      return null;
    }
    if (status != 200) {
      return new JsonPage(name, from, status.intValue(), json, null);
    }
    String next = json.text("next");
    String data = messages == null ? json.text("base64") : messages;
    if (next == null || data == null) {
      return null;
    }
    StreamPage page =
        new StreamPage(
            messages == null ? Base64.getDecoder().decode(data) : data.getBytes(UTF_8),
            messages == null
                ? requireNonNullElse(json.text("contentType"), "application/octet-stream")
                : "application/json",
            next,
            Boolean.TRUE.equals(json.bool("upToDate")),
            Boolean.TRUE.equals(json.bool("closed")),
            Times.ofAppend(json));
    return new JsonPage(name, from, 200, json, page);
  }
}
