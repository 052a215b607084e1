package io.replog.trust;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jose4j.jwa.AlgorithmFactoryFactory;
import org.jose4j.jws.AlgorithmIdentifiers;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.jwt.JwtClaims;
import org.jose4j.jwt.consumer.InvalidJwtException;
import org.jose4j.keys.HmacKey;
import org.jose4j.lang.JoseException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies the JWTs (RFC 7519) with which an application's backend lets a user read some streams.
 * Immutable. No rejection quotes a token, or keeps an exception of jose4j, whose texts do.
 */
public final class SignedTokens {
  /** Maximum size of the file of secrets in bytes. A key set fits, and so gets its own error. */
  public static final int MAX_FILE_BYTES = 32 << 10;

  private static final Logger LOG = LoggerFactory.getLogger(SignedTokens.class);

  private static final int MAX_LENGTH = 6 * 1024;
  private static final int MAX_SECRETS = 4;
  private static final Duration MAX_LIFETIME = Duration.ofHours(25);
  private static final Duration NOT_BEFORE_LEEWAY = Duration.ofSeconds(60);
  private static final String NAME = "replog";

  private static final List<String> ALGORITHMS =
      List.of(
          AlgorithmIdentifiers.HMAC_SHA256,
          AlgorithmIdentifiers.HMAC_SHA384,
          AlgorithmIdentifiers.HMAC_SHA512);

  private static final String NO_SECRET =
      "replog.auth.jwt-secret-file has no secret; a word that begins with # starts a comment, so a"
          + " secret must not begin with #";

  /** A line of one word that would be long enough for a secret. */
  private static final Pattern HIDDEN_SECRET = Pattern.compile("#(?!#*$)\\S{31,}");

  /** A JSON object in base64url, and a dot. */
  private static final Pattern HEADER = Pattern.compile("e[wy3][\\w=-]*\\.");

  /** A token is not valid. The message names the cause, and is safe to log and to send. */
  public static final class RejectedException extends Exception {
    private static final long serialVersionUID = 1;

    private RejectedException(String cause) {
      super("the signed token " + cause, null, false, false);
    }
  }

  private record Key(String id, HmacKey hmac) {
    static Key of(String secret) {
      byte[] bytes = secret.getBytes(UTF_8);
      return new Key(HexFormat.of().formatHex(Digests.sha256(bytes), 0, 16), new HmacKey(bytes));
    }
  }

  private final List<Key> keys;

  private SignedTokens(List<Key> keys) {
    this.keys = keys;
  }

  /**
   * Parses a file with one secret in each line. A file with only comments admits nobody.
   *
   * @throws BadTrustFileException if the text is not valid
   */
  public static SignedTokens parse(String text) {
    List<String> secrets = Tokens.withoutComments(text);
    if (text.contains("-----BEGIN") || PublicKeys.isIn(String.join("\n", secrets))) {
      throw new BadTrustFileException(
          "has a public key, a key in PEM, a key set or a URL, but replog needs a shared secret"
              + " that only the nodes and your backend know; "
              + SecretLines.ADVICE);
    }
    if (text.isBlank() || secrets.size() > MAX_SECRETS) {
      throw new BadTrustFileException(
          "must have 1 to %d lines with a secret, not %d".formatted(MAX_SECRETS, secrets.size()));
    }
    SecretLines.requireLong(text);
    if (secrets.isEmpty()) {
      LOG.warn("every signed token gets 401, because {}", NO_SECRET);
    } else if (text.lines().map(String::strip).anyMatch(HIDDEN_SECRET.asMatchPredicate())) {
      LOG.warn(
          "a line of replog.auth.jwt-secret-file looks like a secret, but it is a comment because"
              + " it begins with #");
    }
    var _ = AlgorithmFactoryFactory.getInstance(); // too slow for an event loop at its first use
    return new SignedTokens(secrets.stream().map(Key::of).toList());
  }

  /**
   * Returns this object, unless one of its secrets is in the file of the cluster secret too.
   *
   * @throws BadTrustFileException if both files have a secret
   */
  public SignedTokens distinctFrom(CredentialFile clusterSecret) {
    if (!retainListed(clusterSecret.text()).keys.isEmpty()) {
      throw new BadTrustFileException(
          "the secret for signed tokens must differ from the cluster secret, with which the"
              + " application could act as a node");
    }
    return this;
  }

  /** Returns those of these secrets that the text still has. */
  public SignedTokens retainListed(String text) {
    return new SignedTokens(
        Tokens.withoutComments(text).stream().map(Key::of).filter(keys::contains).toList());
  }

  /** Returns whether the secret that has signed a verified token is still in use. */
  public boolean hasKeyOf(Scope.Signed token) {
    return keys.stream().anyMatch(key -> key.id().equals(token.keyId()));
  }

