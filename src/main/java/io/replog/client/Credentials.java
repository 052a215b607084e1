package io.replog.client;

import java.net.URI;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * The token of a client and the certificates that it trusts.
 *
 * @param token sent with every request as a bearer token, null for none; {@link #toString} hides it
 * @param tls determines the trusted certificates; null: those of the JDK's trust store
 */
public record Credentials(@Nullable String token, @Nullable SSLContext tls) {
  /** No token, and the JDK's trust store. */
  public static final Credentials NONE = new Credentials(null, null);

  private static final Pattern TOKEN = Pattern.compile("[A-Za-z0-9._~+/=-]{1,1024}");

  /** Rejects a token that cannot be sent in a header. The message does not contain the token. */
  public Credentials {
    if (token != null && !TOKEN.matcher(token).matches()) {
      throw new IllegalArgumentException(
          "a token must be 1 to 1024 letters, digits or characters of -._~+/=");
    }
  }

  /**
   * Returns the credentials for a URL that the user has not named and that may lead to an impostor.
   * They have the token only if the server must show a certificate of the user's own authority.
   */
  public Credentials forUnproven(URI url) {
    return tls != null && "https".equalsIgnoreCase(url.getScheme())
        ? this
        : new Credentials(null, tls);
  }

  @Override
  public String toString() {
    return token == null ? "no token" : "a token";
  }
}
