package io.replog.client;

import static io.replog.client.RawServer.write;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.replog.trust.NodeIdentity;
import io.replog.trust.TestIdentities;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ProxySelector;
import java.net.Socket;
import java.net.URI;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What the client does below its calls: TLS, proxies, and the life of its connections. */
@Timeout(120)
class ConnectionTest {
  private static final Duration LONG = Duration.ofMinutes(1);
  private static final Limits ONCE = new Limits(LONG, LONG, LONG, 1);
  private static final Failover IMPATIENT = new Failover(Duration.ZERO, List.of());
  private static final String STORED = "HTTP/1.1 201 Created\r\nContent-Length: 14\r\n";
  private static final String SEQUENCE = "\r\n{\"sequence\":7}";

  private final List<String> heads = new CopyOnWriteArrayList<>();

  @ParameterizedTest
  @CsvSource({
    "127.0.0.1, other.test, false",
    "127.0.0.1, localhost, false",
    "localhost, other.test, false",
    "localhost, 127.0.0.1, false",
    "localhost, other.test, true"
  })
  void aTrustedCertificateOfAnotherHostIsRefused(String host, String name, boolean hasProxy)
      throws Exception {
    try (var node = new RawServer(serverTls(name), this::storeAll);
        var proxy = tunnelTo(node);
        var client = client(https(host, node), hasProxy ? proxy : null)) {
      assertStoresNothing(client, host);
      assertThat(heads).allMatch(head -> head.startsWith("CONNECT"));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"127.0.0.1", "localhost"})
  void aCertificateOfTheHostIsAcceptedOnlyFromATrustedAuthority(String host) throws Exception {
    try (var node = new RawServer(serverTls(host), this::storeAll);
        var client = client(https(host, node), null);
        var distrustful = new ReplogClient(https(host, node), ONCE)) {
      assertStoresNothing(distrustful, "certification path");
      assertThat(heads).isEmpty();
      assertThat(append(client)).isEqualTo(7);
    }
  }

  @Test
  void aServerThatEndsTheHandshakeHasStoredNothing() throws Exception {
    try (var node =
            new RawServer(null, connection -> connection.getInputStream().read(new byte[9999]));
        var client = client(https("127.0.0.1", node), null)) {
      assertStoresNothing(client, "handshake");
    }
  }

  @Test
  void aProxyGetsPlainRequestsWithTheirWholeUrl() throws Exception {
    try (var node = new RawServer(null, _ -> {});
        var proxy = new RawServer(null, this::storeAll);
        var client = client(URI.create(node.url() + "/log/"), proxy)) {
      assertThat(append(client)).isEqualTo(7);

      assertThat(heads.getFirst())
          .startsWith("POST " + node.url() + "/log/messages HTTP/1.1\r\n")
          .contains("\r\nHost: " + node.url().getAuthority() + "\r\n");
      assertThat(node.connections()).isZero();
    }
  }

