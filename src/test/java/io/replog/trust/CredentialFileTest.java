package io.replog.trust;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.replog.client.Credentials;
import io.replog.client.ReplogClient;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Reads credentials as editors, shells and OpenSSL save them. */
class CredentialFileTest {
  private static final String MARK = "\uFEFF";
  private static final String SECRET = "s".repeat(40);
  private static final String COMMENT = "# shared secret of the test cluster, keep it private\n";
  private static final List<String> NAMES = List.of("localhost");

  @TempDir Path directory;

  static Stream<Function<String, byte[]>> editors() {
    return Stream.of(
        text -> (MARK + text).getBytes(UTF_8),
        text -> ("\033[32m" + text + "\033[0m").getBytes(UTF_8),
        text -> (MARK + MARK + text.replace("\n", "\r\n")).getBytes(UTF_8),
        text -> ("\n" + MARK + text.replace("\n", "\r")).getBytes(UTF_8),
        text -> ("\u00a0" + text.replace("\n", " \t\n\n  ")).getBytes(UTF_8),
        text -> ("\u200b" + text.strip()).getBytes(UTF_8),
        text -> (MARK + text.replace("\n", "\r\n")).getBytes(StandardCharsets.UTF_16LE),
        text -> text.getBytes(StandardCharsets.UTF_16),
        text -> text.getBytes(StandardCharsets.UTF_16LE),
        text -> text.getBytes(StandardCharsets.UTF_16BE));
  }

  @ParameterizedTest
  @MethodSource("editors")
  void aCommentIsNeverASecret(Function<String, byte[]> editor) throws IOException {
    CredentialFile file = file("secret", editor.apply(COMMENT + SECRET + "\n"));
    CredentialFile other = file("other", editor.apply(COMMENT + "o".repeat(40) + "\n"));

    assertThat(ClusterAuthority.certificates(file))
        .extracting(X509Certificate::getPublicKey)
        .containsExactly(new ClusterAuthority(SECRET).certificate().getPublicKey());
    assertThat(
            accepts(
                ClusterAuthority.identity(file, NAMES), ClusterAuthority.identity(other, NAMES)))
        .isFalse();
  }

  @Test
  void aMarkedSecretWorksWithReleasedNodesAndWithUnmarkedFiles() throws IOException {
    NodeIdentity marked = ClusterAuthority.identity(file("marked", MARK + SECRET + "\r\n"), NAMES);
    NodeIdentity released =
        ClusterAuthority.issue(List.of(new ClusterAuthority(MARK + SECRET)), NAMES);
    NodeIdentity plain = ClusterAuthority.identity(file("plain", SECRET), NAMES);

    assertThat(List.of(released, plain))
        .allMatch(peer -> accepts(peer, marked) && accepts(marked, peer));
  }

  @Test
  void nodesAndClientsSurviveTheRotationOfAMarkedFile() throws IOException {
    String next = "n".repeat(40);
    CredentialFile before = file("before", MARK + SECRET + "\n" + next);
    NodeIdentity after =
        ClusterAuthority.identity(file("after", MARK + next + "\n" + SECRET), NAMES);

    assertThat(accepts(ClusterAuthority.identity(before, NAMES), after)).isTrue();
    assertThat(accepts(after, ClusterAuthority.identity(before, NAMES))).isTrue();
    assertThat(ClusterAuthority.certificates(before))
        .extracting(X509Certificate::getSubjectX500Principal)
        .contains(after.chain().getFirst().getIssuerX500Principal());
  }

  @ParameterizedTest
  @MethodSource("editors")
  void readsTokensAndCertificates(Function<String, byte[]> editor) throws Exception {
    Tokens tokens =
        file("tokens", editor.apply(COMMENT + "web read " + SECRET + "\n")).parse(Tokens::parse);
    assertThat(tokens.holder(SECRET)).isEqualTo(new Tokens.Holder("web", Role.READ, null));
    assertThat(file("token", editor.apply(SECRET + "\n")).parse(Tokens::single)).isEqualTo(SECRET);

    NodeIdentity node = TestIdentities.identity("ours");
    CredentialFile both =
        file("both", editor.apply(pem("PRIVATE KEY", node.key().getEncoded()) + chain(node)));
    assertThat(NodeIdentity.read(both, both, authority(node)).chain()).isEqualTo(node.chain());
  }

