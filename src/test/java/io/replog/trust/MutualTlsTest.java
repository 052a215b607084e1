package io.replog.trust;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsParameters;
import com.sun.net.httpserver.HttpsServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.HexFormat;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicReference;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLServerSocket;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Timeout(30)
class MutualTlsTest {
  private static SSLServerSocket listen(MutualTls server) throws IOException {
    SSLServerSocket listening =
        (SSLServerSocket)
            server
                .context()
                .getServerSocketFactory()
                .createServerSocket(0, 1, InetAddress.getLoopbackAddress());
    listening.setWantClientAuth(true);
    return listening;
  }

  private static boolean isNode(SSLContext client, MutualTls server) throws IOException {
    try (SSLServerSocket listening = listen(server)) {
      return isNode(client, listening);
    }
  }

  /** Connects, and returns whether the server accepts the client as a node. */
  private static boolean isNode(SSLContext client, SSLServerSocket listening) throws IOException {
    CompletableFuture<Boolean> seen =
        CompletableFuture.supplyAsync(
            () -> {
              try (SSLSocket accepted = (SSLSocket) listening.accept()) {
                accepted.startHandshake();
                accepted.getOutputStream().write(1);
                return MutualTls.isNode(accepted.getSession());
              } catch (IOException e) {
                throw new CompletionException(e);
              }
            },
            task -> Thread.ofVirtual().start(task));
    try (SSLSocket socket =
        (SSLSocket) client.getSocketFactory().createSocket("localhost", listening.getLocalPort())) {
      SSLParameters parameters = socket.getSSLParameters();
      parameters.setEndpointIdentificationAlgorithm("HTTPS");
      socket.setSSLParameters(parameters);
      assertThat(socket.getInputStream().read()).isEqualTo(1);
    }
    return seen.join();
  }

  /** The certificate of a secret is valid until the end of the year 9999. */
  @Test
  void anExpiryIsImminentInTheLastTenthOfTheValidity() {
    NodeIdentity identity = TestIdentities.identity("ours");
    assertThat(identity.expiring(Instant.parse("9000-01-01T00:00:00Z"))).isEmpty();
    assertThat(
            identity
                .expiring(Instant.parse("9500-01-01T00:00:00Z"))
                .map(one -> one.getNotAfter().toInstant()))
        .contains(Instant.parse("9999-12-31T23:59:59Z"));
  }

  /** OpenSSL rejects a server that announces a ticket and sends none. */
  @Test
  void aNodeAnnouncesNoSessionTicket() throws IOException {
    SSLContext context = TestIdentities.tls("ours").context();
    SSLEngine client = context.createSSLEngine("localhost", 1);
    client.setUseClientMode(true);
    SSLEngine server = context.createSSLEngine();
    server.setUseClientMode(false);
    ByteBuffer none = ByteBuffer.allocate(0);
    ByteBuffer clientHello = ByteBuffer.allocate(32768);
    client.wrap(none, clientHello);
    server.unwrap(clientHello.flip(), ByteBuffer.allocate(32768));
    server.getDelegatedTask().run();
    ByteBuffer serverHello = ByteBuffer.allocate(32768);
    server.wrap(none, serverHello);

    String emptyTicket = "00230000";
    assertThat(HexFormat.of().formatHex(clientHello.array())).contains(emptyTicket);
    assertThat(serverHello.position()).isGreaterThan(40);
    assertThat(HexFormat.of().formatHex(serverHello.array(), 0, serverHello.position()))
        .doesNotContain(emptyTicket);
  }