  @Test
  void aProxyTunnelsTlsAndSeesNoToken() throws Exception {
    try (var node = new RawServer(serverTls("localhost"), this::storeAll);
        var proxy = tunnelTo(node);
        var client = client(https("localhost", node), proxy)) {
      assertThat(append(client)).isEqualTo(7);

      assertThat(heads.getFirst())
          .startsWith("CONNECT localhost:" + node.port() + " HTTP/1.1\r\n")
          .doesNotContain("secret");
      assertThat(heads.getLast()).startsWith("POST /messages ").contains("Bearer secret");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"http", "https"})
  void aProxyThatWantsALoginHasStoredNothing(String scheme) throws Exception {
    String login = "HTTP/1.1 407 Login\r\nProxy-Authenticate: Basic\r\nContent-Length: 0\r\n\r\n";
    try (var node = new RawServer(null, _ -> {});
        var proxy = new RawServer(null, connection -> answer(connection, login));
        var client = client(URI.create(scheme + "://127.0.0.1:" + node.port()), proxy)) {
      assertStoresNothing(client, "407");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void callsReuseOneConnectionAndSendNeitherCookiesNorAnEncoding(boolean hasTls) throws Exception {
    try (var node = new RawServer(tlsIf(hasTls), this::storeAll);
        var client = client(node.url(), null)) {
      for (int i = 0; i < 3; i++) {
        append(client);
      }

      assertThat(node.connections()).isOne();
      assertThat(heads.getLast()).doesNotContainIgnoringCase("cookie", "accept-encoding");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aConnectionThatEndsWhileItIsIdleFailsNoWrite(boolean hasTls) throws Exception {
    var closed = new Semaphore(0);
    RawServer.Script once =
        connection -> {
          answer(connection, STORED + SEQUENCE);
          connection.close();
          closed.release();
        };
    try (var node = new RawServer(tlsIf(hasTls), once);
        var client = client(node.url(), null)) {
      for (int i = 0; i < 3; i++) {
        assertThat(append(client)).isEqualTo(7);
        closed.acquire();
        Thread.sleep(200);
      }
      assertThat(heads).hasSize(3);
    }
  }

  @Test
  void aReadGoesAgainIfItsConnectionEndsAsItLeaves() throws Exception {
    RawServer.Script once =
        connection -> {
          answer(connection, "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nup");
          RawRequest.read(connection.getInputStream());
        };
    try (var node = new RawServer(null, once);
        var client = client(node.url(), null)) {
      assertThat(List.of(client.health(), client.health())).containsOnly(new Health(true, "up"));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRefusalBeforeTheEndOfALongBodyArrives(boolean hasTls) throws Exception {
    RawServer.Script refusing =
        connection -> {
          var _ = connection.getInputStream().readNBytes(1000);
          write(connection, "HTTP/1.1 413 Large\r\nContent-Length: 0\r\nConnection: close\r\n\r\n");
          Thread.sleep(500);
        };
    try (var node = new RawServer(tlsIf(hasTls), refusing);
        var client = client(node.url(), null)) {
      assertThatThrownBy(() -> client.stream("s", IMPATIENT).append("a/b", new byte[32 << 20]))
          .isInstanceOfSatisfying(
              ProblemException.class, e -> assertThat(e.status()).isEqualTo(413));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aBodyMayEndWithItsConnectionAndFollowAnInterimResponse(boolean hasTls) throws Exception {
    String response = "HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 201 Created\r\n" + SEQUENCE;
    try (var node = new RawServer(tlsIf(hasTls), connection -> answer(connection, response));
        var client = client(node.url(), null)) {
      assertThat(List.of(append(client), append(client))).containsOnly(7L);
    }
  }

  @Test
  void aRedirectIsNotFollowed() throws Exception {
    String moved = "HTTP/1.1 307 Moved\r\nLocation: /other\r\nContent-Length: 0\r\n\r\n";
    try (var node = new RawServer(null, connection -> answer(connection, moved));
        var client = client(node.url(), null)) {
      assertStoresNothing(client, "307");
      assertThat(heads).hasSize(1);
    }
  }

  @Test
  void textThatWouldBreakARequestIsRefused() throws Exception {
    try (var node = new RawServer(null, this::storeAll);
        var client = client(node.url(), null)) {
      for (String type : List.of("a/b\r\nX: y", "a/b\0", "a/€")) {
        assertThatThrownBy(() -> client.stream("s").create(type))
            .isInstanceOf(IllegalArgumentException.class);
      }
      assertThatThrownBy(() -> client.startOfLast(1, "a HTTP/1.1\r\nX: y"))
          .isInstanceOf(IllegalArgumentException.class);
      assertThat(heads).isEmpty();
    }
  }

  private static long append(ReplogClient client) throws ClientException {
    return client.append(Append.of("a")).lastSequence();
  }

  private static void assertStoresNothing(ReplogClient client, String cause) {
    assertThatThrownBy(() -> append(client))
        .hasMessageContaining(cause)
        .isInstanceOfSatisfying(
            ClientException.class, e -> assertThat(e.isOutcomeUnknown()).isFalse());
  }

  private void storeAll(Socket connection) throws IOException {
    while (true) {
      answer(connection, STORED + "Set-Cookie: server=1\r\n" + SEQUENCE);
    }
  }

  private void answer(Socket connection, String response) throws IOException {
    heads.add(RawRequest.read(connection.getInputStream()).head());
    write(connection, response);
  }

  private RawServer tunnelTo(RawServer node) throws IOException {
    return new RawServer(
        null,
        connection -> {
          answer(connection, "HTTP/1.1 200 Established\r\n\r\n");
          try (var onward = new Socket(InetAddress.getLoopbackAddress(), node.port())) {
            Thread.startVirtualThread(() -> copy(onward, connection));
            copy(connection, onward);
          }
        });
  }

  private static void copy(Socket from, Socket to) {
    try {
      from.getInputStream().transferTo(to.getOutputStream());
    } catch (IOException _) {
      // one side has left
    }
  }

  private static URI https(String host, RawServer node) {
    return URI.create("https://" + host + ":" + node.port());
  }

  /** A client takes the selector that is the default when it is created. */
  private static ReplogClient client(URI url, RawServer proxy) throws Exception {
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(null, new TrustManager[] {TestIdentities.trusting("ours")}, null);
    ProxySelector before = ProxySelector.getDefault();
    ProxySelector.setDefault(
        ProxySelector.of(
            proxy == null
                ? null
                : new InetSocketAddress(InetAddress.getLoopbackAddress(), proxy.port())));
    try {
      return new ReplogClient(url, ONCE, new Credentials("secret", tls));
    } finally {
      ProxySelector.setDefault(before);
    }
  }

  private static SSLContext tlsIf(boolean hasTls) throws Exception {
    return hasTls ? serverTls("127.0.0.1") : null;
  }

  private static SSLContext serverTls(String host) throws Exception {
    NodeIdentity node = TestIdentities.ofHost("ours", host);
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(null, null);
    store.setKeyEntry("node", node.key(), new char[0], node.chain().toArray(Certificate[]::new));
    KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
    keys.init(store, new char[0]);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(keys.getKeyManagers(), null, null);
    return context;
  }
}