  @ParameterizedTest
  @CsvSource({"secp256r1, EC", "secp384r1, EC", "RSA, RSA"})
  void readsTheTraditionalKeysOfOpenSsl(String type, String label) throws Exception {
    NodeIdentity node = TestIdentities.withKey(type);
    byte[] key = PrivateKeyInfo.getInstance(node.key().getEncoded()).getPrivateKey().getOctets();
    CredentialFile all =
        file(
            "all",
            "Bag Attributes\n"
                + chain(node)
                + pem("EC PARAMETERS", new byte[10])
                + pem(label + " PRIVATE KEY", key));

    assertThat(NodeIdentity.read(all, all, authority(node)).key()).isEqualTo(node.key());
  }

  @Test
  void anErrorNamesOnlyTheWrongFile() throws IOException {
    NodeIdentity node = TestIdentities.identity("ours");
    Path key = file("key", pem("ENCRYPTED PRIVATE KEY", new byte[10])).path();
    List<Path> paths = List.of(file("chain", chain(node)).path(), key, authority(node).path());
    assertThatThrownBy(
            () ->
                new WatchedFile<>(
                    paths, 4096, all -> NodeIdentity.read(all.get(0), all.get(1), all.get(2))))
        .hasMessage(
            key
                + ": the private key has a password; convert it with: openssl pkcs8 -topk8"
                + " -nocrypt");

    CredentialFile cut = file("cut", chain(node) + chain(node).substring(0, 100));
    assertThatThrownBy(() -> cut.parse(Certificates::parse))
        .hasMessage(cut + ": certificate 2 has no END line");
    CredentialFile tokens = file("tokens", "web read " + SECRET);
    assertThatThrownBy(() -> tokens.parse(Tokens::single))
        .hasMessageStartingWith(tokens + ": must contain only one token")
        .hasMessageNotContaining(SECRET);
  }

  @ParameterizedTest
  @MethodSource("editors")
  void aNodeAndTheClientTrustTheSameAuthorities(Function<String, byte[]> editor) throws Exception {
    String ours = TestIdentities.authorityPem("ours");
    String other = TestIdentities.authorityPem("other");
    var server = TestIdentities.server("ours", "{\"node\":\"m\",\"role\":\"MASTER\"}");
    URI url = URI.create("https://127.0.0.1:" + server.getAddress().getPort());
    CredentialFile joined =
        file("joined", editor.apply(pem("PRIVATE KEY", new byte[10]) + other.strip() + ours));
    try (var client = new ReplogClient(url, () -> Credentials.read(null, joined.path()))) {
      assertThat(joined.parse(Certificates::parse)).hasSize(2);
      assertThat(client.cluster().node()).isEqualTo("m");
    } finally {
      server.stop(0);
    }
    assertThat(
            file("retired", editor.apply(other.replaceAll("(?m)^", "# ") + ours))
                .parse(Certificates::parse))
        .isEqualTo(Certificates.parse(ours));
  }

  private static boolean accepts(NodeIdentity node, NodeIdentity peer) {
    try {
      node.requireSignedByAuthority(NodeIdentity.encoded(peer.chain()));
      return true;
    } catch (CertificateException rejected) {
      return false;
    }
  }

  private static String chain(NodeIdentity node) {
    return Certificates.pem(node.chain().getFirst());
  }

  private CredentialFile authority(NodeIdentity node) throws IOException {
    return file("ca", Certificates.pem(node.nodes().getAcceptedIssuers()[0]));
  }

  private static String pem(String label, byte[] content) {
    return "-----BEGIN %s-----\n%s\n-----END %s-----\n"
        .formatted(label, Base64.getEncoder().encodeToString(content), label);
  }

  private CredentialFile file(String name, String text) throws IOException {
    return file(name, text.getBytes(UTF_8));
  }

  private CredentialFile file(String name, byte[] bytes) throws IOException {
    return CredentialFile.read(Files.write(directory.resolve(name), bytes), 1 << 16);
  }
}
