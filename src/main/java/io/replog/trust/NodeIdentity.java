package io.replog.trust;

import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * The certificate of a node, and the authorities that it trusts.
 *
 * @param key private key of the first certificate
 * @param chain this node's certificate, followed by the intermediate certificates
 * @param nodes trust manager that accepts the certificates of nodes
 */
public record NodeIdentity(
    PrivateKey key, List<X509Certificate> chain, X509ExtendedTrustManager nodes) {
  private static final Pattern COMMON_ALGORITHMS =
      Pattern.compile("SHA(256|384|512)with(RSA|ECDSA)|Ed25519|Ed448");

  /**
   * Parses an identity from PEM texts.
   *
   * @throws BadTrustFileException if other nodes would reject the certificate, or if an authority
   *     is public, so that anyone could get a certificate for a node
   */
  public static NodeIdentity parse(String chainPem, String keyPem, String authoritiesPem) {
    List<X509Certificate> chain = Certificates.parse(chainPem);
    List<X509Certificate> authorities = Certificates.parse(authoritiesPem);
    X509ExtendedTrustManager nodes = Certificates.trusting(authorities);
    X509Certificate own = chain.getFirst();
    PrivateKey key = Certificates.key(keyPem, own);
    List<X509Certificate> all = Stream.concat(authorities.stream(), chain.stream()).toList();
    for (X509Certificate authority : authorities) {
      if (Certificates.isPublic(authority, all)) {
        throw new BadTrustFileException(
            "contains the public authority %s, from which anyone can get a certificate and act as a node; use an authority that issues certificates only to the nodes of this cluster"
                .formatted(authority.getSubjectX500Principal()));
      }
    }
    NodeIdentity identity = new NodeIdentity(key, chain, nodes);
    try {
      X509Certificate[] presented = identity.authenticPart(chain.toArray(X509Certificate[]::new));
      nodes.checkServerTrusted(presented, "UNKNOWN");
      nodes.checkClientTrusted(presented, "UNKNOWN");
    } catch (CertificateException e) {
      throw new BadTrustFileException(
          "other nodes would reject the certificate %s: %s"
              .formatted(own.getSubjectX500Principal(), e.getMessage()),
          e);
    }
    if (!matches(key, own)) {
      throw new BadTrustFileException("the private key does not belong to the certificate");
    }
    return identity;
  }

  /**
   * Returns when the certificate expires if less than a tenth of its validity is left. Other nodes
   * and clients reject an expired certificate.
   */
  public Optional<Instant> imminentExpiry(Instant now) {
    for (X509Certificate certificate : chain) {
      Instant begin = certificate.getNotBefore().toInstant();
      Instant end = certificate.getNotAfter().toInstant();
      if (Duration.between(now, end).compareTo(Duration.between(begin, end).dividedBy(10)) < 0) {
        return Optional.of(end);
      }
    }
    return Optional.empty();
  }

  /**
   * Returns the certificates of a peer that a trusted authority has signed, directly or through
   * later certificates of the chain. Only these certificates may reach the JDK's path validation,
   * which checks signatures last: before that, it caches every name of an algorithm and normalizes
   * names in quadratic time. The caller must still validate the result with {@link #nodes}.
   *
   * @throws CertificateException if no trusted authority has signed the first certificate
   */
  X509Certificate[] authenticPart(X509Certificate[] presented) throws CertificateException {
    List<X509Certificate> authorities = List.of(nodes.getAcceptedIssuers());
    Set<X509Certificate> issuers = new HashSet<>(authorities);
    SequencedSet<X509Certificate> authentic = new LinkedHashSet<>();
    for (X509Certificate certificate : List.of(presented).reversed()) {
      if (authorities.contains(certificate)
          || (hasKnownAlgorithm(certificate)
              && issuers.stream().anyMatch(issuer -> hasSigned(issuer, certificate)))) {
        authentic.addFirst(certificate);
        if (certificate.getBasicConstraints() >= 0) {
          issuers.add(certificate);
        }
      }
    }
    if (authentic.isEmpty() || !authentic.getFirst().equals(presented[0])) {
      throw new CertificateException(
          "no authority of this cluster has signed the certificate; in a chain, each certificate"
              + " must precede its issuer");
    }
    return authentic.toArray(X509Certificate[]::new);
  }

  /** The parameters of other algorithms, such as RSASSA-PSS, name further algorithms. */
  private boolean hasKnownAlgorithm(X509Certificate certificate) {
    return COMMON_ALGORITHMS.matcher(certificate.getSigAlgName()).matches()
        || Stream.concat(chain.stream(), Stream.of(nodes.getAcceptedIssuers()))
            .anyMatch(
                own ->
                    own.getSigAlgOID().equals(certificate.getSigAlgOID())
                        && Arrays.equals(own.getSigAlgParams(), certificate.getSigAlgParams()));
  }

  private static boolean hasSigned(X509Certificate issuer, X509Certificate certificate) {
    try {
      certificate.verify(issuer.getPublicKey());
      return true;
    } catch (GeneralSecurityException e) {
      return false;
    }
  }

  private static boolean matches(PrivateKey key, X509Certificate certificate) {
    String algorithm =
        switch (key.getAlgorithm()) {
          case "EC" -> "SHA256withECDSA";
          case "RSA" -> "SHA256withRSA";
          case String other -> other;
        };
    try {
      Signature signature = Signature.getInstance(algorithm);
      signature.initSign(key);
      signature.update((byte) 1);
      byte[] signed = signature.sign();
      signature.initVerify(certificate.getPublicKey());
      signature.update((byte) 1);
      return signature.verify(signed);
    } catch (GeneralSecurityException e) {
      return false;
    }
  }
}
