package io.replog.trust;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.bouncycastle.util.Arrays.concatenate;

import java.lang.management.ManagementFactory;
import java.math.BigInteger;
import java.net.InetAddress;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collections;
import java.util.Date;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.DERBitString;
import org.bouncycastle.asn1.nist.NISTObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.RSASSAPSSparams;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which certificates of a peer reach the JDK's parser. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class NodeIdentityTest {
  private final NodeIdentity ours = TestIdentities.identity("ours");
  private final X509Certificate genuine = TestIdentities.identity("ours").chain().getFirst();

  private static X509Certificate issue(
      KeyPair subject, KeyPair issuer, String algorithm, boolean isAuthority) throws Exception {
    return issue(subject, issuer, algorithm, isAuthority, Instant.now().plusSeconds(3600));
  }

  private static X509Certificate issue(
      KeyPair subject, KeyPair issuer, String algorithm, boolean isAuthority, Instant end)
      throws Exception {
    return issue(subject, issuer, algorithm, isAuthority, end, "test", "test");
  }

  private static X509Certificate issue(
      KeyPair subject,
      KeyPair issuer,
      String algorithm,
      boolean isAuthority,
      Instant end,
      String name,
      String issuerName)
      throws Exception {
    var signer = new JcaContentSignerBuilder(algorithm);
    if (algorithm.endsWith("MGF1")) {
      signer.setProvider(new BouncyCastleProvider()); // the JDK has another name for RSASSA-PSS
    }
    Date date = Date.from(Instant.EPOCH);
    return new JcaX509CertificateConverter()
        .getCertificate(
            new JcaX509v3CertificateBuilder(
                    new X500Name("CN=" + issuerName),
                    BigInteger.ONE,
                    date,
                    Date.from(end),
                    new X500Name("CN=" + name),
                    subject.getPublic())
                .addExtension(Extension.basicConstraints, true, new BasicConstraints(isAuthority))
                .build(signer.build(issuer.getPrivate())));
  }

  private static void assertRejected(NodeIdentity node, byte[]... chain) {
    assertThatThrownBy(() -> node.requireSignedByAuthority(List.of(chain)))
        .isInstanceOf(CertificateException.class);
  }

  @Tag("slow")
  @ParameterizedTest
  @CsvSource({
    "EC, SHA384withECDSA",
    "RSA, SHA256withRSA",
    "RSA, SHA512withRSAandMGF1",
    "Ed25519, Ed25519"
  })
  void onlyTrustedAuthoritiesMaySignInAChain(String keyType, String algorithm) throws Exception {
    KeyPairGenerator keys = KeyPairGenerator.getInstance(keyType);
    if (keyType.equals("RSA")) {
      keys.initialize(2048); // longer keys take most of a minute without the optimizing compiler
    }
    KeyPair root = keys.generateKeyPair();
    KeyPair middle = keys.generateKeyPair();
    X509Certificate leaf = issue(keys.generateKeyPair(), middle, algorithm, false);
    X509Certificate issuer = issue(middle, root, algorithm, true);
    byte[] intermediate = issuer.getEncoded();
    X509Certificate authority = issue(root, root, algorithm, true);
    var node =
        new NodeIdentity(
            ours.key(), List.of(leaf), Certificates.trusting(List.of(authority, issuer)));
    var onlyRoot =
        new NodeIdentity(ours.key(), List.of(leaf), Certificates.trusting(List.of(authority)));

    assertThatCode(
            () ->
                node.requireSignedByAuthority(
                    List.of(leaf.getEncoded(), intermediate, authority.getEncoded())))
        .doesNotThrowAnyException();
    assertRejected(onlyRoot, leaf.getEncoded());
    assertRejected(onlyRoot, leaf.getEncoded(), intermediate);
    byte[] otherLeaf = issue(middle, middle, algorithm, false).getEncoded();
    assertRejected(node, leaf.getEncoded(), otherLeaf, intermediate);
    assertRejected(node, leaf.getEncoded(), intermediate, intermediate);
    assertRejected(node, intermediate, leaf.getEncoded());
    assertRejected(node, leaf.getEncoded(), issue(middle, root, algorithm, false).getEncoded());
    assertRejected(node, leaf.getEncoded(), intermediate, genuine.getEncoded());
  }

  @Test
  void anExpiredAuthorityAdmitsNeitherItselfNorItsCertificates() throws Exception {
    KeyPairGenerator keys = KeyPairGenerator.getInstance("Ed25519");
    KeyPair root = keys.generateKeyPair();
    X509Certificate expired = issue(root, root, "Ed25519", true, Instant.now().minusSeconds(60));
    var node = new NodeIdentity(ours.key(), ours.chain(), Certificates.trusting(List.of(expired)));

    String pem = Certificates.pem(expired);
    assertThat(Certificates.parseUnexpired(pem + Certificates.pem(genuine)))
        .containsExactly(genuine);
    assertThatThrownBy(() -> Certificates.parseUnexpired(pem)).hasMessageContaining("only expired");
    assertRejected(node, expired.getEncoded());
    assertRejected(node, issue(keys.generateKeyPair(), root, "Ed25519", false).getEncoded());
  }

  @Test
  void aValidRootDoesNotReviveAnExpiredIntermediate() throws Exception {
    KeyPairGenerator keys = KeyPairGenerator.getInstance("Ed25519");
    KeyPair root = keys.generateKeyPair();
    KeyPair middle = keys.generateKeyPair();
    X509Certificate expired = issue(middle, root, "Ed25519", true, Instant.now().minusSeconds(60));
    var trusted = Certificates.trusting(List.of(issue(root, root, "Ed25519", true), expired));
    var node = new NodeIdentity(ours.key(), ours.chain(), trusted);
    byte[] leaf = issue(keys.generateKeyPair(), middle, "Ed25519", false).getEncoded();

    assertRejected(node, leaf, expired.getEncoded());
    assertRejected(node, expired.getEncoded());
  }

  @Test
  void aNodeTrustsOnlyTheAuthorityThatIssuesTheCertificatesOfNodes() throws Exception {
    KeyPairGenerator keys = KeyPairGenerator.getInstance("EC");
    KeyPair top = keys.generateKeyPair();
    KeyPair middle = keys.generateKeyPair();
    KeyPair own = keys.generateKeyPair();
    String algorithm = "SHA256withECDSA";
    Instant end = Instant.now().plusSeconds(3600);
    String root = Certificates.pem(issue(top, top, algorithm, true, end, "company", "company"));
    String issuer = Certificates.pem(issue(middle, top, algorithm, true, end, "log", "company"));
    String leaf = Certificates.pem(issue(own, middle, algorithm, false, end, "node", "log"));
    String key =
        "-----BEGIN PRIVATE KEY-----\n%s\n-----END PRIVATE KEY-----\n"
            .formatted(Base64.getEncoder().encodeToString(own.getPrivate().getEncoded()));

    assertThatThrownBy(() -> NodeIdentity.parse(leaf + issuer, key, root))
        .hasMessageContaining("trusts CN=company, which has issued the authority CN=log");
    assertThatThrownBy(() -> NodeIdentity.parse(leaf, key, issuer + root))
        .hasMessageContaining("trusts CN=company");
    assertThat(NodeIdentity.parse(leaf + issuer + root, key, issuer).chain()).hasSize(3);
  }

  /** Path validation alone accepts both an expired trust anchor and a presented intermediate. */
  @Test
  void anOpenConnectionMustPassTheChecksOfANewHandshake() throws Exception {
    KeyPairGenerator keys = KeyPairGenerator.getInstance("EC");
    KeyPair top = keys.generateKeyPair();
    KeyPair middle = keys.generateKeyPair();
    KeyPair own = keys.generateKeyPair();
    String algorithm = "SHA256withECDSA";
    Instant end = Instant.now().plusSeconds(3600);
    X509Certificate root = issue(top, top, algorithm, true, end, "company", "company");
    X509Certificate issuer = issue(middle, top, algorithm, true, end, "log", "company");
    X509Certificate expired =
        issue(middle, top, algorithm, true, Instant.now().minusSeconds(60), "log", "company");
    var chain = List.of(issue(own, middle, algorithm, false, end, "node", "log"), issuer);
    var peer = new NodeIdentity(own.getPrivate(), chain, Certificates.trusting(List.of(issuer)));
    var identity = new AtomicReference<>(peer);
    MutualTls tls = new MutualTls(identity::get, () -> ClientPolicy.MIXED);
    InetAddress loopback = InetAddress.getLoopbackAddress();
    try (var listening = tls.context().getServerSocketFactory().createServerSocket(0, 1, loopback);
        var client =
            (SSLSocket)
                tls.context().getSocketFactory().createSocket(loopback, listening.getLocalPort());
        var server = (SSLSocket) listening.accept()) {
      Thread.ofVirtual().start(server::getSession);
      client.setSoTimeout(20_000);
      SSLSession session = client.getSession();
      assertThat(tls.stillTrusts(session)).isTrue();

      for (X509Certificate authority : List.of(root, expired)) {
        identity.set(
            new NodeIdentity(ours.key(), ours.chain(), Certificates.trusting(List.of(authority))));
        assertThat(tls.stillTrusts(session)).isFalse();
      }
    }
  }

  @Test
  void theExpiryOfTheAuthorityIsAnnouncedToo() throws Exception {
    KeyPair root = KeyPairGenerator.getInstance("Ed25519").generateKeyPair();
    X509Certificate authority = issue(root, root, "Ed25519", true);
    var chain = List.of(issue(root, root, "Ed25519", false, Instant.parse("9000-01-01T00:00:00Z")));
    var node = new NodeIdentity(ours.key(), chain, Certificates.trusting(List.of(authority)));

    assertThat(node.expiring(Instant.now())).contains(authority);
    assertThat(node.firstToExpire()).isEqualTo(authority);
    assertThat(node.expiring(Instant.parse("8999-01-01T00:00:00Z"))).as("both").contains(authority);
  }

  /** The signature does not cover the algorithm that stands between content and signature. */
  @Test
  void aGenuineSignatureDoesNotAdmitNestedAlgorithms() throws Exception {
    byte[] signature = new DERBitString(genuine.getSignature()).getEncoded();
    assertRejected(
        ours,
        Impostor.sequence(
            concatenate(genuine.getTBSCertificate(), Impostor.nestedAlgorithm(), signature)));
  }

  /** The unknown name stands for the signature, for the digest of RSASSA-PSS, or for its mask. */
  @Tag("slow")
  @Test
  void noUnknownAlgorithmReachesTheCacheOfTheJdk() throws Exception {
    var sha256 = new AlgorithmIdentifier(NISTObjectIdentifiers.id_sha256);
    byte[] signature = new DERBitString(new byte[64]).getEncoded();
    long before = liveBytes();
    for (int i = 0; i < 300_000; i++) {
      var unknown =
          new AlgorithmIdentifier(new ASN1ObjectIdentifier("1.2." + i + ".127".repeat(12)));
      AlgorithmIdentifier algorithm =
          switch (i % 3) {
            case 0 -> unknown;
            case 1 -> pss(unknown, sha256);
            default -> pss(sha256, unknown);
          };
      byte[] certificate =
          Impostor.sequence(concatenate(new byte[] {0x30, 0}, algorithm.getEncoded(), signature));
      assertThat(new SignedCertificate(certificate).isSignedBy(genuine.getPublicKey())).isFalse();
    }

    assertThat(liveBytes() - before).isLessThan(8 << 20);
  }

  private static AlgorithmIdentifier pss(AlgorithmIdentifier digest, AlgorithmIdentifier ofMask) {
    var mask = new AlgorithmIdentifier(PKCSObjectIdentifiers.id_mgf1, ofMask);
    var parameters = new RSASSAPSSparams(digest, mask, new ASN1Integer(32), new ASN1Integer(1));
    return new AlgorithmIdentifier(PKCSObjectIdentifiers.id_RSASSA_PSS, parameters);
  }

  private static long liveBytes() {
    System.gc();
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
  }

  @Tag("slow")
  @Test
  void everyChangeOfACertificateIsRejected() throws Exception {
    byte[] encoded = genuine.getEncoded();
    ours.requireSignedByAuthority(List.of(encoded));
    for (int at = 0; at < encoded.length; at++) {
      byte[] changed = encoded.clone();
      changed[at] ^= (byte) 0x81;
      assertRejected(ours, changed);
      assertRejected(ours, Arrays.copyOf(encoded, at));
    }
    assertRejected(ours, concatenate(encoded, new byte[1]));
    assertRejected(ours, Collections.nCopies(11, encoded).toArray(byte[][]::new));
  }

  /** TLS 1.3 encrypts certificates, which would hide them from the check. */
  @Test
  void theEngineOfTheJdkOffersOnlyTls12() {
    try (var client = TestIdentities.client(new MutualTls(() -> ours, () -> ClientPolicy.MIXED))) {
      assertThat(client.sslParameters().getProtocols()).containsExactly(MutualTls.VERSION);
    }
  }
}
