package io.replog.trust;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.tls.CredentialText;
import java.io.IOException;
import java.math.BigInteger;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.ECParameterSpec;
import java.security.spec.ECPoint;
import java.security.spec.ECPrivateKeySpec;
import java.security.spec.ECPublicKeySpec;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Date;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import javax.crypto.KDF;
import javax.crypto.spec.HKDFParameterSpec;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.crypto.ec.CustomNamedCurves;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.IPAddress;

/**
 * The certificate authority of a cluster whose nodes share a secret. The private key of the
 * authority is derived from the secret (HKDF, RFC 5869; FIPS 186-5, A.2.1). So every node has the
 * same authority and issues its own certificate, and only the secret must be distributed.
 *
 * <p>Every TLS handshake reveals the public key. An attacker can use it to test guesses of the
 * secret offline, so short secrets are rejected.
 */
public final class ClusterAuthority {
  /** Maximum size of a secret file in bytes. */
  public static final int MAX_FILE_BYTES = 4096;

  private static final int MAX_SECRETS = 2;
  private static final String NAME_PREFIX = "CN=replog cluster ";
  private static final String MARK = "\uFEFF";
  private static final String CURVE = "secp256r1";
  private static final String SIGNATURE = "SHA256withECDSA";

  /**
   * Certificates have no expiration date (RFC 5280, 4.1.2.5), because the clocks of nodes may
   * differ and a certificate exists only in the memory of one process. They start before July 2019,
   * because Apple's clients reject later certificates that are valid for more than 825 days.
   */
  private static final Date VALID_FROM = Date.from(Instant.parse("2019-01-01T00:00:00Z"));

  private static final Date VALID_UNTIL = Date.from(Instant.parse("9999-12-31T23:59:59Z"));

  private final PrivateKey key;
  private final X509Certificate certificate;

