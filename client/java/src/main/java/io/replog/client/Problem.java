package io.replog.client;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An error response of a node (RFC 9457).
 *
 * @param name the last part of the problem type, such as {@code not-master}
 * @param facts the additional members of the response, in their order
 */
public record Problem(
    int status, String name, String title, @Nullable String detail, Map<String, String> facts) {
  private static final String TYPES = "urn:replog:problem:";

  /** Returns whether a node has written a problem document. Some gateways write their own. */
  static boolean isOfNode(Json answer) {
    String type = answer.text("type");
    return type != null && type.startsWith(TYPES);
  }

  static Problem of(Json answer, int status) {
    String type = answer.text("type");
    String title = answer.text("title");
    String name = type == null ? "" : type.replace(TYPES, "");
    return new Problem(
        status,
        name,
        title == null ? (name.isEmpty() ? "HTTP " + status : name) : title,
        answer.text("detail"),
        answer.membersExcept("type", "title", "status", "detail"));
  }
}
