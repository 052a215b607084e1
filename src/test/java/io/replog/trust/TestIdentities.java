package io.replog.trust;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.replog.tls.StrictSslContext;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.http.HttpClient;
import java.nio.charset.StandardCharsets;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/** Creates certificates for the nodes of a test. */
public final class TestIdentities {
  private static final NodeIdentity AUTHORITY_KEYS = identity("authority");

  private TestIdentities() {}

  /**
   * Creates the TLS configuration of a node.
   *
   * @param secrets one or two lines of a secret file; short secrets are padded
   */
  public static MutualTls tls(String... secrets) {
    NodeIdentity identity = identity(secrets);
    return new MutualTls(() -> identity, () -> ClientPolicy.MIXED);
  }

  /** Returns a client of the JDK with a node's certificate, or with none. */
  public static HttpClient client(MutualTls node) {
    return HttpClient.newBuilder()
        .version(HttpClient.Version.HTTP_1_1)
        .sslContext(StrictSslContext.of(node == null ? null : node.context()))
        .build();
  }

  /** Returns the authority of the nodes that have this secret. */
  public static String authorityPem(String secret) {
    return Certificates.pem(new ClusterAuthority(secret + "-".repeat(32)).certificate());
  }

  /** Starts a server on loopback that answers every request with this body. */
  public static HttpsServer server(String secret, String body) throws Exception {
    NodeIdentity identity = identity(secret);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(new KeyManager[] {new MutualTls.CurrentIdentity(() -> identity)}, null, null);
    var server = HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setHttpsConfigurator(new HttpsConfigurator(context));
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            exchange.sendResponseHeaders(200, 0);
            exchange.getResponseBody().write(body.getBytes(StandardCharsets.UTF_8));
          }
        });
    server.start();
    return server;
  }

  /** Returns a trust manager for a client of the nodes that have this secret. */
  public static TrustManager trusting(String secret) {
    return Certificates.trusting(
        List.of(new ClusterAuthority(secret + "-".repeat(32)).certificate()));
  }

  /**
   * Returns an identity as from files. All such identities have the same authority.
   *
   * @param keyType RSA, Ed25519, or a curve such as secp256r1
   */
  public static NodeIdentity withKey(String keyType) throws Exception {
    boolean isCurve = keyType.startsWith("secp");
    KeyPairGenerator generator = KeyPairGenerator.getInstance(isCurve ? "EC" : keyType);
    if (isCurve) {
      generator.initialize(new ECGenParameterSpec(keyType));
    } else if (keyType.equals("RSA")) {
      generator.initialize(2048);
    }
    KeyPair pair = generator.generateKeyPair();
    X509Certificate authority =
        signed("CN=authority", AUTHORITY_KEYS.chain().getFirst().getPublicKey());
    return new NodeIdentity(
        pair.getPrivate(),
        List.of(signed("CN=localhost", pair.getPublic())),
        Certificates.trusting(List.of(authority)));
  }

  /** Returns an identity as a running node has it after the end of its certificate. */
  public static NodeIdentity expired(NodeIdentity before) throws Exception {
    PublicKey key = before.chain().getFirst().getPublicKey();
    return new NodeIdentity(
        before.key(),
        List.of(signed("CN=node", key, Instant.EPOCH.plusSeconds(1))),
        before.nodes());
  }

  private static X509Certificate signed(String name, PublicKey key) throws Exception {
    return signed(name, key, Instant.now().plusSeconds(86_400));
  }

  private static X509Certificate signed(String name, PublicKey key, Instant end) throws Exception {
    var builder =
        new JcaX509v3CertificateBuilder(
                new X500Principal("CN=authority"),
                BigInteger.ONE,
                Date.from(Instant.EPOCH),
                Date.from(end),
                new X500Principal(name),
                key)
            .addExtension(
                Extension.basicConstraints,
                true,
                new BasicConstraints(name.equals("CN=authority")));
    return new JcaX509CertificateConverter()
        .getCertificate(
            builder.build(
                new JcaContentSignerBuilder("SHA256withECDSA").build(AUTHORITY_KEYS.key())));
  }

  /** Returns an identity whose certificate names only this host. */
  public static NodeIdentity ofHost(String secret, String host) {
    return ClusterAuthority.issue(
        List.of(new ClusterAuthority(secret + "-".repeat(32))), List.of(host));
  }

  public static NodeIdentity identity(String... secrets) {
    StringBuilder file = new StringBuilder();
    for (String secret : secrets) {
      file.append(secret).append("-".repeat(32)).append('\n');
    }
    return ClusterAuthority.issue(
        ClusterAuthority.secrets(file.toString()).stream().map(ClusterAuthority::new).toList(),
        List.of("localhost", "127.0.0.1", "::1"));
  }
}
