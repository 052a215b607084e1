package io.replog.trust;

import org.jspecify.annotations.Nullable;

/**
 * The sender of one request.
 *
 * @param isNode whether the connection has a node's certificate
 * @param token the name of the client's token, also if a node has forwarded the request
 * @param role a {@link Role} as text, or {@link #NODE_ROLE}; null without valid credentials
 * @param rejection why the credentials are not valid; null if they are valid or missing
 * @param streams the prefix of the only streams that the token reaches; null for no limit
 */
public record Caller(
    boolean isNode,
    @Nullable String token,
    @Nullable String role,
    @Nullable String rejection,
    @Nullable String streams) {
  /** The role of a node that sends a request for itself. */
  public static final String NODE_ROLE = "node";

  public static final Caller ANONYMOUS = new Caller(false, null, null, null, null);

  /** Returns whether the prefix of the token, if it has one, admits the stream of this name. */
  public boolean reaches(String stream) {
    return streams == null || stream.startsWith(streams);
  }
}
