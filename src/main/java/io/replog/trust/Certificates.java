package io.replog.trust;

import io.replog.tls.PemCertificates;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.CertPathBuilder;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertStore;
import java.security.cert.CollectionCertStoreParameters;
import java.security.cert.PKIXBuilderParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509CertSelector;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.time.Instant;
import java.util.Base64;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;

/** Reads and writes certificates and private keys in PEM format (RFC 7468). Thread-safe. */
public final class Certificates {
  /** Maximum size of a PEM file in bytes. */
  public static final int MAX_FILE_BYTES = 1 << 20;

  private static final Pattern KEY =
      Pattern.compile("-----BEGIN (EC |RSA |)PRIVATE KEY-----([^-]+)-----END");

  private Certificates() {}

  /**
   * Parses one or more certificates. Skips keys and other text between them.
   *
   * @throws BadTrustFileException if there is no certificate, or an invalid one
   */
  public static List<X509Certificate> parse(String pem) {
    try {
      return PemCertificates.parse(pem);
    } catch (IllegalArgumentException e) {
      throw new BadTrustFileException(String.valueOf(e.getMessage()), e);
    }
  }

  /**
   * Parses the private key of a certificate.
   *
   * @throws BadTrustFileException if the text does not contain a matching private key
   */
  static PrivateKey key(String pem, X509Certificate certificate) {
    Matcher found = KEY.matcher(pem);
    if (!found.find()) {
      throw new BadTrustFileException(
          (pem.contains("ENCRYPTED")
                  ? "the private key has a password"
                  : "must contain a private key in PEM format (\"BEGIN PRIVATE KEY\", also with EC"
                      + " or RSA)")
              + "; convert it with: openssl pkcs8 -topk8 -nocrypt");
    }
    String algorithm = certificate.getPublicKey().getAlgorithm();
    try {
      byte[] key = PemCertificates.decode(found.group(2));
      if (!found.group(1).isEmpty()) { // PKCS #8 is a key of SEC 1 or PKCS #1 with its algorithm
        var owner = SubjectPublicKeyInfo.getInstance(certificate.getPublicKey().getEncoded());
        key = new PrivateKeyInfo(owner.getAlgorithm(), key).getEncoded();
      }
      return KeyFactory.getInstance(algorithm).generatePrivate(new PKCS8EncodedKeySpec(key));
    } catch (GeneralSecurityException | IOException | IllegalArgumentException e) {
      throw new BadTrustFileException(
          "the private key does not belong to the certificate, whose key type is " + algorithm, e);
    }
  }

  /** Returns whether a certificate has expired. PKIX does not check this for a trust anchor. */
  static boolean hasExpired(X509Certificate certificate) {
    return certificate.getNotAfter().toInstant().isBefore(Instant.now());
  }

  static String describeExpiry(X509Certificate expired) {
    return "the certificate has expired: %s was valid until %s"
        .formatted(expired.getSubjectX500Principal(), expired.getNotAfter().toInstant());
  }

  /**
   * Parses the certificates of authorities, and leaves out the expired ones.
   *
   * @throws BadTrustFileException if a certificate is invalid, or if all have expired
   */
  public static List<X509Certificate> parseUnexpired(String pem) {
    List<X509Certificate> valid = parse(pem).stream().filter(one -> !hasExpired(one)).toList();
    if (valid.isEmpty()) {
      throw new BadTrustFileException("contains only expired certificates");
    }
    return valid;
  }

  /** Formats a certificate as PEM, with a newline at the end. */
  public static String pem(X509Certificate certificate) {
    try {
      return "-----BEGIN CERTIFICATE-----\n%s\n-----END CERTIFICATE-----\n"
          .formatted(
              Base64.getMimeEncoder(64, new byte[] {'\n'})
                  .encodeToString(certificate.getEncoded()));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("cannot encode a certificate", e);
    }
  }

  /**
   * Creates a trust manager that accepts the certificates of these authorities, by the rules of
   * PKIX (RFC 5280).
   */
  public static X509ExtendedTrustManager trusting(Collection<X509Certificate> authorities) {
    try {
      KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
      store.load(null, null);
      for (X509Certificate authority : authorities) {
        store.setCertificateEntry("authority-" + store.size(), authority);
      }
      return trusting(store);
    } catch (GeneralSecurityException | IOException e) {
      throw new BadTrustFileException("contains an invalid authority: " + e.getMessage(), e);
    }
  }

  /**
   * Returns whether the JDK trusts an authority, directly or through a chain of certificates.
   *
   * @param others certificates that may be part of the chain
   */
  static boolean isPublic(X509Certificate authority, Collection<X509Certificate> others) {
    Set<TrustAnchor> anchors = new HashSet<>();
    for (X509Certificate root : trustingPublicAuthorities().getAcceptedIssuers()) {
      if (root.equals(authority)) {
        return true;
      }
      anchors.add(new TrustAnchor(root, null));
    }
    X509CertSelector target = new X509CertSelector();
    target.setCertificate(authority);
    try {
      PKIXBuilderParameters parameters = new PKIXBuilderParameters(anchors, target);
      parameters.setRevocationEnabled(false);
      parameters.addCertStore(
          CertStore.getInstance("Collection", new CollectionCertStoreParameters(others)));
      CertPathBuilder.getInstance("PKIX").build(parameters);
      return true;
    } catch (CertPathBuilderException e) {
      return false;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this JDK does not support PKIX", e);
    }
  }

  /** Creates a trust manager that accepts the public authorities of the JDK. */
  public static X509ExtendedTrustManager trustingPublicAuthorities() {
    try {
      return trusting((KeyStore) null);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this JDK has no public authorities", e);
    }
  }

  private static X509ExtendedTrustManager trusting(
      @org.jspecify.annotations.Nullable KeyStore store) throws GeneralSecurityException {
    TrustManagerFactory factory =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init(store);
    for (TrustManager manager : factory.getTrustManagers()) {
      if (manager instanceof X509ExtendedTrustManager found) {
        return found;
      }
    }
    throw new IllegalStateException("this JDK has no trust manager for certificates");
  }
}
