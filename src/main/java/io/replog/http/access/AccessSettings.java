package io.replog.http.access;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.trust.MutualTls;
import io.replog.trust.SignedTokens;
import io.replog.trust.Tokens;
import java.util.Base64;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Settings of authentication and authorization. {@code NodeTrust} creates this bean if the node has
 * a certificate. Without the bean all clients may send all requests, and no access check runs.
 *
 * @param tokens returns the current tokens; null if clients need no token
 * @param signed returns the current secrets of signed tokens; null if the node accepts none
 * @param tls TLS context with which nodes authenticate each other
 * @param tlsRequired whether clients must use TLS too
 * @param openMetrics whether {@code /prometheus} is open to everybody
 * @param openLoopback whether requests from 127.0.0.1 and ::1 need no token
 * @param sharedLoopback whether they need one all the same, because other programs relay from there
 * @param tokensSecret the Kubernetes Secret that a 401 names; null for none
 */
public record AccessSettings(
    @Nullable Supplier<Tokens> tokens,
    @Nullable Supplier<SignedTokens> signed,
    MutualTls tls,
    boolean tlsRequired,
    boolean openMetrics,
    boolean openLoopback,
    boolean sharedLoopback,
    @Nullable String tokensSecret) {
  /** Limits the spaces around a token, because a connection keeps its valid header in memory. */
  private static final int MAX_PADDING = 1100;

  /** The settings of a node whose tokens exempt no address. */
  public AccessSettings(
      @Nullable Supplier<Tokens> tokens,
      @Nullable Supplier<SignedTokens> signed,
      MutualTls tls,
      boolean tlsRequired,
      boolean openMetrics) {
    this(tokens, signed, tls, tlsRequired, openMetrics, false, false, null);
  }

  /** The settings of a node that accepts no signed tokens. */
  public AccessSettings(
      @Nullable Supplier<Tokens> tokens, MutualTls tls, boolean tlsRequired, boolean openMetrics) {
    this(tokens, null, tls, tlsRequired, openMetrics);
  }

  /**
   * Returns the holder of the token in an {@code Authorization} header, null if it has no valid
   * token.
   */
  Tokens.@Nullable Holder holder(String authorization) {
    String token = token(authorization);
    return tokens == null || token == null ? null : tokens.get().holder(token);
  }

  /** Returns a bearer token, or the password of Basic authentication; null for any other header. */
  static @Nullable String token(String authorization) {
    String[] parts = authorization.split(" ", 2);
    String value = parts.length < 2 ? "" : parts[1].strip();
    if (parts[0].equalsIgnoreCase("Bearer")) {
      return authorization.length() - value.length() > MAX_PADDING ? "" : value;
    }
    try {
      String[] pair = new String(Base64.getDecoder().decode(value), UTF_8).split(":", 2);
      // in https://TOKEN@host the token is the user
      return !parts[0].equalsIgnoreCase("Basic")
          ? null
          : pair.length < 2 || pair[1].isEmpty() ? pair[0] : pair[1];
    } catch (IllegalArgumentException notBase64) {
      return null;
    }
  }
}
