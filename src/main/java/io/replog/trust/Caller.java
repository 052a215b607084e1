package io.replog.trust;

import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The sender of one request.
 *
 * @param isNode whether the connection has a node's certificate
 * @param token the name of the client's token, also if a node has forwarded the request
 * @param role a {@link Role} as text, or {@link #NODE_ROLE}; null without valid credentials, and
 *     for a signed token, which so inherits the rights of no role
 * @param rejection why the credentials are not valid; null if they are valid or missing
 */
public record Caller(
    boolean isNode,
    @Nullable String token,
    @Nullable String role,
    @Nullable String rejection,
    Scope scope) {
  /** The role of a node that sends a request for itself. */
  public static final String NODE_ROLE = "node";

  public static final Caller ANONYMOUS = new Caller(false, null, null, null, new Scope.All());

  /** Returns whether the token's scope admits the stream of this name. */
  public boolean reaches(String stream) {
    return scope.reaches(stream);
  }

  /** Shortens the time of a live read, so that the read ends when a signed token expires. */
  public Duration untilExpiry(Duration wanted) {
    if (!(scope instanceof Scope.Signed signed)) {
      return wanted;
    }
    Duration left = Duration.between(Instant.now(), signed.expiry());
    return left.isNegative() ? Duration.ZERO : left.compareTo(wanted) < 0 ? left : wanted;
  }
}