  /** Returns whether a token begins like a JWT. */
  public static boolean isJwt(String token) {
    return HEADER.matcher(token).lookingAt();
  }

  /** Returns what a token may read. Reads no claim before it has verified the signature. */
  public Scope.Signed verify(String token, Instant now) throws RejectedException {
    if (token.length() > MAX_LENGTH) {
      throw new RejectedException(
          "has more than " + MAX_LENGTH + " characters; list prefixes instead of names");
    }
    if (keys.isEmpty()) {
      throw new RejectedException("cannot be checked, because this node's " + NO_SECRET);
    }
    try {
      var signature = new JsonWebSignature();
      signature.setDoKeyValidation(false); // jose4j would want 64 bytes for HS512; signers do not
      signature.setCompactSerialization(token);
      if (!(signature.getObjectHeader("alg") instanceof String alg && ALGORITHMS.contains(alg))) {
        throw new RejectedException("must have the alg HS256, HS384 or HS512");
      }
      if (signature.getObjectHeader("crit") != null) {
        throw new RejectedException("must not have the header crit");
      }
      for (Key key : keys) {
        signature.setKey(key.hmac());
        if (signature.verifySignature()) {
          JwtClaims claims = JwtClaims.parse(signature.getPayload());
          requireAudience(claims);
          return scope(claims, now, key);
        }
      }
    } catch (JoseException | InvalidJwtException | ClassCastException _) {
      throw new RejectedException(
          "is not a JWT: two JSON objects and a signature, in base64url and separated by dots");
    }
    throw new RejectedException(
        "has a wrong signature; the key is one line of replog.auth.jwt-secret-file as text, without"
            + " its line end, without a comment that begins with #, and without base64 decoding");
  }

  private static void requireAudience(JwtClaims claims) throws RejectedException {
    Object audience = claims.getClaimValue("aud");
    if (audience != null
        && !(audience instanceof List<?> all ? all.contains(NAME) : audience.equals(NAME))) {
      throw new RejectedException("has an aud that does not include " + NAME);
    }
  }

  private static Scope.Signed scope(JwtClaims claims, Instant now, Key key)
      throws RejectedException {
    if (!(claims.getClaimValue(NAME) instanceof Map<?, ?> rights
        && (rights.containsKey("read") || rights.containsKey("list")))) {
      throw needsArray("read", "chats/42");
    }
    return new Scope.Signed(
        items(rights, "read"), items(rights, "list"), expiry(claims, now), key.id());
  }

  private static List<String> items(Map<?, ?> rights, String right) throws RejectedException {
    boolean isList = right.equals("list");
    if (!rights.containsKey(right)) {
      return List.of();
    }
    if (!(rights.get(right) instanceof List<?> items)) {
      throw needsArray(right, isList ? "chats/" : "chats/42");
    }
    List<String> names = new ArrayList<>();
    for (Object item : items) {
      if (!(item instanceof String name)
          || name.isEmpty()
          || name.startsWith("/")
          || name.contains("*")
          || (isList && !name.endsWith("/"))) {
        throw new RejectedException(
            "has an invalid replog.%s[%d]; an item is %s such as chats/, without * or a leading /"
                .formatted(
                    right,
                    names.size(),
                    isList ? "a prefix that ends with /," : "a name such as chats/42 or a prefix"));
      }
      names.add(name);
    }
    return List.copyOf(names);
  }

  private static RejectedException needsArray(String right, String example) {
    return new RejectedException(
        "needs the array replog.%s, as in {\"replog\":{\"%1$s\":[\"%s\"]}}"
            .formatted(right, example));
  }

  private static Instant expiry(JwtClaims claims, Instant now) throws RejectedException {
    Instant expiry = time(claims, "exp");
    if (!expiry.isAfter(now)) {
      throw new RejectedException(
          "has expired: its exp is %s, and this node's clock shows %s".formatted(expiry, now));
    }
    if (expiry.isAfter(now.plus(MAX_LIFETIME))) {
      throw new RejectedException(
          "has an exp more than %d hours ahead; exp counts seconds, not milliseconds"
              .formatted(MAX_LIFETIME.toHours()));
    }
    if (claims.hasClaim("nbf") && time(claims, "nbf").isAfter(now.plus(NOT_BEFORE_LEEWAY))) {
      throw new RejectedException("is not valid yet: its nbf is after " + now);
    }
    return expiry;
  }

  private static Instant time(JwtClaims claims, String name) throws RejectedException {
    if (claims.getClaimValue(name) instanceof Number seconds) {
      return Instant.ofEpochMilli(Math.round(seconds.doubleValue() * 1000));
    }
    throw new RejectedException("needs " + name + " as a number of seconds since 1970");
  }
}