  /** Derives the authority from a secret. */
  ClusterAuthority(String secret) {
    try {
      AlgorithmParameters curve = AlgorithmParameters.getInstance("EC");
      curve.init(new ECGenParameterSpec(CURVE));
      ECParameterSpec parameters = curve.getParameterSpec(ECParameterSpec.class);
      byte[] bits =
          KDF.getInstance("HKDF-SHA256")
              .deriveData(
                  HKDFParameterSpec.ofExtract()
                      .addIKM(secret.getBytes(UTF_8))
                      .thenExpand("replog cluster authority 1".getBytes(UTF_8), 48));
      BigInteger scalar =
          new BigInteger(1, bits)
              .mod(parameters.getOrder().subtract(BigInteger.ONE))
              .add(BigInteger.ONE);
      var point = CustomNamedCurves.getByName(CURVE).getG().multiply(scalar).normalize();
      ECPoint publicPoint =
          new ECPoint(
              point.getAffineXCoord().toBigInteger(), point.getAffineYCoord().toBigInteger());
      KeyFactory keys = KeyFactory.getInstance("EC");
      key = keys.generatePrivate(new ECPrivateKeySpec(scalar, parameters));
      PublicKey publicKey = keys.generatePublic(new ECPublicKeySpec(publicPoint, parameters));
      String id = HexFormat.of().formatHex(Digests.sha256(publicKey.getEncoded())).substring(0, 16);
      X500Principal name = new X500Principal(NAME_PREFIX + id);
      certificate =
          signed(
              builder(name, name, publicKey)
                  .addExtension(Extension.basicConstraints, true, new BasicConstraints(0))
                  .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign)));
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalStateException("this JDK does not support HKDF and " + CURVE, e);
    }
  }

  /** Returns the certificates that clients of the nodes with this secret file must trust. */
  public static List<X509Certificate> certificates(CredentialFile file) {
    return spellings(file).stream()
        .map(secret -> new ClusterAuthority(secret).certificate)
        .toList();
  }

  /**
   * Issues the certificate of a node with this secret file. The node trusts each secret with and
   * without a byte-order mark, so an editor may add or drop the mark on any node.
   */
  public static NodeIdentity identity(CredentialFile file, Collection<String> names) {
    Set<String> trusted = spellings(file);
    secrets(file.text()).forEach(secret -> trusted.add(MARK + secret));
    return issue(trusted.stream().map(ClusterAuthority::new).toList(), names);
  }

  /** Returns whether a node has issued its certificate itself, from a secret. */
  static boolean hasIssued(X509Certificate certificate) {
    return certificate.getIssuerX500Principal().getName().startsWith(NAME_PREFIX);
  }

  /**
   * Returns the secrets of a file, the issuing one first. Nodes of 0.1.0 take invisible characters
   * as part of a secret, and trust only that spelling, as do their clients. So that spelling
   * issues, but only if it contains the real secret: a comment behind a mark must never become an
   * authority.
   */
  private static Set<String> spellings(CredentialFile file) {
    List<String> secrets = file.parse(ClusterAuthority::secrets);
    List<String> verbatim = Tokens.withoutComments(file.verbatim());
    Set<String> all = new LinkedHashSet<>();
    if (verbatim.size() == secrets.size()
        && IntStream.range(0, secrets.size())
            .allMatch(i -> CredentialText.visible(verbatim.get(i)).contains(secrets.get(i)))) {
      all.addAll(verbatim);
    }
    all.addAll(secrets);
    if (file.verbatim().startsWith(MARK + secrets.getFirst())) {
      all.add(MARK + secrets.getLast()); // a rotation moves the second secret behind the mark
    }
    return all;
  }

  /**
   * Parses a secret file with one secret in each line. A second line is allowed while the secret is
   * being changed. A word that starts with {@code #} begins a comment.
   *
   * @throws BadTrustFileException if the text is not a valid secret file
   */
  static List<String> secrets(String text) {
    List<String> secrets = Tokens.withoutComments(text);
    if (secrets.isEmpty() || secrets.size() > MAX_SECRETS) {
      throw new BadTrustFileException(
          "must have one line with a secret, or two lines while the secret is being changed, not "
              + secrets.size()
              + (secrets.isEmpty() ? "; a word that begins with # starts a comment" : ""));
    }
    SecretLines.requireLong(text);
    return secrets;
  }

  /** The certificate that a client must trust to connect to nodes of this cluster. */
  public X509Certificate certificate() {
    return certificate;
  }

  /**
   * Issues a certificate with a new key.
   *
   * @param authorities authorities whose nodes the node will trust; the first one issues the
   *     certificate
   * @param names host names and IP addresses that clients use for the node
   */
  public static NodeIdentity issue(List<ClusterAuthority> authorities, Collection<String> names) {
    ClusterAuthority issuer = authorities.getFirst();
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
      generator.initialize(new ECGenParameterSpec(CURVE));
      KeyPair pair = generator.generateKeyPair();
      List<GeneralName> alternatives = new ArrayList<>();
      for (String name : names) {
        int kind = IPAddress.isValid(name) ? GeneralName.iPAddress : GeneralName.dNSName;
        alternatives.add(new GeneralName(kind, name));
      }
      X509Certificate issued =
          issuer.signed(
              builder(
                      issuer.certificate.getSubjectX500Principal(),
                      new X500Principal("CN=replog node"),
                      pair.getPublic())
                  .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature))
                  .addExtension(
                      Extension.extendedKeyUsage,
                      false,
                      new ExtendedKeyUsage(
                          new KeyPurposeId[] {
                            KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth
                          }))
                  .addExtension(
                      Extension.authorityKeyIdentifier,
                      false,
                      new JcaX509ExtensionUtils()
                          .createAuthorityKeyIdentifier(issuer.certificate.getPublicKey()))
                  .addExtension(
                      Extension.subjectAlternativeName,
                      false,
                      new GeneralNames(alternatives.toArray(GeneralName[]::new))));
      return new NodeIdentity(
          pair.getPrivate(),
          List.of(issued),
          Certificates.trusting(authorities.stream().map(ClusterAuthority::certificate).toList()));
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalStateException("cannot issue a certificate for " + names, e);
    }
  }

  private static X509v3CertificateBuilder builder(
      X500Principal issuer, X500Principal subject, PublicKey publicKey)
      throws GeneralSecurityException, IOException {
    return new JcaX509v3CertificateBuilder(
            issuer,
            new BigInteger(64, new SecureRandom()),
            VALID_FROM,
            VALID_UNTIL,
            subject,
            publicKey)
        .addExtension(
            Extension.subjectKeyIdentifier,
            false,
            new JcaX509ExtensionUtils().createSubjectKeyIdentifier(publicKey));
  }

  private X509Certificate signed(X509v3CertificateBuilder builder) throws GeneralSecurityException {
    try {
      return new JcaX509CertificateConverter()
          .getCertificate(builder.build(new JcaContentSignerBuilder(SIGNATURE).build(key)));
    } catch (OperatorCreationException e) {
      throw new GeneralSecurityException(e);
    }
  }
}
