package io.replog.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsParameters;
import com.sun.net.httpserver.HttpsServer;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslHandler;
import io.replog.client.Credentials;
import io.replog.client.ReplogClient;
import io.replog.trust.Impostor;
import io.replog.trust.NodeIdentity;
import io.replog.trust.TestIdentities;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.util.HexFormat;
import java.util.concurrent.FutureTask;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
class StrictSslContextTest {
  private final NodeIdentity node = TestIdentities.identity("ours");

  /** Returns a context of the JDK that has and trusts the node's certificate. */
  private SSLContext context(String version) throws Exception {
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(null, null);
    store.setKeyEntry("node", node.key(), new char[0], node.chain().toArray(Certificate[]::new));
    KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
    keys.init(store, new char[0]);
    SSLContext context = SSLContext.getInstance(version);
    context.init(keys.getKeyManagers(), new TrustManager[] {node.nodes()}, null);
    return context;
  }

  @ParameterizedTest
  @CsvSource({"0, 4096", "1, 4096", "0, 7", "1, 49"})
  void theClientRejectsAServerWithoutAKey(int certificates, int recordBytes) throws Exception {
    try (var listening = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        var client =
            new ReplogClient(
                URI.create("https://localhost:" + listening.getLocalPort()),
                new Credentials("token", context("TLS")))) {
      var trusted =
          new FutureTask<>(
              () ->
                  Impostor.isTrustedAt(
                      listening, node.chain().subList(0, certificates), recordBytes));
      Thread.ofVirtual().start(trusted);

      assertThatThrownBy(client::health).hasStackTraceContaining("may be an impostor");
      assertThat(trusted.get()).isFalse();
    }
  }

  /** The framework's HTTP client uses Netty's plain handler for a secondary's registration. */
  @Test
  void aServerThatCancelsTheHandshakeIsDisconnected() throws Exception {
    SslHandler client = handler(true);
    EmbeddedChannel connection = new EmbeddedChannel(client);
    byte[] userCanceledAndCloseNotify = HexFormat.of().parseHex("1503030002015a15030300020100");

    assertThatThrownBy(
            () -> connection.writeInbound(Unpooled.wrappedBuffer(userCanceledAndCloseNotify)))
        .hasMessageContaining("cancelled the TLS handshake");
    assertThat(client.handshakeFuture().isSuccess()).isFalse();
    assertThat(connection.isOpen()).isFalse();
  }

  @Test
  void aServerThatSendsDataAfterTheEndOfTlsIsDisconnected() throws Exception {
    SslHandler ofServer = handler(false);
    EmbeddedChannel server = new EmbeddedChannel(ofServer);
    EmbeddedChannel client = new EmbeddedChannel(handler(true));
    while (!client.outboundMessages().isEmpty()) {
      transfer(client, server);
      transfer(server, client);
    }
    var _ = ofServer.closeOutbound();
    transfer(server, client);
    byte[] record = HexFormat.of().parseHex("1703030028" + "61".repeat(40));

    assertThatThrownBy(() -> client.writeInbound(Unpooled.wrappedBuffer(record)))
        .hasMessageContaining("after the end of TLS");
    assertThat(client.isOpen()).isFalse();
  }

  private SslHandler handler(boolean isClient) throws Exception {
    SSLEngine engine = StrictSslContext.of(context("TLSv1.2")).createSSLEngine();
    engine.setUseClientMode(isClient);
    return new SslHandler(engine);
  }

  private static void transfer(EmbeddedChannel from, EmbeddedChannel to) {
    for (Object output = from.readOutbound(); output != null; output = from.readOutbound()) {
      to.writeInbound(output);
    }
  }

  /**
   * The second connection resumes the session. With secp384r1, TLS 1.3 needs a HelloRetryRequest.
   */
  @ParameterizedTest
  @CsvSource({"TLSv1.2, secp256r1", "TLSv1.3, x25519", "TLSv1.3, secp384r1"})
  void honestServersAreAccepted(String version, String group) throws Exception {
    HttpsServer server =
        HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 1);
    server.setHttpsConfigurator(
        new HttpsConfigurator(context("TLS")) {
          @Override
          public void configure(HttpsParameters connection) {
            SSLParameters parameters = new SSLParameters(null, new String[] {version});
            parameters.setNamedGroups(new String[] {group});
            connection.setSSLParameters(parameters);
          }
        });
    server.start();
    SSLContext strict = StrictSslContext.of(context("TLS"));
    try {
      var request =
          HttpRequest.newBuilder(URI.create("https://localhost:" + server.getAddress().getPort()))
              .build();
      for (int i = 0; i < 2; i++) {
        try (HttpClient client = HttpClient.newBuilder().sslContext(strict).build()) {
          assertThat(
                  client
                      .send(request, BodyHandlers.discarding())
                      .sslSession()
                      .orElseThrow()
                      .getProtocol())
              .isEqualTo(version);
        }
      }
    } finally {
      server.stop(0);
    }
  }
}