  /**
   * Netty passes a buffer of its pool, which has the data of other connections before the record.
   */
  @Test
  void aRecordWithAWrongTagChangesNoByteBeforeIt() throws Exception {
    SSLContext context = TestIdentities.tls("ours").context();
    SSLEngine client = context.createSSLEngine("localhost", 1);
    client.setUseClientMode(true);
    client.setEnabledProtocols(new String[] {MutualTls.VERSION});
    client.setEnabledCipherSuites(new String[] {"TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"});
    SSLEngine server = context.createSSLEngine();
    server.setUseClientMode(false);
    server.setWantClientAuth(true);
    for (int flight = 0; flight < 2; flight++) {
      sendFlight(client, server);
      sendFlight(server, client);
    }
    byte[] ofOthers = "data of other connections".getBytes(StandardCharsets.US_ASCII);
    ByteBuffer pool = ByteBuffer.allocateDirect(32768).put(ofOthers);
    assertThat(client.wrap(ByteBuffer.allocate(100), pool).bytesConsumed()).isEqualTo(100);
    int last = pool.position() - 1;
    pool.put(last, (byte) ~pool.get(last)).flip().position(ofOthers.length);

    assertThatThrownBy(() -> server.unwrap(pool, ByteBuffer.allocate(32768)))
        .isInstanceOf(SSLException.class);

    assertThat(pool.slice(0, ofOthers.length)).isEqualTo(ByteBuffer.wrap(ofOthers));
  }

  private static void sendFlight(SSLEngine from, SSLEngine to) throws SSLException {
    ByteBuffer records = ByteBuffer.allocate(1 << 17);
    do {
      from.wrap(ByteBuffer.allocate(0), records);
    } while (from.getHandshakeStatus() == HandshakeStatus.NEED_WRAP);
    for (records.flip(); records.hasRemaining(); ) {
      assertThat(to.unwrap(records, ByteBuffer.allocate(32768)).bytesConsumed()).isPositive();
      for (Runnable task = to.getDelegatedTask(); task != null; task = to.getDelegatedTask()) {
        task.run();
      }
    }
  }

  @Test
  void nodesWithTheSameSecretAcceptEachOther() throws IOException {
    assertThat(isNode(TestIdentities.tls("ours").context(), TestIdentities.tls("ours"))).isTrue();
  }

  @Test
  void nodesOfDifferentClustersRejectEachOther() {
    MutualTls ours = TestIdentities.tls("ours");
    MutualTls theirs = TestIdentities.tls("theirs");

    assertThatThrownBy(() -> isNode(theirs.context(), ours)).isInstanceOf(IOException.class);
    assertThatThrownBy(() -> isNode(ours.context(), theirs)).isInstanceOf(IOException.class);
  }

  /**
   * Creates a client without a certificate that trusts only this cluster's nodes, like {@code curl
   * --cacert}.
   */
  private static SSLContext client(String pem) throws Exception {
    SSLContext client = SSLContext.getInstance("TLS");
    client.init(null, new TrustManager[] {Certificates.trusting(Certificates.parse(pem))}, null);
    return client;
  }

  @Test
  void aClientWithoutACertificateIsNotANode() throws Exception {
    String authority =
        Certificates.pem(new ClusterAuthority("ours" + "-".repeat(32)).certificate());

    assertThat(isNode(client(authority), TestIdentities.tls("ours"))).isFalse();
    assertThatThrownBy(() -> isNode(client(authority), TestIdentities.tls("theirs")))
        .isInstanceOf(IOException.class);
  }

  @Test
  void nodesAcceptEachOtherDuringEachStepOfASecretChange() throws IOException {
    String[][] steps = {{"old"}, {"old", "new"}, {"new", "old"}, {"new"}};
    for (int step = 0; step + 1 < steps.length; step++) {
      MutualTls before = TestIdentities.tls(steps[step]);
      MutualTls after = TestIdentities.tls(steps[step + 1]);
      assertThat(isNode(before.context(), after)).as("step %d", step).isTrue();
      assertThat(isNode(after.context(), before)).as("step %d", step).isTrue();
    }
    assertThatThrownBy(() -> isNode(TestIdentities.tls("old").context(), TestIdentities.tls("new")))
        .isInstanceOf(IOException.class);
  }

  @Test
  void aSessionCannotBeResumedAfterTheSecretHasChanged() throws IOException {
    AtomicReference<NodeIdentity> identity = new AtomicReference<>(TestIdentities.identity("old"));
    SSLContext client = TestIdentities.tls("old", "new").context();
    try (SSLServerSocket listening =
        listen(new MutualTls(identity::get, () -> ClientPolicy.MIXED))) {
      assertThat(isNode(client, listening)).isTrue();

      identity.set(TestIdentities.identity("new"));
      assertThatThrownBy(() -> isNode(client, listening)).isInstanceOf(IOException.class);
    }
  }

