package io.replog.http.access;

import io.replog.http.access.AccessTable.Permission;
import io.replog.http.tenant.Tenant;
import io.replog.trust.MutualTls;
import io.replog.trust.Tokens;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Settings of authentication and authorization. {@code NodeTrust} creates this bean if the node has
 * a certificate. Without the bean all clients may send all requests, and no access check runs.
 *
 * @param tokens returns the current tokens; null if clients need no token
 * @param tls TLS context with which nodes authenticate each other
 * @param tlsRequired whether clients must use TLS too
 * @param openMetrics whether {@code /prometheus} is open to everybody
 */
public record AccessSettings(
    @Nullable Supplier<Tokens> tokens, MutualTls tls, boolean tlsRequired, boolean openMetrics) {
  /** The longest token and some spaces. A connection keeps its valid header in memory. */
  private static final int MAX_AUTHORIZATION_LENGTH = 1100;

  private static final String BEARER = RequestAuthenticator.BEARER + " ";

  /**
   * Returns the tenant of a client that may append with this {@code Authorization} header. Returns
   * null otherwise; {@code DirectAppends} then leaves the request to {@link AccessRule}.
   */
  public @Nullable Tenant appendingTenant(@Nullable String authorization) {
    if (tokens == null) {
      return new Tenant.Client("");
    }
    Tokens.Holder holder = holder(authorization);
    return holder != null && AccessTable.allows(Permission.APPEND, holder.role())
        ? new Tenant.Client(holder.name())
        : null;
  }

  /**
   * Returns the holder of the token in an {@code Authorization} header, null if it has no valid
   * token.
   */
  public Tokens.@Nullable Holder holder(@Nullable String authorization) {
    return tokens == null
            || authorization == null
            || authorization.length() > MAX_AUTHORIZATION_LENGTH
            || !authorization.regionMatches(true, 0, BEARER, 0, BEARER.length())
        ? null
        : tokens.get().holder(authorization.substring(BEARER.length()).strip());
  }
}
