package io.replog.client;

import io.replog.tls.CredentialText;
import io.replog.tls.PemCertificates;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/**
 * The token of a client and the certificates that it trusts.
 *
 * <p>A token may have up to 6 KiB.
 *
 * @param token sent with every request as a bearer token, null for none; {@link #toString} hides it
 * @param tls determines the trusted certificates; null: those of the JDK's trust store
 */
public record Credentials(@Nullable String token, @Nullable SSLContext tls) {
  /** No token, and the JDK's trust store. */
  public static final Credentials NONE = new Credentials(null, null);

  private static final Pattern TOKEN = Pattern.compile("[A-Za-z0-9._~+/=-]{1,6144}");

  /** Rejects a token that cannot be sent in a header. The message does not contain the token. */
  public Credentials {
    if (token != null && !TOKEN.matcher(token).matches()) {
      throw new IllegalArgumentException(
          "a token must be 1 to 6144 letters, digits or characters of -._~+/=");
    }
  }

  /**
   * Reads credentials from files. Call this method in the supplier of a {@link ReplogClient}, so
   * that the client notices when the files change.
   *
   * @param tokenFile has one token; null for no token
   * @param caFile has the only authorities to trust, as PEM; null for the JDK's trust store
   * @throws UncheckedIOException if a file is unreadable
   * @throws IllegalArgumentException if a file is invalid; the message names the file
   */
  public static Credentials read(@Nullable Path tokenFile, @Nullable Path caFile) {
    return new Credentials(
        tokenFile == null ? null : readToken(tokenFile), caFile == null ? null : trusting(caFile));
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

  private static String readToken(Path file) {
    String token = readText(file);
    if (!TOKEN.matcher(token).matches()) {
      throw new IllegalArgumentException(
          file + " must contain only one token, without a name or role");
    }
    return token;
  }

  private static SSLContext trusting(Path file) {
    String pem = readText(file);
    try {
      KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
      store.load(null, null);
      for (Certificate one : PemCertificates.parse(pem)) {
        store.setCertificateEntry("authority-" + store.size(), one);
      }
      var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trust.init(store);
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, trust.getTrustManagers(), null);
      return context;
    } catch (GeneralSecurityException | IOException | IllegalArgumentException e) {
      throw new IllegalArgumentException(file + ": " + e.getMessage(), e);
    }
  }

  /** Returns the lines that have more than a comment. */
  private static String readText(Path file) {
    try {
      return CredentialText.of(Files.readAllBytes(file))
          .lines()
          .map(CredentialText::withoutComment)
          .filter(line -> !line.isEmpty())
          .collect(Collectors.joining("\n"));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read " + file + ": " + e, e);
    }
  }
}