  @Test
  void anOpenSessionIsNotTrustedAfterItsSecretWasRemoved() throws IOException {
    AtomicReference<NodeIdentity> identity =
        new AtomicReference<>(TestIdentities.identity("new", "old"));
    MutualTls client = new MutualTls(identity::get, () -> ClientPolicy.MIXED);
    try (SSLServerSocket listening = listen(TestIdentities.tls("old", "new"));
        SSLSocket socket =
            (SSLSocket)
                client
                    .context()
                    .getSocketFactory()
                    .createSocket("localhost", listening.getLocalPort())) {
      Thread.ofVirtual().start(() -> handshake(listening));
      socket.startHandshake();
      assertThat(client.stillTrusts(socket.getSession())).isTrue();

      identity.set(TestIdentities.identity("new"));
      assertThat(client.stillTrusts(socket.getSession())).isFalse();
    }
  }

  private static void handshake(SSLServerSocket listening) {
    try {
      ((SSLSocket) listening.accept()).startHandshake();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void rejectsAShortSecret() {
    assertThatThrownBy(() -> ClusterAuthority.secrets("only 20 characters.."))
        .hasMessageContaining("at least 32 characters")
        .hasMessageContaining("head -c 32 /dev/urandom | base64");
    assertThatThrownBy(() -> ClusterAuthority.secrets("\n")).hasMessageContaining("not 0");
    assertThatThrownBy(() -> ClusterAuthority.secrets("# the secret of all nodes of the cluster"))
        .hasMessageContaining("not 0");
    assertThat(
            ClusterAuthority.secrets("#" + "old".repeat(20) + "\n" + "new".repeat(20) + " # today"))
        .containsExactly("new".repeat(20));
  }

  @Test
  void rejectsFilesThatOtherNodesWouldReject() {
    NodeIdentity one = TestIdentities.identity("one");
    String chain = Certificates.pem(one.chain().getFirst());
    String authority = Certificates.pem(one.nodes().getAcceptedIssuers()[0]);
    String key = key(one);

    assertThat(NodeIdentity.parse(chain, key, authority).chain()).isEqualTo(one.chain());

    NodeIdentity other = TestIdentities.identity("other");
    String otherAuthority = Certificates.pem(other.nodes().getAcceptedIssuers()[0]);
    assertThatThrownBy(() -> NodeIdentity.parse(chain, key, otherAuthority))
        .hasMessageContaining("other nodes would reject the certificate CN=replog node");
    assertThatThrownBy(() -> NodeIdentity.parse(chain, key(other), authority))
        .hasMessageContaining("does not belong to the certificate");
    assertThatThrownBy(() -> NodeIdentity.parse(chain, chain, authority))
        .hasMessageContaining("BEGIN PRIVATE KEY");
    String publicAuthority =
        Certificates.pem(Certificates.trustingPublicAuthorities().getAcceptedIssuers()[0]);
    assertThatThrownBy(() -> NodeIdentity.parse(chain, key, authority + publicAuthority))
        .hasMessageContaining("from which anyone can get a certificate");
  }

  private static String key(NodeIdentity identity) {
    return "-----BEGIN PRIVATE KEY-----\n%s\n-----END PRIVATE KEY-----\n"
        .formatted(java.util.Base64.getMimeEncoder().encodeToString(identity.key().getEncoded()));
  }

  /** The JDK's HTTPS server uses an engine as a node does, but does not filter records. */
  @ParameterizedTest
  @EnumSource
  void aCertificateWithoutItsKeyIsRejected(Impostor client) throws Exception {
    HttpsServer server =
        HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 1);
    server.setHttpsConfigurator(
        new HttpsConfigurator(TestIdentities.tls("ours").context()) {
          @Override
          public void configure(HttpsParameters connection) {
            SSLParameters parameters = getSSLContext().getDefaultSSLParameters();
            parameters.setWantClientAuth(true);
            connection.setSSLParameters(parameters);
          }
        });
    server.start();
    try {
      assertThat(client.isAccepted(server.getAddress().getPort()))
          .isEqualTo(client == Impostor.ANONYMOUS);
    } finally {
      server.stop(0);
    }
  }
}
