package io.replog.trust;

import java.io.ByteArrayInputStream;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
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
  /** The JDK accepts no longer chain either. */
  private static final int MAX_CHAIN_LENGTH = 10;

  private static final Comparator<X509Certificate> BY_END =
      Comparator.comparing(X509Certificate::getNotAfter);

  /** Like {@link #parse}, but an error that lies in one file names this file. */
  public static NodeIdentity read(
      CredentialFile chain, CredentialFile key, CredentialFile authorities) {
    X509Certificate own = chain.parse(Certificates::parse).getFirst();
    key.parse(pem -> Certificates.key(pem, own));
    authorities.parse(Certificates::parse);
    return parse(chain.text(), key.text(), authorities.text());
  }

  /**
   * Parses an identity from PEM texts.
   *
   * @throws BadTrustFileException if other nodes would reject the certificate, or if an authority
   *     is public or has signed another authority, so that others could get a certificate for a
   *     node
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
    authorities.forEach(authority -> rejectIfAboveAnother(authority, all));
    NodeIdentity identity = new NodeIdentity(key, chain, nodes);
    try {
      identity.requireSignedByAuthority(encoded(chain));
      X509Certificate[] presented = chain.toArray(X509Certificate[]::new);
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

  /** A company's root also vouches for the intermediate authorities of all other departments. */
  private static void rejectIfAboveAnother(X509Certificate authority, List<X509Certificate> all) {
    for (X509Certificate other : all) {
      if (other.getBasicConstraints() >= 0
          && other.getIssuerX500Principal().equals(authority.getSubjectX500Principal())
          && !other.getIssuerX500Principal().equals(other.getSubjectX500Principal())) {
        throw new BadTrustFileException(
            ("trusts %s, which has issued the authority %s, so the certificates of all its other"
                 + " authorities would be nodes too; put only the authority that issues the nodes'"
                 + " certificates into the CA file")
                .formatted(authority.getSubjectX500Principal(), other.getSubjectX500Principal()));
      }
    }
  }

  /**
   * Returns the SHA-256 fingerprint of this node's certificate in hexadecimal, as browsers show it.
   */
  public String fingerprint() {
    try {
      return HexFormat.of().formatHex(Digests.sha256(chain.getFirst().getEncoded()));
    } catch (CertificateException e) {
      throw new IllegalStateException("cannot encode this node's certificate", e);
    }
  }

  /** Returns the certificate of the chain, or the authority, that expires first. */
  public X509Certificate firstToExpire() {
    return needed().min(BY_END).orElseThrow();
  }

  /**
   * Returns a certificate of the chain, or the authority, if less than a tenth of its validity is
   * left. Other nodes and clients reject an expired certificate.
   */
  public Optional<X509Certificate> expiring(Instant now) {
    return needed().filter(one -> isInLastTenth(one, now)).min(BY_END);
  }

  private Stream<X509Certificate> needed() {
    // of an authority with several certificates, only the newest matters
    Optional<X509Certificate> authority =
        Stream.of(nodes.getAcceptedIssuers())
            .filter(
                one ->
                    one.getSubjectX500Principal().equals(chain.getLast().getIssuerX500Principal()))
            .max(BY_END);
    return Stream.concat(chain.stream(), authority.stream());
  }

  private static boolean isInLastTenth(X509Certificate certificate, Instant now) {
    Instant begin = certificate.getNotBefore().toInstant();
    Instant end = certificate.getNotAfter().toInstant();
    return Duration.between(now, end).compareTo(Duration.between(begin, end).dividedBy(10)) < 0;
  }

  /**
   * Checks that a trusted authority has itself signed each certificate of a peer. An intermediate
   * authority that the peer presents makes no node, because it may serve other purposes. Only such
   * certificates may reach the JDK, which checks signatures last: before that, it parses nested
   * algorithms in exponential time, caches their names, and normalizes names in quadratic time. The
   * caller must still validate the chain with {@link #nodes}.
   *
   * @throws CertificateException if a certificate is neither signed so, nor an authority, nor an
   *     issuer in this node's own chain
   */
  void requireSignedByAuthority(List<byte[]> presented) throws CertificateException {
    if (presented.size() > MAX_CHAIN_LENGTH) {
      throw new CertificateException("a chain may have " + MAX_CHAIN_LENGTH + " certificates");
    }
    if (presented.stream().map(ByteBuffer::wrap).distinct().count() < presented.size()) {
      throw new CertificateException("a chain may have each certificate only once");
    }
    List<X509Certificate> issuers = new ArrayList<>(List.of(nodes.getAcceptedIssuers()));
    issuers.removeIf(Certificates::hasExpired);
    for (int i = 0; i < presented.size(); i++) {
      byte[] encoded = presented.get(i);
      if (contains(issuers, encoded)) {
        continue;
      }
      SignedCertificate signed = new SignedCertificate(encoded);
      if (issuers.stream().anyMatch(issuer -> signed.isSignedBy(issuer.getPublicKey()))) {
        X509Certificate certificate = decoded(encoded);
        boolean isAuthority = certificate.getBasicConstraints() >= 0;
        if (!isAuthority && i > 0) { // the nodes' public certificates would cost a signature each
          throw new CertificateException("only the first certificate of a chain may be a node's");
        } else if (i == 0
            && Certificates.hasExpired(certificate)) { // PKIX would accept it as a trust anchor
          throw new CertificateExpiredException(Certificates.describeExpiry(certificate));
        }
      } else if (i == 0 || !contains(chain.subList(1, chain.size()), encoded)) {
        throw new CertificateException(
            "no authority of this cluster has signed the certificate, or the authority has"
                + " expired");
      }
    }
  }

  /** Parses a peer's chain after {@link #requireSignedByAuthority} has checked its raw bytes. */
  X509Certificate[] parseIfSigned(Certificate[] presented) throws CertificateException {
    List<byte[]> raw = encoded(List.of(presented));
    requireSignedByAuthority(raw);
    X509Certificate[] parsed = new X509Certificate[raw.size()];
    for (int i = 0; i < parsed.length; i++) {
      parsed[i] = decoded(raw.get(i));
    }
    return parsed;
  }

  private static X509Certificate decoded(byte[] der) throws CertificateException {
    return (X509Certificate)
        CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(der));
  }

  private static boolean contains(List<X509Certificate> known, byte[] certificate)
      throws CertificateException {
    return encoded(known).stream().anyMatch(one -> Arrays.equals(one, certificate));
  }

  static List<byte[]> encoded(List<? extends Certificate> certificates)
      throws CertificateException {
    List<byte[]> all = new ArrayList<>();
    for (Certificate certificate : certificates) {
      all.add(certificate.getEncoded());
    }
    return all;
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
