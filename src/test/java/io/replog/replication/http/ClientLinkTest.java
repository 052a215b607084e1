package io.replog.replication.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.replication.PeerHello;
import io.replog.replication.PeerLinkHandler;
import io.replog.replication.PeerMessage;
import io.replog.trust.ClientPolicy;
import io.replog.trust.MutualTls;
import io.replog.trust.TestIdentities;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
class ClientLinkTest implements PeerLinkHandler {
  private static final Duration LONG = Duration.ofSeconds(20);

  private final CompletableFuture<String> outcome = new CompletableFuture<>();

  /** The test does not call {@code closeRevoked}, which skips a link during its handshake. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "old | opened",
        "new | "
            + PeerLinkHandler.CERTIFICATES
            + "no authority of this cluster has signed the certificate, or the authority has"
            + " expired"
      })
  void aLinkOpensOnlyIfThePeersSecretIsStillValid(String secret, String expected) throws Exception {
    var identity = new AtomicReference<>(TestIdentities.identity("old"));
    var sockets = TestIdentities.tls("old").context().getServerSocketFactory();
    try (ServerSocket listening =
            sockets.createServerSocket(0, 1, InetAddress.getLoopbackAddress());
        var transport =
            new HttpPeerTransport(
                PeersLoop.INSTANCE,
                new MutualTls(identity::get, () -> ClientPolicy.MIXED),
                LONG,
                LONG,
                1 << 20,
                new OldPeers(System::nanoTime))) {
      transport.open(
          "https://localhost:" + listening.getLocalPort(), _ -> outcome.complete("opened"), this);
      try (Socket peer = listening.accept()) {
        assertThat(peer.getInputStream().readNBytes(4)).asString(US_ASCII).isEqualTo("POST");
        identity.set(TestIdentities.identity(secret));
        var response = new StringBuilder("HTTP/1.1 200 OK\r\n");
        LinkHeaders.write((name, value) -> response.append(name + ": " + value + "\r\n"));
        response.append(
            "Content-Type: %s;version=%d\r\n\r\n%s"
                .formatted(
                    HttpLink.MEDIA_TYPE, PeerHello.VERSION, US_ASCII.decode(PeerHello.bytes())));
        peer.getOutputStream().write(response.toString().getBytes(US_ASCII));

        assertThat(outcome.get()).isEqualTo(expected);
      }
    }
  }

  @Test
  void aResetAfterTheEndOfTheOwnCertificateNamesTheExpiry() throws Exception {
    var identity = new AtomicReference<>(TestIdentities.identity("old"));
    var sockets = TestIdentities.tls("old").context().getServerSocketFactory();
    var tls = new MutualTls(identity::get, () -> ClientPolicy.MIXED);
    try (ServerSocket listening =
            sockets.createServerSocket(0, 1, InetAddress.getLoopbackAddress());
        var transport =
            new HttpPeerTransport(
                PeersLoop.INSTANCE, tls, LONG, LONG, 1 << 20, new OldPeers(System::nanoTime))) {
      transport.open(
          "https://localhost:" + listening.getLocalPort(), _ -> outcome.complete("opened"), this);
      try (Socket peer = listening.accept()) {
        assertThat(peer.getInputStream().readNBytes(4)).asString(US_ASCII).isEqualTo("POST");
        identity.set(TestIdentities.expired(identity.get()));
        peer.setSoLinger(true, 0);
      }

      assertThat(outcome.get())
          .isEqualTo(
              CERTIFICATES
                  + "the certificate has expired: CN=node was valid until 1970-01-01T00:00:01Z");
    }
  }

  @Override
  public void received(PeerMessage message) {}

  @Override
  public void closed(String why) {
    outcome.complete(why);
  }
}
